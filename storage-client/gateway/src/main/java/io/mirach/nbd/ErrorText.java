package io.mirach.nbd;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.NullMarked;

/** The message of an error reply. */
@NullMarked
final class ErrorText {
    /** The protocol allows 4096. After 995 or more, QEMU drops the connection for good. */
    static final int MAX_BYTES = 512;

    private ErrorText() {}

    /** As many whole characters as fit, in UTF-8. */
    static byte[] encode(String message) {
        ByteBuffer text = ByteBuffer.allocate(MAX_BYTES);
        StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(message), text, true);
        return Arrays.copyOf(text.array(), text.position());
    }
}
