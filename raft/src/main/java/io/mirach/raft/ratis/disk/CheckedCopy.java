package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A copy with a checksum of a small file that Ratis writes without one: beside it, as {@code
 * NAME.copy}: the CRC32C, big-endian, and the content.
 */
public final class CheckedCopy {
    private static final String SUFFIX = ".copy";

    private CheckedCopy() {}

    /** Copies {@code original}, durably; syncs the directory also if nothing changed. Blocks. */
    public static void update(Path original) throws IOException {
        write(original, Files.readAllBytes(original));
    }

    /** The same with what {@code original} should have. */
    static void write(Path original, byte[] content) throws IOException {
        Path copy = path(original);
        byte[] bytes = wrap(content);
        if (StoredFile.read(copy).filter(now -> Arrays.equals(now, bytes)).isPresent()) {
            DurableFiles.sync(original.toAbsolutePath().getParent());
        } else {
            StoredFile.replace(copy, bytes);
        }
    }

    /** What the copy holds; empty if there is none, or it is damaged. */
    static Optional<byte[]> read(Path original) throws IOException {
        return StoredFile.read(path(original)).flatMap(CheckedCopy::unwrap);
    }

    static byte[] wrap(byte[] content) {
        return ByteBuffer.allocate(Integer.BYTES + content.length)
                .putInt(checksum(content))
                .put(content)
                .array();
    }

    /** Empty if the checksum does not fit. */
    static Optional<byte[]> unwrap(byte[] bytes) {
        if (bytes.length < Integer.BYTES) {
            return Optional.empty();
        }
        byte[] content = Arrays.copyOfRange(bytes, Integer.BYTES, bytes.length);
        boolean intact = ByteBuffer.wrap(bytes).getInt() == checksum(content);
        return intact ? Optional.of(content) : Optional.empty();
    }

    static Path path(Path original) {
        return original.resolveSibling(original.getFileName() + SUFFIX);
    }

    private static int checksum(byte[] content) {
        CRC32C checksum = new CRC32C();
        checksum.update(content);
        return (int) checksum.getValue();
    }
}
