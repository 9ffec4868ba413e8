package io.mirach.server.telemetry;

import com.codahale.metrics.Counter;
import com.codahale.metrics.Timer;
import io.mirach.metrics.Metrics;
import io.mirach.model.VolumeId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.service.VolumeTimes;
import io.mirach.server.history.LoadReport;
import io.mirach.server.history.Tally;
import io.mirach.server.store.format.LayerWork.Kind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * What this node does for each volume, by the names that volumes have now. A volume that is renamed
 * starts at zero. Thread-safe.
 */
final class VolumeMetrics implements VolumeTimes {
    /** One kind of request to one volume. */
    private record Measured(String name, Timer time, Counter bytes, Unreported unreported) {
        Tally take() {
            return unreported.take(time, bytes.getCount());
        }
    }

    private final Metrics metrics;
    private final Function<List<VolumeId>, CompletableFuture<Map<VolumeId, String>>> lookUp;
    // Of the volumes that were served. Guarded by this.
    private final Map<VolumeId, String> names = new HashMap<>();
    private final Map<VolumeId, CompletableFuture<?>> asked = new HashMap<>();
    // By kind: a key of both would be allocated for each request.
    private final Map<Kind, Map<VolumeId, Measured>> measured =
            Map.of(
                    Kind.READ, new ConcurrentHashMap<>(),
                    Kind.WRITE, new ConcurrentHashMap<>(),
                    Kind.ZERO, new ConcurrentHashMap<>());

    /**
     * @param lookUp finds the names of those volumes that there are
     */
    VolumeMetrics(
            Metrics metrics,
            Function<List<VolumeId>, CompletableFuture<Map<VolumeId, String>>> lookUp) {
        this.metrics = metrics;
        this.lookUp = lookUp;
    }

    @Override
    public void answered(VolumeId volume, Kind kind, long bytes, long begunNanos) {
        Measured known = measured.get(kind).get(volume);
        if (known == null) {
            Optional<Measured> made = measure(volume, kind);
            if (made.isEmpty()) {
                return;
            }
            known = made.get();
        }
        known.time().update(Scheduler.nanoTime() - begunNanos, TimeUnit.NANOSECONDS);
        known.bytes().inc(bytes);
    }

    /** Empty until the name is known. */
    private synchronized Optional<Measured> measure(VolumeId id, Kind kind) {
        if (!names.containsKey(id) && (!asked.containsKey(id) || asked.get(id).isDone())) {
            // After a failure the next request asks, but not each one.
            asked.put(
                    id,
                    ask(List.of(id))
                            .exceptionallyAsync(
                                    failure -> null, Scheduler.delayed(1, TimeUnit.SECONDS)));
        }
        return Optional.ofNullable(names.get(id))
                .map(
                        name ->
                                measured.get(kind)
                                        .computeIfAbsent(id, absent -> register(name, kind)));
    }

    private Measured register(String name, Kind kind) {
        String[] labels = {"volume", name, "operation", kind.name().toLowerCase(Locale.ROOT)};
        return new Measured(
                name,
                metrics.timer(
                        "mirach_volume_request_duration_seconds",
                        "Time until this node answered a request for a volume's blocks.",
                        labels),
                metrics.counter(
                        "mirach_volume_bytes_total",
                        "Bytes of a volume that this node read, wrote or zeroed for clients.",
                        labels),
                new Unreported());
    }

    /** What was served since the last call. For one thread. */
    List<LoadReport.Row> takeUnreported() {
        List<LoadReport.Row> rows = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            measured.get(kind)
                    .forEach(
                            (id, known) ->
                                    rows.add(new LoadReport.Row(id.value(), kind, known.take())));
        }
        rows.removeIf(row -> row.tally().count() == 0);
        return rows;
    }

    /** Forgets the volumes that are gone or have another name. */
    synchronized void checkNames() {
        asked.values().removeIf(CompletableFuture::isDone);
        ask(List.copyOf(names.keySet()));
    }

    /** The same among some. */
    synchronized void checkNames(List<VolumeId> changed) {
        ask(changed.stream().filter(names::containsKey).toList());
    }

    private CompletableFuture<Void> ask(List<VolumeId> ids) {
        return lookUp.apply(ids).thenAccept(found -> learn(ids, found));
    }

    private synchronized void learn(List<VolumeId> ids, Map<VolumeId, String> found) {
        for (VolumeId id : ids) {
            String old = names.remove(id);
            if (old != null && !old.equals(found.get(id))) {
                // All of that name: another volume may have taken it over.
                measured.values()
                        .forEach(
                                ofKind ->
                                        ofKind.values()
                                                .removeIf(known -> known.name().equals(old)));
                metrics.forget("volume", old);
            }
        }
        names.putAll(found);
    }
}
