package io.mirach.server.store.format;

import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A {@link VolumeKey} as bytes, in a group's log and in its store.
 *
 * <pre>
 * four texts, each a u16 length and ASCII: master key, wrapped key, check, project
 * u8 whether the project has an id, u64 that id or 0
 * </pre>
 */
@NullMarked
public final class KeyFields {
    private KeyFields() {}

    public static void encode(VolumeKey key, ByteBuf out) {
        for (String text :
                List.of(
                        key.masterKey(),
                        key.wrapped().wrapped(),
                        key.wrapped().check(),
                        key.project())) {
            out.writeShort(text.length()).writeCharSequence(text, StandardCharsets.US_ASCII);
        }
        out.writeBoolean(key.projectId().isPresent()).writeLong(key.projectId().orElse(0L));
    }

    public static VolumeKey decode(ByteBuf in) {
        WrappedKey wrapped = new WrappedKey(text(in), text(in), text(in));
        String project = text(in);
        boolean hasId = in.readBoolean();
        return new VolumeKey(wrapped, project, Optional.of(in.readLong()).filter(id -> hasId));
    }

    private static String text(ByteBuf in) {
        return in.readCharSequence(in.readUnsignedShort(), StandardCharsets.US_ASCII).toString();
    }
}
