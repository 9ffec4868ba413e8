package io.mirach.transfer;

import io.mirach.config.WrittenSize;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * Refuses what is not the plain bytes of a disk, or not all of them. Whoever means it all the same
 * says {@code --format raw}.
 */
final class RawDisk {
    private static final int SECTOR_BYTES = 512;
    private static final String AS_IT_IS =
            "to store its bytes as they are, add --format raw; else ";

    private final String name;
    private final Optional<Path> file;

    /**
     * @param name for messages
     * @param file what the user can do something with; empty if there is only a stream
     */
    RawDisk(String name, Optional<Path> file) {
        this.name = name;
        this.file = file;
    }

    /** Before anything is done with it. */
    void checkBeginning(byte[] beginning) {
        refuse(Content.in(beginning, new byte[0]));
    }

    private void refuse(Optional<Content> other) {
        if (other.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            name + " is " + other.get().words() + ", not the plain bytes of a disk")
                    .withRemedy(AS_IT_IS + other.get().remedy(file));
        }
    }

    /**
     * As soon as the end is known: of a file at once, of a stream after all was read.
     *
     * @param end the last {@link ImageSource#END_BYTES} bytes
     */
    void checkEnd(byte[] beginning, byte[] end, long sizeBytes) {
        refuse(Content.in(new byte[0], end));
        if (sizeBytes % SECTOR_BYTES != 0) {
            throw cutShort(
                    "it ends within a sector, after "
                            + sizeBytes
                            + " bytes; disks have a multiple of "
                            + SECTOR_BYTES);
        }
        Optional<DiskLayout.End> needed =
                DiskLayout.endIn(beginning).filter(e -> e.offsetBytes() > sizeBytes);
        if (needed.isPresent()) {
            throw cutShort(
                    "it ends after %s (%d bytes), and %s ends at %s"
                            .formatted(
                                    WrittenSize.format(sizeBytes),
                                    sizeBytes,
                                    needed.get().what(),
                                    WrittenSize.format(needed.get().offsetBytes())));
        }
    }

    private MirachException cutShort(String why) {
        return new MirachException(ErrorCode.MALFORMED, name + " seems cut short: " + why)
                .withRemedy(
                        AS_IT_IS
                                + "see whether the program that wrote it ended well, and get all of"
                                + " it");
    }

    /** Remembers the end of a stream, and counts its bytes. Confined to one thread. */
    static final class Watched extends FilterInputStream {
        private byte[] end = new byte[0];
        private long sizeBytes;

        Watched(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] into, int from, int length) throws IOException {
            int count = in.read(into, from, length);
            if (count > 0) {
                sizeBytes += count;
                int kept = Math.min(end.length, Math.max(0, ImageSource.END_BYTES - count));
                int fresh = Math.min(count, ImageSource.END_BYTES);
                byte[] next = Arrays.copyOfRange(end, end.length - kept, end.length + fresh);
                System.arraycopy(into, from + count - fresh, next, kept, fresh);
                end = next;
            }
            return count;
        }

        byte[] end() {
            return end.clone();
        }

        long sizeBytes() {
            return sizeBytes;
        }
    }
}
