package io.mirach.backup.format;

import com.github.luben.zstd.ZstdException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** An object of compressed and encrypted frames, all of which were found to be authentic. */
public final class Sealed {
    static final int VERSION = 1;
    static final int FRAME_BYTES = 256 << 10;

    /** A frame grows by less than this, whatever it holds. */
    private static final int FRAME_SLACK_BYTES = 2 << 10;

    private static final long MAGIC = 0x4d49524143484f42L; // MIRACHOB
    private static final int SALT_BYTES = 32;
    private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES + SALT_BYTES;
    private static final int MAX_JSON_FRAMES = 64;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final String name;
    private final List<ByteBuffer> compressed;

    private Sealed(String name, List<ByteBuffer> compressed) {
        this.name = name;
        this.compressed = compressed;
    }

    public static byte[] ofJson(ChainKey key, String name, Object value) {
        byte[] json;
        try {
            json = Json.mapper().writeValueAsBytes(value);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        List<ByteBuffer> frames = cut(json, 0, json.length);
        if (frames.size() > MAX_JSON_FRAMES) {
            throw new IllegalArgumentException(name + " would be too large");
        }
        byte[] into = new byte[HEADER_BYTES + json.length + frames.size() * FRAME_SLACK_BYTES];
        return Arrays.copyOf(into, seal(key, name, frames, into));
    }

    static List<ByteBuffer> cut(byte[] bytes, int start, int lengthBytes) {
        List<ByteBuffer> frames = new ArrayList<>();
        for (int at = 0; at < lengthBytes; at += FRAME_BYTES) {
            frames.add(ByteBuffer.wrap(bytes, start + at, Math.min(FRAME_BYTES, lengthBytes - at)));
        }
        return frames;
    }

    /**
     * Returns the object's length.
     *
     * @param frames may lie in {@code into}, so far back that what is written does not overtake
     *     them
     */
    static int seal(ChainKey key, String name, List<ByteBuffer> frames, byte[] into) {
        byte[] salt = new byte[SALT_BYTES];
        RANDOM.nextBytes(salt);
        ByteBuffer out = ByteBuffer.wrap(into).putLong(MAGIC).putInt(VERSION).put(salt);
        FrameCipher cipher = new FrameCipher(key.derive(salt, name));
        ByteBuffer packed = ByteBuffer.allocate(FRAME_BYTES + FRAME_SLACK_BYTES);
        for (int i = 0; i < frames.size(); i++) {
            out.putInt(
                    FrameCompression.pack(frames.get(i), packed.clear()) + FrameCipher.TAG_BYTES);
            cipher.seal(i, i == frames.size() - 1, packed.flip(), out);
        }
        return out.position();
    }

    /** Takes the array, and decrypts in it. Fails with BACKUP_DAMAGED or UNSUPPORTED_VERSION. */
    public static Sealed open(ChainKey key, String name, byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < HEADER_BYTES || in.getLong() != MAGIC) {
            throw damaged(name, "does not begin as the objects of backups do");
        }
        requireVersion(name, in.getInt());
        byte[] salt = new byte[SALT_BYTES];
        in.get(salt);
        FrameCipher cipher = new FrameCipher(key.derive(salt, name));
        ByteBuffer packed =
                ByteBuffer.allocate(Math.min(bytes.length, FRAME_BYTES + FRAME_SLACK_BYTES));
        List<ByteBuffer> frames = new ArrayList<>();
        do {
            int length = in.remaining() < Integer.BYTES ? 0 : in.getInt();
            if (length < FrameCipher.TAG_BYTES
                    || length > Math.min(in.remaining(), packed.capacity())) {
                throw damaged(name, "is cut or changed at frame " + frames.size());
            }
            ByteBuffer frame = in.slice(in.position(), length);
            in.position(in.position() + length);
            if (!cipher.open(frames.size(), !in.hasRemaining(), frame, packed.clear())) {
                throw damaged(
                        name,
                        "was changed, or written with another name or key: frame "
                                + frames.size()
                                + " does not decrypt");
            }
            frames.add(frame.put(packed.flip()).flip());
        } while (in.hasRemaining());
        return new Sealed(name, frames);
    }

    String name() {
        return name;
    }

    int frames() {
        return compressed.size();
    }

    /** Returns the frame's length. The array needs {@link #FRAME_BYTES} from {@code start} on. */
    int unpack(int index, byte[] into, int start) {
        ByteBuffer frame = compressed.get(index);
        try {
            return FrameCompression.unpack(
                    frame.duplicate(), ByteBuffer.wrap(into, start, FRAME_BYTES));
        } catch (ZstdException e) {
            throw damaged(name, "has a frame that zstd refuses: " + e.getMessage());
        }
    }

    public <T> T json(Class<T> type) {
        if (frames() > MAX_JSON_FRAMES) {
            throw damaged(name, "is too large");
        }
        byte[] json = new byte[frames() * FRAME_BYTES];
        int length = 0;
        for (int i = 0; i < frames(); i++) {
            length += unpack(i, json, length);
        }
        try {
            return Json.mapper().readValue(json, 0, length, type);
        } catch (IOException e) {
            throw damaged(name, "holds something else than its name says");
        }
    }

    static void requireVersion(String name, int version) {
        if (version != VERSION) {
            throw new MirachException(
                            ErrorCode.UNSUPPORTED_VERSION,
                            "object %s has backup format %d, and this release reads format %d"
                                    .formatted(name, version, VERSION))
                    .withRemedy("read it with the release that wrote it, or a newer one");
        }
    }

    /** BACKUP_DAMAGED. */
    public static MirachException damaged(String name, String what) {
        return new MirachException(ErrorCode.BACKUP_DAMAGED, "object " + name + " " + what)
                .withRemedy(
                        "use another backup; `mirach backup verify` finds the damaged ones, and makes the next one sound");
    }
}
