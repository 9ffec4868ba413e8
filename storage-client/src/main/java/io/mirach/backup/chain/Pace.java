package io.mirach.backup.chain;

import io.mirach.backup.format.PartDraft;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.lang.ref.SoftReference;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * What the jobs of a process share: two rates, and memory for four parts. Jobs get both in the
 * order in which they ask, so a long one does not starve the others. Thread-safe.
 */
public final class Pace implements AutoCloseable {
    static final int PARTS = 4;

    final Rate backup;
    final Rate restore;

    private final Semaphore parts = new Semaphore(PARTS, true);

    /** A merge reads parts while it fills one. If drafts could take all memory, it would hang. */
    private final Semaphore drafts = new Semaphore(PARTS - 1, true);

    private final Deque<SoftReference<byte[]>> spare = new ConcurrentLinkedDeque<>();
    private final ExecutorService threads =
            Executors.newCachedThreadPool(new DefaultThreadFactory("backup-part", true));

    /** The rates count blocks before compression; 0 is no limit. */
    public Pace(long backupBytesPerSecond, long restoreBytesPerSecond) {
        backup = new Rate(backupBytesPerSecond);
        restore = new Rate(restoreBytesPerSecond);
    }

    /** Runs work that has one part in memory, and asks for no other. */
    <T> T withPart(Blocking<T> work) throws IOException, InterruptedException {
        parts.acquire();
        try {
            return work.run();
        } finally {
            parts.release();
        }
    }

    /** For a draft; must be given back once. */
    byte[] takeBuffer() throws InterruptedException {
        drafts.acquire();
        try {
            parts.acquire();
        } catch (InterruptedException e) {
            drafts.release();
            throw e;
        }
        SoftReference<byte[]> kept = spare.poll();
        byte[] buffer = kept == null ? null : kept.get();
        return buffer == null ? new byte[PartDraft.BUFFER_BYTES] : buffer;
    }

    void giveBack(byte[] buffer) {
        spare.push(new SoftReference<>(buffer));
        parts.release();
        drafts.release();
    }

    /** One job leaves a part to the others, also while its store hangs. */
    Pipeline pipeline() {
        return new Pipeline(threads, PARTS - 1);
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
