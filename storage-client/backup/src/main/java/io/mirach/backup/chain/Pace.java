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
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * What the jobs of a process share: two rates, and a {@link BufferBudget} each for parts and for
 * reads of volumes. Thread-safe.
 */
public final class Pace implements AutoCloseable {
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
        backup = new Rate(backupBytesPerSecond);
        restore = new Rate(restoreBytesPerSecond);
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
            return new ReaderTurns(readers, store, sink);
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

    static final class Rate {
        /** So much of a pause may be made up for. */
        private static final long BURST_NANOS = 100_000_000;

        private final long bytesPerSecond;
        private final AtomicLong paidUntilNanos = new AtomicLong(System.nanoTime());

        private Rate(long bytesPerSecond) {
            if (bytesPerSecond < 0) {
                throw new IllegalArgumentException("a negative rate: " + bytesPerSecond);
            }
            this.bytesPerSecond = bytesPerSecond;
        }

        /** Returns early at an interrupt, which stays set. */
        void take(long bytes) {
            if (bytesPerSecond == 0) {
                return;
            }
            long costNanos = (long) (bytes * 1e9 / bytesPerSecond);
            long earliest = System.nanoTime() - BURST_NANOS;
            long due = paidUntilNanos.updateAndGet(paid -> Math.max(paid, earliest) + costNanos);
            while (due - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
        }
    }
}
