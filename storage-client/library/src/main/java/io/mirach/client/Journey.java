package io.mirach.client;

import io.mirach.model.ClusterImage;
import io.mirach.model.SlowRequest;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Where the time of one request goes, so that a long wait can be explained. Thread-safe. */
@NullMarked
final class Journey {
    private static final long SLOW_NANOS = Duration.ofSeconds(1).toNanos();

    private record Place(String address, String outcome) {}

    private record Stay(int tries, long nanos) {
        Stay plus(Stay other) {
            return new Stay(tries + other.tries, nanos + other.nanos);
        }
    }

    /**
     * The tries of one part, which follow each other. Most parts have one, and allocate nothing.
     */
    final class Leg {
        private long firstSentNanos;
        private @Nullable Map<Place, Stay> failed;
        private @Nullable String answeredAt;
        private long answerNanos;

        void tried(String address, long sentNanos, @Nullable Throwable failure) {
            long nanos = Scheduler.nanoTime() - sentNanos;
            if (failed == null && answeredAt == null) {
                firstSentNanos = sentNanos;
            }
            if (failure == null) {
                answeredAt = address;
                answerNanos += nanos;
            } else {
                failed = failed == null ? new LinkedHashMap<>() : failed;
                Place place = new Place(address, FutureFailure.named(failure).code().name());
                // One visit is left for the answer.
                if (failed.size() < SlowRequest.MAX_VISITS - 1 || failed.containsKey(place)) {
                    failed.merge(place, new Stay(1, nanos), Stay::plus);
                }
            }
            last = this;
        }

        private List<SlowRequest.Visit> visits(ClusterImage image) {
            List<SlowRequest.Visit> visits = new ArrayList<>();
            if (failed != null) {
                failed.forEach((place, stay) -> visits.add(visit(place, stay, image)));
            }
            if (answeredAt != null) {
                visits.add(visit(new Place(answeredAt, "OK"), new Stay(1, answerNanos), image));
            }
            return visits;
        }
    }

    private volatile long begunNanos;
    private volatile @Nullable Leg last;

    /** The request, or its next step, has passed the volume's limits. */
    void begin(long nowNanos) {
        begunNanos = nowNanos;
        last = null;
    }

    boolean isSlow() {
        return Scheduler.nanoTime() - begunNanos > SLOW_NANOS;
    }

    /** Only when nothing of the request is on its way any more. */
    SlowRequest explain(VolumeId volume, String operation, long bytes, ClusterImage image) {
        long now = Scheduler.nanoTime();
        Leg leg = last;
        return new SlowRequest(
                volume.value(),
                operation,
                bytes,
                Scheduler.wallTimeMs(),
                ms(now - begunNanos),
                ms((leg == null ? now : leg.firstSentNanos) - begunNanos),
                leg == null ? List.of() : leg.visits(image),
                0);
    }

    private static SlowRequest.Visit visit(Place place, Stay stay, ClusterImage image) {
        String node =
                image.nodes().values().stream()
                        .filter(each -> each.nativeAddress().equals(place.address()))
                        .map(StorageNode::name)
                        .findFirst()
                        .orElse(place.address());
        return new SlowRequest.Visit(node, place.outcome(), stay.tries(), ms(stay.nanos()));
    }

    private static long ms(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }
}
