package io.mirach.server.chunk.service;

import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.StoredCount;
import io.mirach.server.store.StoredShares;
import io.mirach.server.store.failure.FailingJobs;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what the groups store that this node leads, for levelling: one after the other, by their
 * extent records, at a twentieth of a core. Thread-safe; never blocks.
 */
public final class LiveBytes {
    private static final Logger LOG = LoggerFactory.getLogger(LiveBytes.class);
    private static final int EXTENTS_PER_STEP = 4096;
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int PAUSE_FACTOR = 19;
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(2);

    private record Counted(long appliedIndex, long bytes) {}

    private record Stepped(boolean done, long nanos) {}

    private final ChunkService chunks;
    private final ScheduledExecutorService thread;
    // By Raft group.
    private final Map<UUID, Counted> counts = new ConcurrentHashMap<>();

    /**
     * @param thread paces the steps, which run on the readers of their data dirs
     */
    public LiveBytes(ChunkService chunks, ScheduledExecutorService thread) {
        this.chunks = chunks;
        this.thread = thread;
    }

    /** Ends with the thread. */
    public void start() {
        later(this::beginRound, REST_NANOS);
    }

    /** Empty until it is counted. */
    public OptionalLong of(UUID raftGroupId) {
        Counted last = counts.get(raftGroupId);
        return last == null ? OptionalLong.empty() : OptionalLong.of(last.bytes());
    }

    private void beginRound() {
        List<ServedGroup> led = chunks.groups().stream().filter(ServedGroup::leads).toList();
        counts.keySet().retainAll(led.stream().map(group -> group.machine().groupId()).toList());
        countNext(led.iterator());
    }

    private void countNext(Iterator<ServedGroup> left) {
        while (left.hasNext()) {
            ServedGroup group = left.next();
            long index = group.machine().appliedPosition().index();
            Counted last = counts.get(group.machine().groupId());
            if (last == null || last.appliedIndex() != index) {
                step(group, index, group.machine().countStored(), left);
                return;
            }
        }
        start();
    }

    private void step(
            ServedGroup group, long index, StoredCount count, Iterator<ServedGroup> left) {
        FailingJobs.Job job = group.machine().store().job("counting the live data");
        group.readAside(() -> countOn(count))
                .whenComplete(
                        (stepped, failure) -> {
                            if (failure != null) {
                                job.failed(FutureFailure.cause(failure));
                                LOG.debug(
                                        "cannot count what {} stores",
                                        group.machine().groupId(),
                                        failure);
                                later(() -> countNext(left), 0);
                                return;
                            }
                            long pauseNanos =
                                    Math.min(LONGEST_PAUSE_NANOS, PAUSE_FACTOR * stepped.nanos());
                            if (stepped.done()) {
                                job.succeeded();
                                long bytes =
                                        count.shares().values().stream()
                                                .mapToLong(StoredShares::totalBytes)
                                                .sum();
                                counts.put(group.machine().groupId(), new Counted(index, bytes));
                                later(() -> countNext(left), pauseNanos);
                            } else {
                                later(() -> step(group, index, count, left), pauseNanos);
                            }
                        });
    }

    private static Stepped countOn(StoredCount count) {
        long from = Scheduler.nanoTime();
        boolean done;
        do {
            done = count.step(EXTENTS_PER_STEP);
        } while (!done && Scheduler.nanoTime() - from < STEP_NANOS);
        return new Stepped(done, Scheduler.nanoTime() - from);
    }

    private void later(Runnable task, long delayNanos) {
        Scheduler.scheduleUnlessStopped(thread, task, delayNanos, TimeUnit.NANOSECONDS);
    }
}
