package io.mirach.raft.ratis.disk;

import io.mirach.raft.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * How far one replica has applied its log: a number in a file of its own, beside the replica's
 * directory. What is applied had been flushed to this replica's log, so a log that ends before the
 * mark has lost entries. The state machine's durable position says the same, but as of its last
 * checkpoint. That the file is there says that the replica was created: a log that has vanished is
 * not taken for one that never was.
 *
 * <p>Each entry writes the number without a sync, so it survives the process. The file is not
 * mapped: a page fault on a disk that hangs would stop the whole JVM at its next safepoint. After a
 * power cut it may be as old as the last {@link #sync}.
 *
 * <p>{@link #raise} is called by one thread at a time.
 */
public final class AppliedMark implements Closeable {
    static final String PREFIX = "applied-";
    private static final int BYTES = Long.BYTES;
    private static final int CHECK_BITS = 16;

    private final FileChannel file;
    private final ByteBuffer number = ByteBuffer.allocateDirect(BYTES);
    private final long found;
    private long index;

    private AppliedMark(FileChannel file, long index) {
        this.file = file;
        this.found = index;
        this.index = index;
    }

    private static Path path(Path storageDir, UUID group) {
        return storageDir.resolve(PREFIX + group);
    }

    /** Opens the mark of a replica, and creates it if it is not there. Blocks. */
    public static AppliedMark open(Path storageDir, UUID group) throws IOException {
        Path path = path(storageDir, group);
        OptionalLong stored = read(storageDir, group);
        if (stored.isEmpty()) {
            // Also in the place of one that is damaged.
            set(storageDir, group, -1);
        }
        return new AppliedMark(FileChannel.open(path, StandardOpenOption.WRITE), stored.orElse(-1));
    }

    /** Sets the mark of a replica that is not open. Blocks. */
    static void set(Path storageDir, UUID group, long index) throws IOException {
        byte[] bytes = ByteBuffer.allocate(BYTES).putLong(encode(index)).array();
        StoredFile.replace(path(storageDir, group), bytes);
    }

    /** Notes that everything up to {@code appliedIndex} is applied. */
    public void raise(long appliedIndex) throws IOException {
        if (appliedIndex > index) {
            index = appliedIndex;
            file.write(number.clear().putLong(0, encode(appliedIndex)), 0);
        }
    }

    /** What the mark said when it was opened. */
    public long found() {
        return found;
    }

    /** Blocks; any thread. */
    public void sync() {
        try {
            file.force(false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    static boolean exists(Path storageDir, UUID group) {
        return Files.exists(path(storageDir, group));
    }

    /** The mark of a replica; empty if there is none that can be relied on. */
    static OptionalLong read(Path storageDir, UUID group) throws IOException {
        byte[] bytes = StoredFile.read(path(storageDir, group)).orElse(new byte[0]);
        if (bytes.length != BYTES) {
            return OptionalLong.empty();
        }
        long stored = ByteBuffer.wrap(bytes).getLong();
        long index = (stored >>> CHECK_BITS) - 1;
        return encode(index) == stored ? OptionalLong.of(index) : OptionalLong.empty();
    }

    /** The replica is to be there no more. */
    public static void delete(Path storageDir, UUID group) throws IOException {
        if (Files.deleteIfExists(path(storageDir, group))) {
            DurableFiles.sync(storageDir);
        }
    }

    /** Index and check in one number, so that a single write changes both. */
    private static long encode(long index) {
        long number = index + 1;
        long mixed = number * 0x9E3779B97F4A7C15L;
        return number << CHECK_BITS | mixed >>> (Long.SIZE - CHECK_BITS);
    }
}
