package io.mirach.server.cluster.observation;

import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.protocol.cluster.GatewayRun;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The processes that announce themselves under each gateway's name: two, if a machine was cloned.
 * Soft state of the meta leader. Thread-safe.
 */
public final class GatewayRuns {
    /** Three announcements were missed. */
    public static final long SILENT_MS = 10_000;

    private static final int MAX_RUNS = 8;

    @SuppressWarnings("NullAway.Init") // note() fills a new one under the lock.
    private static final class Run {
        Gateway gateway;
        GatewayRun told;
        Map<UUID, GatewayRun.Path> paths;
        long heardNanos;
        // Whether it has run at the same time as another.
        boolean twin;
    }

    private final LongSupplier nanoTime;
    // Guarded by this. By name, then by place, in the order in which they came.
    private final Map<String, Map<String, Run>> runs = new HashMap<>();
    private final Map<CompletableFuture<Void>, String> waiting = new ConcurrentHashMap<>();

    public GatewayRuns(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    synchronized void clear() {
        runs.clear();
    }

    /** A gateway that was removed is not in the way of the next one of its name. */
    public synchronized void forget(String gateway) {
        runs.remove(gateway);
    }

    /** Returns whether this process speaks for the gateway. */
    public boolean heard(Gateway gateway, GatewayRun told) {
        boolean speaks = note(gateway, told);
        waiting.forEach(
                (waiter, name) -> {
                    if (name.equals(gateway.name())) {
                        waiter.complete(null);
                    }
                });
        return speaks;
    }

    private synchronized boolean note(Gateway gateway, GatewayRun told) {
        Map<String, Run> named = runs.computeIfAbsent(gateway.name(), any -> new LinkedHashMap<>());
        named.values().removeIf(run -> !isHeard(run) && !run.told.place().equals(told.place()));
        Run own = named.get(told.place());
        if (own != null) {
            for (Run other : named.values()) {
                // A successor is never heard between two announcements of its predecessor.
                if (other.heardNanos - own.heardNanos > 0) {
                    other.twin = true;
                    own.twin = true;
                }
            }
        } else if (named.size() < MAX_RUNS) {
            own = new Run();
            named.put(told.place(), own);
        } else {
            return false;
        }
        own.gateway = gateway;
        own.told = told;
        own.paths =
                told.paths().stream()
                        .collect(
                                Collectors.toMap(
                                        GatewayRun.Path::subsystem,
                                        path -> path,
                                        (one, same) -> one));
        own.heardNanos = nanoTime.getAsLong();
        return first(gateway.name()).orElse(told.place()).equals(told.place());
    }

    /** Completes with the gateway's next announcement, or after that time. */
    public CompletableFuture<Void> nextOf(String gateway, long timeoutMs) {
        CompletableFuture<Void> next = new CompletableFuture<>();
        waiting.put(next, gateway);
        next.whenComplete((done, failure) -> waiting.remove(next));
        return Scheduler.completeOnTimeout(next, null, timeoutMs, TimeUnit.MILLISECONDS);
    }

    /** The place that goes before others: one that serves volumes, else the oldest twin. */
    public synchronized Optional<String> first(String gateway) {
        return Stream.concat(
                        living(gateway).filter(run -> !run.told.serving().isEmpty()),
                        living(gateway).filter(run -> run.twin))
                .findFirst()
                .map(run -> run.told.place());
    }

    /** The place that says it serves an attachment, by that order or a later one. */
    public synchronized Optional<String> serving(Attachment attachment, long order) {
        return living(attachment.gateway())
                .map(run -> run.told)
                .filter(
                        told ->
                                told.serving().stream()
                                        .anyMatch(
                                                s ->
                                                        s.epoch().equals(attachment.epoch())
                                                                && s.order() >= order))
                .findFirst()
                .map(GatewayRun::place);
    }

    /** What a gateway that is heard has told of its path of a host order. */
    public synchronized Optional<GatewayRun.Path> path(String gateway, UUID subsystem) {
        return living(gateway)
                .flatMap(run -> Stream.ofNullable(run.paths.get(subsystem)))
                .findFirst();
    }

    public synchronized boolean isHeard(String gateway, String place) {
        return living(gateway).anyMatch(run -> run.told.place().equals(place));
    }

    private boolean isHeard(Run run) {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - run.heardNanos) < SILENT_MS;
    }

    public synchronized boolean isTwin(String gateway, String place) {
        Run run = runs.getOrDefault(gateway, Map.of()).get(place);
        return run != null && run.twin;
    }

    /** The processes that run under one name at once, the oldest first; empty if it is only one. */
    public synchronized List<Gateway> twins(String gateway) {
        List<Gateway> twins =
                living(gateway).filter(run -> run.twin).map(run -> run.gateway).toList();
        return twins.size() > 1 ? twins : List.of();
    }

    private Stream<Run> living(String gateway) {
        return runs.getOrDefault(gateway, Map.of()).values().stream().filter(this::isHeard);
    }
}
