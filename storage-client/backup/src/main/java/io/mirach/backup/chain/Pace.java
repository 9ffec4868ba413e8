package io.mirach.backup.chain;

import io.mirach.backup.format.PartDraft;
import io.mirach.backup.store.ObjectStore;
import io.mirach.transfer.Difference;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * What the jobs of a process share: two rates, and a {@link BufferBudget} each for parts and for
 * reads of volumes. Thread-safe.
 */
public final class Pace implements AutoCloseable {
    /** In place of a rate: as fast as the cluster answers without delay. */
    public static final long AUTOMATIC = -1;

    // Of automatic rates, so that a busy cluster is still backed up.
    private static final long LEAST_BACKUP_RATE = 64L << 20;
    private static final long LEAST_RESTORE_RATE = 256L << 20;

    static final int PARTS = 6;
    static final int PARTS_PER_JOB = PARTS / 2;
    static final int READERS = 6;

    final Rate backup;
    final Rate restore;

    private final BufferBudget parts = new BufferBudget(PARTS);
    private final BufferBudget readers = new BufferBudget(READERS);
    private final Deque<SoftReference<byte[]>> spare = new ConcurrentLinkedDeque<>();
    private final ExecutorService threads;

    /** The rates count blocks before compression; 0 is no limit. */
    public Pace(long backupBytesPerSecond, long restoreBytesPerSecond) {
        this(
                backupBytesPerSecond,
                restoreBytesPerSecond,
                Executors.newCachedThreadPool(new DefaultThreadFactory("backup-part", true)));
    }

    /** Owns the threads, which must begin each task at once. */
    public Pace(long backupBytesPerSecond, long restoreBytesPerSecond, ExecutorService threads) {
        this.threads = threads;
        backup = Rate.of(backupBytesPerSecond, LEAST_BACKUP_RATE);
        restore = Rate.of(restoreBytesPerSecond, LEAST_RESTORE_RATE);
    }

    /** For one job on that store. */
    Share share(ObjectStore store) {
        return new Share(store);
    }

    /** A job's access to the budgets. A reader may wait for a part, but never the reverse. */
    final class Share {
        private final ObjectStore store;

        private Share(ObjectStore store) {
            this.store = store;
        }

        /** Waits for the memory of one walk, which must use the result as its sink. */
        ReaderTurns reader(Difference.Sink sink) throws InterruptedException {
            return new ReaderTurns(readers, store, sink, backup);
        }

        /** Runs work that has one part in memory, and asks for no other. */
        <T> T withPart(Blocking<T> work) throws IOException, InterruptedException {
            BufferBudget.Lease lease = takePart();
            try (lease) {
                return work.run();
            }
        }

        BufferBudget.Lease takePart() throws InterruptedException {
            return parts.take(store, this);
        }

        Optional<BufferBudget.Lease> tryTakePart() {
            return parts.tryTake(store, this);
        }

        /** For a draft; must be given back once. */
        Buffer takeBuffer() throws InterruptedException {
            BufferBudget.Lease lease = takePart();
            SoftReference<byte[]> kept = spare.poll();
            byte[] bytes = kept == null ? null : kept.get();
            return new Buffer(lease, bytes == null ? new byte[PartDraft.BUFFER_BYTES] : bytes);
        }

        Pipeline pipeline() {
            return new Pipeline(threads, PARTS_PER_JOB);
        }
    }

    final class Buffer {
        final byte[] bytes;
        private final BufferBudget.Lease lease;

        private Buffer(BufferBudget.Lease lease, byte[] bytes) {
            this.lease = lease;
            this.bytes = bytes;
        }

        void giveBack() {
            spare.push(new SoftReference<>(bytes));
            lease.close();
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
