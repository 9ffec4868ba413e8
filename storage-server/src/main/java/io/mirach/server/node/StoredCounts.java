package io.mirach.server.node;

import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.StoredCount;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.store.StoredShares;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts what volumes store in this node's replicas: when somebody asks, in the background, at a
 * share of one core, and not again while nothing changed or the last count is a few seconds old.
 * Thread-safe; never blocks its caller.
 */
final class StoredCounts {
    private static final Logger LOG = LoggerFactory.getLogger(StoredCounts.class);
    private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(5);
    // Whoever asks gets an older count, or none, rather than wait for a large group's.
    private static final long WAIT_MS = 1_500;
    // Some milliseconds of work; then a pause so many times as long.
    private static final int EXTENTS_PER_STEP = 4096;
    private static final long SHORTEST_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int PAUSE_FACTOR = 4;

    private static final int COUNTS_KEPT = 4096;
    private static final int SCOPED_VOLUMES_KEPT = 65_536;

    /** All volumes of a group, or some. */
    private record Subject(PlacementGroupId group, Optional<StoredCount.Scope> scope) {}

    private record Counted(
            ChunkStateMachine machine,
            long appliedIndex,
            long atNanos,
            Map<VolumeId, StoredShares> shares) {}

    private final ChunkService chunks;
    private final ScheduledExecutorService thread;
    private final LongSupplier nanoTime;
    // Guarded by this.
    private final Map<Subject, Counted> newest = new LinkedHashMap<>(16, 0.75f, true);
    // Each completes when the count ends, or has been waited for long enough.
    private final Map<Subject, CompletableFuture<Void>> underWay = new HashMap<>();

    /**
     * @param thread paces the steps, which run on the readers of their data dirs
     */
    StoredCounts(ChunkService chunks, ScheduledExecutorService thread, LongSupplier nanoTime) {
        this.chunks = chunks;
        this.thread = thread;
        this.nanoTime = nanoTime;
    }

    /** The opcode that this answers. */
    Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.STORED_BYTES,
                (caller, body) -> answer(JsonBody.decode(body, StoredBytes.Query.class)));
    }

    private CompletableFuture<ByteBuf> answer(StoredBytes.Query query) {
        List<Subject> subjects =
                query.groups().stream().map(group -> new Subject(group, query.only())).toList();
        return CompletableFuture.allOf(
                        subjects.stream()
                                .map(this::refreshedOnceApplied)
                                .toArray(CompletableFuture[]::new))
                .thenApply(
                        done ->
                                JsonBody.encode(
                                        query.answer(newest(subjects)), ByteBufAllocator.DEFAULT));
    }

    private CompletableFuture<Void> refreshedOnceApplied(Subject subject) {
        return Scheduler.completeOnTimeout(
                        chunks.applied(subject.group()), null, WAIT_MS, TimeUnit.MILLISECONDS)
                .thenCompose(applied -> refreshed(subject));
    }

    /** Completes once the newest count of the group is as new as need be, or there can be none. */
    private synchronized CompletableFuture<Void> refreshed(Subject subject) {
        Optional<ChunkStateMachine> machine = chunks.machine(subject.group());
        if (machine.isEmpty()) {
            newest.remove(subject);
            return CompletableFuture.completedFuture(null);
        }
        Counted last = newest.get(subject);
        if (last != null
                && last.machine() == machine.get()
                && (last.appliedIndex() == machine.get().appliedPosition().index()
                        || nanoTime.getAsLong() - last.atNanos() < YOUNG_NANOS)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> running = underWay.get(subject);
        if (running == null) {
            running =
                    Scheduler.completeOnTimeout(
                            new CompletableFuture<Void>(), null, WAIT_MS, TimeUnit.MILLISECONDS);
            underWay.put(subject, running);
            long index = machine.get().appliedPosition().index();
            Counted begun = new Counted(machine.get(), index, nanoTime.getAsLong(), Map.of());
            later(
                    subject,
                    () ->
                            step(
                                    subject,
                                    begun,
                                    subject.scope()
                                            .map(machine.get()::countStored)
                                            .orElseGet(machine.get()::countStored)
                                            .ofServedSlots()),
                    0);
        }
        return running;
    }

    private void later(Subject subject, Runnable task, long delayNanos) {
        try {
            thread.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            ended(subject, Optional.empty());
        }
    }

    private void step(Subject subject, Counted begun, StoredCount count) {
        long from = nanoTime.getAsLong();
        try {
            if (Scheduler.join(
                    chunks.readAside(subject.group(), begun.machine(), () -> countOn(count)))) {
                ended(
                        subject,
                        Optional.of(
                                new Counted(
                                        begun.machine(),
                                        begun.appliedIndex(),
                                        begun.atNanos(),
                                        asked(subject, count.shares()))));
                return;
            }
        } catch (RuntimeException e) {
            // The group is being closed, or its disk fails, which those who read and write report.
            LOG.debug("cannot count what is stored in {}", subject.group(), e);
            ended(subject, Optional.empty());
            return;
        }
        long pauseNanos = (nanoTime.getAsLong() - from) * PAUSE_FACTOR;
        later(subject, () -> step(subject, begun, count), pauseNanos);
    }

    /** A small volume takes less time than the way to a reader and back. */
    private boolean countOn(StoredCount count) {
        long from = nanoTime.getAsLong();
        while (!count.step(EXTENTS_PER_STEP)) {
            if (nanoTime.getAsLong() - from >= SHORTEST_STEP_NANOS) {
                return false;
            }
        }
        return true;
    }

    /** A family may have thousands of other clones. */
    private static Map<VolumeId, StoredShares> asked(
            Subject subject, Map<VolumeId, StoredShares> counted) {
        return subject.scope()
                .map(
                        scope ->
                                scope.volumes().stream()
                                        .filter(counted::containsKey)
                                        .collect(Collectors.toMap(id -> id, counted::get)))
                .orElse(counted);
    }

    private int scopedVolumes() {
        return newest.entrySet().stream()
                .filter(each -> each.getKey().scope().isPresent())
                .mapToInt(each -> each.getValue().shares().size())
                .sum();
    }

    private void ended(Subject subject, Optional<Counted> counted) {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            counted.ifPresent(result -> newest.put(subject, result));
            while (newest.size() > COUNTS_KEPT || scopedVolumes() > SCOPED_VOLUMES_KEPT) {
                newest.remove(newest.keySet().iterator().next());
            }
            waiting = underWay.remove(subject);
        }
        waiting.complete(null);
    }

    private synchronized Map<PlacementGroupId, Map<VolumeId, StoredShares>> newest(
            List<Subject> subjects) {
        return subjects.stream()
                .filter(newest::containsKey)
                .distinct()
                .collect(Collectors.toMap(Subject::group, subject -> newest.get(subject).shares()));
    }
}
