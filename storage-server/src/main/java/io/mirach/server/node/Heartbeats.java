package io.mirach.server.node;

import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.observation.HeartbeatReply;
import io.mirach.server.cluster.observation.HeartbeatTimes;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.ReportedReplicas;
import io.mirach.server.maintenance.Backfills;
import io.mirach.server.node.config.NodeCapacity;
import io.mirach.server.node.dir.DirKeeper;
import io.mirach.server.node.dir.HostedGroups;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.probation.Probation;
import io.mirach.server.telemetry.ClusterWatch;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the meta leader every second that this node lives, and what it holds. Thread-safe. */
final class Heartbeats {
    private static final Logger LOG = LoggerFactory.getLogger(Heartbeats.class);

    private static final Duration DEADLINE = Duration.ofSeconds(5);
    private static final Duration LEADER_SEARCH = Duration.ofSeconds(6);
    private static final long LATE_ANSWER_MS = 2000;

    /** What the leader said, and when. */
    private record Answer(HeartbeatReply reply, long atNanos) {}

    private final NodeIdentity identity;
    private final HostedGroups groups;
    private final DirKeeper dirs;
    private final Backfills backfills;
    private final MetaGroup meta;
    private final Supplier<ClusterImage> map;
    private final Probation probation;
    private final ClusterWatch watch = new ClusterWatch(Scheduler::nanoTime);
    private final ReportedReplicas reported = new ReportedReplicas(Scheduler.random().nextLong());
    private final long run = Scheduler.random().nextLong();
    private volatile Consumer<HeartbeatReply> listener = reply -> {};
    private final AtomicBoolean underWay = new AtomicBoolean();
    private volatile Optional<Answer> lastAnswer = Optional.empty();

    Heartbeats(
            NodeIdentity identity,
            HostedGroups groups,
            DirKeeper dirs,
            Backfills backfills,
            MetaGroup meta,
            Supplier<ClusterImage> map,
            Probation probation) {
        this.probation = probation;
        this.identity = identity;
        this.groups = groups;
        this.dirs = dirs;
        this.backfills = backfills;
        this.meta = meta;
        this.map = map;
    }

    /** Tells it each answer as the leader sent it. */
    void onAnswer(Consumer<HeartbeatReply> only) {
        listener = only;
    }

    /** Begins to beat; ends with the thread. */
    void start(ScheduledExecutorService thread) {
        Pulse.start(
                thread, Duration.ZERO, Duration.ofMillis(HeartbeatTimes.INTERVAL_MS), this::tick);
    }

    /** The leader's newest answer; empty until there was one. */
    Optional<HeartbeatReply> lastAnswer() {
        return lastAnswer.map(Answer::reply);
    }

    /** Whether no meta leader has answered for a while, or yet. */
    boolean isUnanswered() {
        return currentAnswer().isEmpty();
    }

    /** The age of the last answer, or -1 if there was none. Empty unless {@link #isUnanswered}. */
    OptionalLong unansweredMs() {
        long ageMs =
                lastAnswer
                        .map(
                                last ->
                                        TimeUnit.NANOSECONDS.toMillis(
                                                Scheduler.nanoTime() - last.atNanos()))
                        .orElse(-1L);
        return isUnanswered() ? OptionalLong.of(ageMs) : OptionalLong.empty();
    }

    private Optional<HeartbeatReply> currentAnswer() {
        long staleNanos =
                TimeUnit.MILLISECONDS.toNanos(
                        HeartbeatTimes.quietMs(map.get().nodes().size()) + LATE_ANSWER_MS);
        return lastAnswer
                .filter(last -> Scheduler.nanoTime() - last.atNanos() < staleNanos)
                .map(Answer::reply);
    }

    /**
     * Where the meta leader serves the admin API; empty if it is not found. Blocks for a few
     * seconds when it has to be looked for.
     *
     * @param fresh whether what is known is wrong
     */
    Optional<String> leaderHttpAddress(boolean fresh) {
        Optional<HeartbeatReply> last = currentAnswer();
        if (!fresh && last.isPresent()) {
            return last.map(HeartbeatReply::leaderHttpAddress);
        }
        try {
            return Optional.of(
                    Scheduler.get(
                                    beat(whole(), LEADER_SEARCH),
                                    LEADER_SEARCH.toMillis() + 1000,
                                    TimeUnit.MILLISECONDS)
                            .leaderHttpAddress());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            return Optional.empty();
        }
    }

    private void tick() {
        try {
            noteLevel();
            NodeHeartbeat whole = whole();
            if (!reported.spare(reported.shorten(whole), map.get().nodes().size())
                    && underWay.compareAndSet(false, true)) {
                beat(whole, DEADLINE).whenComplete((answer, failure) -> ended(failure));
            }
        } catch (RuntimeException e) {
            // A task that throws is not run again.
            underWay.set(false);
            LOG.error("heartbeat failed", e);
        }
    }

    /** A node that cannot note it holds up the raise, and serves on. */
    private void noteLevel() {
        try {
            lastAnswer().ifPresent(reply -> identity.raise(reply.requiredLevel()));
        } catch (MirachException e) {
            LOG.error("This node cannot take the cluster's level: {}", e.getMessage());
        }
    }

    private void ended(Throwable failure) {
        underWay.set(false);
        if (failure != null) {
            LOG.debug("heartbeat not answered", failure);
            watch.unanswered(failure);
        }
    }

    private NodeHeartbeat whole() {
        NodeHeartbeat whole =
                new NodeHeartbeat(
                        identity.asStorageNode(),
                        dirs.usage(),
                        groups.reports(),
                        backfills.progress(),
                        new NodeHeartbeat.Levels(ClusterLevel.NEWEST, identity.level()),
                        new NodeHeartbeat.Reports(0, false),
                        new NodeHeartbeat.Run(
                                run,
                                groups.outvoted(),
                                groups.awaitsMap(),
                                dirs.reports(),
                                NodeCapacity.maxReplicas(),
                                probation.report()));
        watch.replicas(whole.replicas(), map.get());
        return whole;
    }

    /** Beats now; completes with the leader's answer, which says who leads. */
    private CompletableFuture<HeartbeatReply> beat(NodeHeartbeat whole, Duration deadline) {
        NodeHeartbeat heartbeat = reported.shorten(whole);
        return send(heartbeat, deadline)
                .thenCompose(
                        reply ->
                                reported.answered(heartbeat, reply)
                                        ? CompletableFuture.completedFuture(reply)
                                        : send(reported.shorten(whole), deadline))
                .thenApply(
                        reply -> {
                            lastAnswer = Optional.of(new Answer(reply, Scheduler.nanoTime()));
                            watch.answered(reply, map.get());
                            if (reply.confirmsMap()) {
                                groups.confirmed(reply.mapVersion());
                            }
                            reply.levelInForce().ifPresent(groups::atLevel);
                            reply.levelInForce().ifPresent(probation::atLevel);
                            probation.heardLeader(reply.leader(), reply.findings());
                            return reply;
                        });
    }

    private CompletableFuture<HeartbeatReply> send(NodeHeartbeat heartbeat, Duration deadline) {
        return meta.call(Opcode.HEARTBEAT, heartbeat, deadline)
                .thenApply(body -> JsonBody.decode(body, HeartbeatReply.class))
                .thenApply(
                        reply -> {
                            listener.accept(reply);
                            return lastAnswer().map(reply::after).orElse(reply);
                        });
    }
}
