package io.mirach.ops.csi.node;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.UUID;

/**
 * A sector that says that mkfs has begun on a volume, and that nothing has been mounted since. It
 * lets any node repeat an interrupted mkfs. If mkfs overwrites it, only that permission is lost.
 *
 * @param namespace the volume's, so that no copy of another volume's mark counts
 */
record FormatMark(Disk disk, UUID namespace) {
    private static final int SECTOR_BYTES = 512;
    // mkfs wipes both ends of a disk.
    private static final long FROM_END_BYTES = 1 << 20;

    boolean isSet() throws IOException {
        try (RandomAccessFile device = new RandomAccessFile(disk.file().toFile(), "r")) {
            byte[] found = new byte[SECTOR_BYTES];
            device.seek(offsetBytes());
            device.readFully(found);
            return Arrays.equals(found, content());
        }
    }

    void set() throws IOException {
        write(content());
    }

    void clear() throws IOException {
        if (isSet()) {
            write(new byte[SECTOR_BYTES]);
        }
    }

    private byte[] content() {
        return Arrays.copyOf(
                ("mirach: formatting " + namespace).getBytes(StandardCharsets.US_ASCII),
                SECTOR_BYTES);
    }

    private void write(byte[] sector) throws IOException {
        // A RandomAccessFile would create a file in /dev if the disk had just been fenced.
        try (FileChannel device = FileChannel.open(disk.file(), StandardOpenOption.WRITE)) {
            device.position(offsetBytes());
            ByteBuffer bytes = ByteBuffer.wrap(sector);
            while (bytes.hasRemaining()) {
                device.write(bytes);
            }
            device.force(true);
        }
    }

    private long offsetBytes() throws IOException {
        long sizeBytes = disk.sizeBytes();
        return Math.max(sizeBytes / 2, sizeBytes - FROM_END_BYTES);
    }
}
