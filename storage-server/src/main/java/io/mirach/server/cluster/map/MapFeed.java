package io.mirach.server.cluster.map;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GetMap;
import io.mirach.protocol.cluster.MapPart;
import io.mirach.protocol.cluster.MapScope;
import io.mirach.protocol.cluster.MapUpdate;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Answers those who follow the cluster map. A change wakes only the polls that it concerns.
 * Confined to the map thread.
 */
final class MapFeed {
    /**
     * Who knows an older version begins anew. Each takes a few KiB: they share what did not change.
     */
    static final int IMAGES_KEPT = 8192;

    static final int MAX_POLLS = 16_384;
    private static final int MAX_WAIT_MS = 60_000;

    /** What differs between two maps, by who wants to know. */
    private record News(boolean topology, Set<VolumeId> volumes, Set<String> gateways) {
        static News between(ClusterImage older, ClusterImage newer) {
            Set<VolumeId> volumes = newer.volumesChangedSince(older);
            Set<String> gateways = new HashSet<>();
            for (VolumeId id : volumes) {
                gateways.addAll(older.access().gatewaysOf(id));
                gateways.addAll(newer.access().gatewaysOf(id));
            }
            return new News(!newer.hasTopologyOf(older), volumes, gateways);
        }

        boolean concerns(GetMap request) {
            if (topology) {
                return true;
            }
            MapScope scope = request.scope();
            return (scope.gateway().isPresent() && gateways.contains(scope.gateway().get()))
                    || !Collections.disjoint(volumes, scope.ids())
                    || scope.name().isPresent()
                    || scope.after().isPresent();
        }
    }

    private static final class Poll {
        final Caller caller;
        final GetMap request;
        final CompletableFuture<MapUpdate> answer;
        // Held here: it may leave the recent ones while the poll waits.
        Optional<ClusterImage> known = Optional.empty();

        Poll(Caller caller, GetMap request, CompletableFuture<MapUpdate> answer) {
            this.caller = caller;
            this.request = request;
            this.answer = answer;
        }
    }

    private final ScheduledExecutorService thread;
    private final NavigableMap<Long, ClusterImage> recent = new TreeMap<>();
    private final Set<Poll> waiting = new LinkedHashSet<>();
    private ClusterImage image;

    MapFeed(ClusterImage first, ScheduledExecutorService thread) {
        this.image = first;
        this.thread = thread;
        remember();
    }

    private void remember() {
        if (image.version() > 0) {
            recent.put(image.version(), image);
        }
        if (recent.size() > IMAGES_KEPT) {
            recent.pollFirstEntry();
        }
    }

    void publish(ClusterImage newer) {
        ClusterImage older = image;
        image = newer;
        remember();
        if (!waiting.isEmpty()) {
            News news = News.between(older, newer);
            waiting.stream()
                    .filter(
                            poll ->
                                    poll.known.isPresent()
                                            ? news.concerns(poll.request)
                                            : hasNews(poll))
                    .toList()
                    .forEach(this::answer);
        }
    }

    /** Answers when there is news, or after the wait. Cancelling the answer ends the wait. */
    void poll(Caller caller, GetMap request, CompletableFuture<MapUpdate> answer) {
        Poll poll = new Poll(caller, request, answer);
        if (hasNews(poll) || request.waitMs() <= 0) {
            answer(poll);
        } else if (waiting.size() >= MAX_POLLS) {
            answer.completeExceptionally(
                    new MirachException(
                            ErrorCode.BACK_PRESSURED,
                            MAX_POLLS + " requests wait for the cluster map already"));
        } else {
            waiting.add(poll);
            Future<?> timer =
                    thread.schedule(
                            () -> answer(poll),
                            Math.min(request.waitMs(), MAX_WAIT_MS),
                            TimeUnit.MILLISECONDS);
            answer.whenComplete(
                    (done, failure) -> {
                        timer.cancel(false);
                        if (answer.isCancelled()) {
                            thread.execute(() -> waiting.remove(poll));
                        }
                    });
        }
    }

    /** Also finds the asker's version, which a node that lags has only later. */
    private boolean hasNews(Poll poll) {
        poll.known = Optional.ofNullable(recent.get(poll.request.knownVersion()));
        return image.version() > poll.request.knownVersion()
                && poll.known
                        .map(known -> News.between(known, image).concerns(poll.request))
                        .orElse(true);
    }

    private void answer(Poll poll) {
        waiting.remove(poll);
        try {
            poll.answer.complete(update(poll.caller, poll.request, poll.known));
        } catch (RuntimeException e) {
            poll.answer.completeExceptionally(e);
        }
    }

    private MapUpdate update(Caller caller, GetMap request, Optional<ClusterImage> known) {
        long version = image.version();
        return new MapUpdate(
                version,
                version > 0 && version >= request.knownVersion()
                        ? Optional.of(MapPart.answering(caller, request, known, image))
                        : Optional.empty());
    }
}
