package io.mirach.transfer;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The part of a file that holds an image: all of it, or a member of an archive. Confined to one
 * thread.
 */
record ImagePart(ImageSource source, long offsetBytes, long sizeBytes) {
    /** All of a file. */
    static ImagePart allOf(ImageSource source) {
        return new ImagePart(source, 0, source.sizeBytes().orElseThrow());
    }

    /** Some bytes of it, all of them or, where it ends before, none. */
    ByteBuffer read(long at, int lengthBytes, ByteOrder order) throws IOException {
        boolean within = at >= 0 && at <= sizeBytes - lengthBytes;
        byte[] bytes = within ? source.readAt(offsetBytes + at, lengthBytes) : new byte[0];
        return ByteBuffer.wrap(bytes.length == lengthBytes ? bytes : new byte[0]).order(order);
    }

    /** The error for an image that is not whole. */
    MirachException damaged(String why) {
        return new MirachException(
                        ErrorCode.MALFORMED, source.name() + " is damaged or cut short: " + why)
                .withRemedy("get the file again, and compare its checksum");
    }
}
