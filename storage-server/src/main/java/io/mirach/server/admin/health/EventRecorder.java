package io.mirach.server.admin.health;

import io.mirach.model.ClusterLevel;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecordEvents;
import io.mirach.server.metadata.event.EventLog;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the event history. The metadata leader samples the cluster, and logs only what has
 * changed. Nothing can be logged without a quorum, so each member of the metadata group reports
 * such a time afterwards. Confined to one thread, on which it blocks.
 */
public final class EventRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);
    private static final long INTERVAL_MS = 5_000;
    // A sample looks at every placement group, so a large cluster is sampled less often.
    private static final long INTERVAL_PER_GROUP_MS = 5;
    // A new leader needs this long to notice a dead gateway or a stalled replica again.
    private static final long SETTLING_MS = 30_000;
    // Longer than an election.
    private static final long OUTAGE_MS = 15_000;
    // Bounds a log entry. The next sample finds the remaining changes.
    private static final int MAX_CHANGES = 200;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final String node;
    private final MetaGroup meta;
    private final StatusAdmin status;
    private final Clock clock;
    private final Supplier<OptionalLong> unansweredMs;
    private long term = -1;
    private long leadsSinceMs;
    private OptionalLong silentSinceMs = OptionalLong.empty();
    private Optional<EventLog.Change> outage = Optional.empty();

    /**
     * @param unansweredMs empty while a leader answers this node's heartbeats; else the age of the
     *     last answer, or -1
     */
    public EventRecorder(
            String node,
            MetaGroup meta,
            StatusAdmin status,
            Clock clock,
            Supplier<OptionalLong> unansweredMs) {
        this.node = node;
        this.meta = meta;
        this.status = status;
        this.clock = clock;
        this.unansweredMs = unansweredMs;
    }

    /** Runs until the thread is shut down. */
    public void start(ScheduledExecutorService thread) {
        int groups = meta.state().image().map(image -> image.placementGroups().size()).orElse(0);
        Scheduler.scheduleUnlessStopped(
                thread,
                () -> {
                    tick();
                    start(thread);
                },
                Math.max(INTERVAL_MS, groups * INTERVAL_PER_GROUP_MS),
                TimeUnit.MILLISECONDS);
    }

    private void tick() {
        // A node outside the metadata group has the empty state, whose level is 0.
        if (meta.state().level().inForce() < ClusterLevel.OLDEST_SERVING) {
            return;
        }
        long uptimeMs = TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime());
        try {
            reportOutage(uptimeMs);
            if (meta.leads()) {
                sample(uptimeMs);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (MirachException e) {
            LOG.debug("events wait for a metadata leader: {}", e.toString());
        } catch (RuntimeException e) {
            LOG.warn("could not record events", e);
        }
    }

    private void reportOutage(long uptimeMs) {
        OptionalLong ageMs = unansweredMs.get();
        if (ageMs.isPresent()) {
            silentSinceMs =
                    OptionalLong.of(
                            silentSinceMs.orElse(uptimeMs - Math.max(0, ageMs.getAsLong())));
            return;
        }
        long silentMs = uptimeMs - silentSinceMs.orElse(uptimeMs);
        silentSinceMs = OptionalLong.empty();
        if (silentMs >= OUTAGE_MS && outage.isEmpty()) {
            outage = Optional.of(EventChanges.lostContact(node, silentMs, clock.millis()));
        }
        if (outage.isPresent()) {
            await(meta.change(new RecordEvents(List.of(outage.get()), clock.millis()), TIMEOUT));
            outage = Optional.empty();
        }
    }

    private void sample(long uptimeMs) throws InterruptedException {
        if (term != meta.begunTerm()) {
            term = meta.begunTerm();
            leadsSinceMs = uptimeMs;
        }
        EventChanges.Sample sample = status.sample(term);
        long nowMs = clock.millis();
        MetaState state = meta.state();
        List<EventLog.Change> changes =
                new ArrayList<>(
                        new EventChanges(
                                        state.events(),
                                        nowMs,
                                        uptimeMs - leadsSinceMs >= SETTLING_MS)
                                .in(sample));
        changes.addAll(
                new MoveEvents(state.events(), state.image().orElseThrow(), nowMs)
                        .in(state.moves()));
        // An election during the sample has reset the heartbeats, and all nodes seem down.
        if (!changes.isEmpty() && term == meta.begunTerm()) {
            await(
                    meta.propose(
                            new RecordEvents(changes.stream().limit(MAX_CHANGES).toList(), nowMs)));
        }
    }

    private static void await(CompletableFuture<MetaReply> logged) {
        MetaLeader.join(logged, TIMEOUT.toMillis()).orThrow();
    }
}
