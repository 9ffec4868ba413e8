package io.mirach.server.admin.watch;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Remembers what volumes store, so that a list which is polled does not keep the nodes counting.
 * The more a count costs, the longer it holds. Thread-safe; never blocks.
 */
public final class RecentCounts {
    private static final long HOLDS_MS = 10_000;
    private static final long MS_PER_VOLUME = 200;
    private static final long MS_PER_GIB = 30;
    private static final long FIRST_RETRY_MS = 1_000;

    /** What a volume stored, and when that was asked. */
    private record Count(long bytes, long atMs) {}

    /**
     * @param retryMs after which a question without an answer is asked again
     */
    private record Question(long atMs, long retryMs) {}

    private final LongSupplier steadyMs;
    private final Map<VolumeId, Count> counts = new ConcurrentHashMap<>();
    // Guarded by this.
    private final Map<VolumeId, Question> unanswered = new HashMap<>();

    public RecentCounts(LongSupplier steadyMs) {
        this.steadyMs = steadyMs;
    }

    Optional<Long> bytes(Volume volume) {
        return Optional.ofNullable(counts.get(volume.id())).map(Count::bytes);
    }

    OptionalLong oldestAgeMs(List<Volume> volumes) {
        return volumes.stream()
                .flatMap(volume -> Stream.ofNullable(counts.get(volume.id())))
                .mapToLong(count -> steadyMs.getAsLong() - count.atMs())
                .max();
    }

    /** Forgets volumes that are gone, once they are many. */
    synchronized void keepOnly(Map<VolumeId, Volume> volumes) {
        if (counts.size() + unanswered.size() > 2 * volumes.size()) {
            counts.keySet().retainAll(volumes.keySet());
            unanswered.keySet().retainAll(volumes.keySet());
        }
    }

    /** Has those counted whose counts are old. Completes when the nodes have answered. */
    CompletableFuture<?> refresh(
            List<Volume> volumes,
            Function<List<Volume>, CompletableFuture<Map<VolumeId, Long>>> survey) {
        long nowMs = steadyMs.getAsLong();
        List<Volume> due = takeDue(volumes, nowMs);
        return due.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : survey.apply(due).thenAccept(counted -> answered(counted, nowMs));
    }

    private synchronized List<Volume> takeDue(List<Volume> volumes, long nowMs) {
        long bytes = volumes.stream().mapToLong(volume -> bytes(volume).orElse(0L)).sum();
        long holdsMs = HOLDS_MS + volumes.size() * MS_PER_VOLUME + (bytes >> 30) * MS_PER_GIB;
        List<Volume> due = new ArrayList<>();
        for (Volume volume : volumes) {
            Count count = counts.get(volume.id());
            Question open = unanswered.get(volume.id());
            if ((count == null || nowMs - count.atMs() >= holdsMs)
                    && (open == null || nowMs - open.atMs() >= Math.min(holdsMs, open.retryMs()))) {
                unanswered.put(
                        volume.id(),
                        new Question(
                                nowMs,
                                open == null
                                        ? FIRST_RETRY_MS
                                        : Math.min(holdsMs, 2 * open.retryMs())));
                due.add(volume);
            }
        }
        return due;
    }

    private synchronized void answered(Map<VolumeId, Long> counted, long askedMs) {
        counted.forEach(
                (id, bytes) -> {
                    counts.put(id, new Count(bytes, askedMs));
                    unanswered.remove(id);
                });
    }
}
