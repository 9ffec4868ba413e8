package io.mirach.backup.chain;

import io.mirach.backup.store.ObjectStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A fixed number of equal buffers for all jobs of a process. The more a job or a store holds, the
 * more it must leave free, so one that stalls cannot stop the others. Otherwise requests are served
 * in the order of their arrival. Thread-safe.
 */
final class BufferBudget {
    /** The right to one buffer, until it is closed. */
    final class Lease implements AutoCloseable {
        private final ObjectStore store;
        private final Object job;

        private Lease(ObjectStore store, Object job) {
            this.store = store;
            this.job = job;
        }

        @Override
        public void close() {
            end(this);
        }
    }

    private final int capacity;
    private final List<Lease> held = new ArrayList<>();
    // At most one for each thread of a job.
    private final List<Lease> waiting = new ArrayList<>();

    BufferBudget(int capacity) {
        this.capacity = capacity;
    }

    /** The thread must not hold another lease of this budget, or it could wait for itself. */
    synchronized Lease take(ObjectStore store, Object job) throws InterruptedException {
        Lease lease = new Lease(store, job);
        if (!grant(lease)) {
            waiting.add(lease);
        }
        try {
            while (!held.contains(lease)) {
                wait();
            }
        } catch (InterruptedException e) {
            end(lease);
            throw e;
        }
        return lease;
    }

    /** Empty where {@link #take} would wait. */
    synchronized Optional<Lease> tryTake(ObjectStore store, Object job) {
        return Optional.of(new Lease(store, job)).filter(this::grant);
    }

    synchronized boolean isContended() {
        return !waiting.isEmpty();
    }

    /** Of six, a job gets three and a store four. The last one is for a store that has none. */
    private boolean grant(Lease lease) {
        int left = capacity - held.size() - 1;
        long ofJob = held.stream().filter(other -> other.job.equals(lease.job)).count();
        long ofStore = held.stream().filter(other -> other.store.equals(lease.store)).count();
        return ofJob <= left && ofStore <= 2L * left && held.add(lease);
    }

    private synchronized void end(Lease lease) {
        held.remove(lease);
        waiting.remove(lease);
        waiting.removeIf(this::grant);
        notifyAll();
    }
}
