package io.mirach.client.routing;

import io.mirach.model.SlowRequest;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a gateway's slow requests, and keeps the recent ones. Each second, a volume's longest stands
 * for all of that volume, so a deep queue hides no quiet guest. Thread-safe; never blocks.
 */
@NullMarked
final class SlowRequests {
    private static final Logger LOG = LoggerFactory.getLogger(SlowRequests.class);

    static final int VOLUMES_A_SECOND = 10;
    static final int KEPT = 32;
    static final int KEPT_OF_A_VOLUME = 5;
    static final Duration KEPT_FOR = Duration.ofHours(1);

    private record Named(String volume, SlowRequest request) {
        Named orLonger(Named other) {
            SlowRequest longer =
                    other.request.tookMs() > request.tookMs() ? other.request : request;
            return new Named(volume, longer.among(request.others() + 1));
        }
    }

    private final ScheduledExecutorService timer;

    // Both guarded by this.
    private final Map<Long, Named> ofThisSecond = new HashMap<>();
    private final List<SlowRequest> kept = new ArrayList<>();

    SlowRequests(ScheduledExecutorService timer) {
        this.timer = timer;
    }

    synchronized void add(String volume, SlowRequest request) {
        if (ofThisSecond.isEmpty()) {
            Scheduler.scheduleUnlessStopped(timer, this::endSecond, 1, TimeUnit.SECONDS);
        }
        ofThisSecond.merge(request.volumeId(), new Named(volume, request), Named::orLonger);
    }

    private synchronized void endSecond() {
        ofThisSecond.values().stream()
                .sorted(Comparator.comparingLong(each -> -each.request().tookMs()))
                .limit(VOLUMES_A_SECOND)
                .forEach(this::tell);
        if (ofThisSecond.size() > VOLUMES_A_SECOND) {
            LOG.warn("{} more volumes had slow requests", ofThisSecond.size() - VOLUMES_A_SECOND);
        }
        ofThisSecond.clear();
    }

    private void tell(Named named) {
        SlowRequest request = named.request();
        LOG.warn(
                "slow request: {}: a {} of {} bytes took {}: {}{}",
                named.volume(),
                request.operation(),
                request.bytes(),
                SlowRequest.seconds(request.tookMs()),
                request.whereItWaited(),
                request.others() == 0 ? "" : "; " + request.others() + " more took over a second");
        List<SlowRequest> same =
                kept.stream().filter(each -> each.volumeId() == request.volumeId()).toList();
        if (same.size() == KEPT_OF_A_VOLUME) {
            kept.remove(same.get(0));
        } else if (kept.size() == KEPT) {
            kept.remove(0);
        }
        kept.add(request);
    }

    /** Oldest first. */
    synchronized List<SlowRequest> recent() {
        kept.removeIf(each -> Scheduler.wallTimeMs() - each.endedAtMs() > KEPT_FOR.toMillis());
        return List.copyOf(kept);
    }
}
