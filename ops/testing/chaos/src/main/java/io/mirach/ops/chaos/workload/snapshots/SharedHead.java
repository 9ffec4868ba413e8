package io.mirach.ops.chaos.workload.snapshots;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * A volume that several writers use, except while an administrator has it for himself. Thread-safe.
 */
final class SharedHead {
    // Fair, so that whoever wants it alone gets it.
    private final ReentrantReadWriteLock use = new ReentrantReadWriteLock(true);
    private volatile WrittenVolume written;

    SharedHead(WrittenVolume written) {
        this.written = written;
    }

    /** What it is now: another one after it was replaced. */
    WrittenVolume written() {
        return written;
    }

    /** Only by who has it alone. */
    void replace(WrittenVolume next) {
        written = next;
    }

    /**
     * Waits while another one has it alone, or wants to.
     *
     * @param letGo runs before it waits
     */
    void beginUse(Runnable letGo) throws InterruptedException {
        // Unlike tryLock(), this one does not overtake who waits.
        if (!use.readLock().tryLock(0, TimeUnit.SECONDS)) {
            letGo.run();
            use.readLock().lockInterruptibly();
        }
    }

    void endUse() {
        use.readLock().unlock();
    }

    /** Whether a user should end soon. */
    boolean isWanted() {
        return use.hasQueuedThreads();
    }

    /** Waits until nobody uses it. */
    void beginUseAlone() throws InterruptedException {
        use.writeLock().lockInterruptibly();
    }

    void endUseAlone() {
        use.writeLock().unlock();
    }
}
