package io.mirach.ops.chaos.workload;

import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.CRC32C;

/**
 * A file to which a program appends numbered records, each synced before the next one. Whatever
 * moment the file is of, it has the records from 1 to some number, and at most a part of the next.
 * Confined to one thread.
 */
final class GuestJournal implements AutoCloseable {
    // Length of the text, number; checksum behind the text.
    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;
    private static final int MOST_TEXT_BYTES = 3_000;
    private static final int MOST_BYTES = HEADER_BYTES + MOST_TEXT_BYTES + Integer.BYTES;

    private final FileChannel file;

    GuestJournal(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    /** Returns once it is synced. */
    void append(long number) throws IOException {
        ByteBuffer record = record(number);
        while (record.hasRemaining()) {
            file.write(record);
        }
        file.force(false);
    }

    /** What it is follows from the number alone. */
    private static ByteBuffer record(long number) {
        Random random = new Random(number);
        byte[] text = new byte[random.nextInt(MOST_TEXT_BYTES)];
        random.nextBytes(text);
        ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + text.length + Integer.BYTES);
        record.putInt(text.length).putLong(number).put(text);
        CRC32C checksum = new CRC32C();
        checksum.update(record.array(), 0, record.position());
        return record.putInt((int) checksum.getValue()).flip();
    }

    /**
     * The number of the last record; 0 for none. Fails with {@link PromiseBrokenException} if there
     * is something else than the first records, and a part of one more.
     */
    static long lastNumber(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            long number = 0;
            while (true) {
                byte[] expected = record(number + 1).array();
                byte[] found = in.readNBytes(expected.length);
                if (!Arrays.equals(expected, found)) {
                    int rest = found.length + in.readNBytes(MOST_BYTES).length;
                    if (rest > MOST_BYTES) {
                        throw new PromiseBrokenException(
                                "the journal has something behind record "
                                        + number
                                        + ", which is not the next one");
                    }
                    return number;
                }
                number++;
            }
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
