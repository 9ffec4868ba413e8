package io.mirach.server.admin.health;

import io.mirach.admin.ClusterView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.OutageView;
import io.mirach.client.transport.NodeRequests;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Finds out which nodes answer while no meta leader can say so. All callers share one round of
 * pings, so retries during an outage add no load. Blocks for up to two seconds. Thread-safe.
 */
public final class RollCall {
    // With the search for a leader before it, this stays below the CLI's timeout for a read.
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long VALID_MS = 1000;
    private static final int NODES_NAMED = 10;

    private record Round(Set<String> answering, long endedMs) {}

    private final String self;
    private final Supplier<OptionalLong> leaderSilentMs;
    private final NodeRequests channel;
    private final LongSupplier monotonicMs;
    private final Map<String, Long> answeredAtMs = new ConcurrentHashMap<>();
    // Guarded by this.
    private Optional<CompletableFuture<Round>> round = Optional.empty();

    /**
     * @param leaderSilentMs as {@link OutageView#ageMs}; empty while a meta leader answers
     */
    public RollCall(
            String self,
            Supplier<OptionalLong> leaderSilentMs,
            NodeRequests channel,
            LongSupplier monotonicMs) {
        this.self = self;
        this.leaderSilentMs = leaderSilentMs;
        this.channel = channel;
        this.monotonicMs = monotonicMs;
    }

    /** Keeps the ages, because the next leader may never hear some of these nodes. Never blocks. */
    public void heardByLeader(Map<String, Long> lastSeenMs) {
        long nowMs = monotonicMs.getAsLong();
        lastSeenMs.forEach((node, ageMs) -> answeredAtMs.merge(node, nowMs - ageMs, Math::max));
    }

    /** Returns what the meta leader last told this node, corrected if there is an outage. */
    public ClusterView correct(ClusterView told, Caller caller) {
        OptionalLong silentMs = leaderSilentMs.get();
        if (silentMs.isEmpty()) {
            return told;
        }
        long ageMs = silentMs.getAsLong();
        Set<String> answering = Scheduler.join(currentRound(told.nodes())).answering();
        List<NodeSummary> nodes =
                told.nodes().stream()
                        .map(node -> corrected(node, answering.contains(node.name())))
                        .toList();
        List<NodeSummary> missing =
                in(NodeSummary.State.DOWN, nodes).stream()
                        .filter(node -> told.metaNodes().contains(node.name()))
                        .toList();
        int members = told.metaNodes().size();
        boolean quorum = missing.isEmpty() || 2 * missing.size() < members;
        OutageView outage;
        if (!caller.may(Permission.OBSERVE)) {
            outage =
                    new OutageView(
                            ageMs,
                            "the metadata group has no leader",
                            "retry later; if it lasts, tell the cluster's operators");
        } else if (quorum) {
            outage =
                    new OutageView(
                            ageMs,
                            "the metadata group has no leader, although a quorum of its nodes answers"
                                    + findings(nodes, ageMs),
                            (missing.isEmpty() ? "retry in a few seconds" : awaited(missing))
                                    + "; if it lasts, check the logs and disks of "
                                    + String.join(", ", told.metaNodes())
                                    + ", and see docs/recovery.md");
        } else {
            outage =
                    new OutageView(
                            ageMs,
                            "the metadata group has no leader and no quorum: %s reaches %d of its %d members, and needs %d"
                                            .formatted(
                                                    self,
                                                    members - missing.size(),
                                                    members,
                                                    members / 2 + 1)
                                    + findings(nodes, ageMs),
                            bringBack(missing));
        }
        return new ClusterView(
                told.clusterId(),
                told.initialised(),
                told.metaLeader().filter(leader -> quorum && answering.contains(leader)),
                told.mapVersion(),
                told.metaNodes(),
                nodes,
                Optional.of(outage));
    }

    private synchronized CompletableFuture<Round> currentRound(List<NodeSummary> nodes) {
        round =
                round.filter(
                                last ->
                                        !last.isDone()
                                                || monotonicMs.getAsLong()
                                                                - Scheduler.join(last).endedMs()
                                                        < VALID_MS)
                        .or(() -> Optional.of(ping(nodes)));
        return round.orElseThrow();
    }

    private CompletableFuture<Round> ping(List<NodeSummary> nodes) {
        Set<String> answering = ConcurrentHashMap.newKeySet();
        answering.add(self);
        answeredAtMs.put(self, monotonicMs.getAsLong());
        return Scheduler.orTimeout(
                        CompletableFuture.allOf(
                                nodes.stream()
                                        .filter(node -> !node.name().equals(self))
                                        .map(node -> ping(node, answering))
                                        .toArray(CompletableFuture[]::new)),
                        TIMEOUT.toMillis(),
                        TimeUnit.MILLISECONDS)
                .handle((all, notAll) -> new Round(Set.copyOf(answering), monotonicMs.getAsLong()));
    }

    private CompletableFuture<?> ping(NodeSummary node, Set<String> answering) {
        return channel.request(node.nativeAddress(), Opcode.PING, Unpooled.EMPTY_BUFFER, TIMEOUT)
                .thenAccept(
                        body -> {
                            body.release();
                            answeredAtMs.put(node.name(), monotonicMs.getAsLong());
                            answering.add(node.name());
                        });
    }

    private NodeSummary corrected(NodeSummary node, boolean answers) {
        Long atMs = answeredAtMs.get(node.name());
        long seenMs = atMs == null ? -1 : monotonicMs.getAsLong() - atMs;
        return new NodeSummary(
                node.name(),
                node.nativeAddress(),
                node.httpAddress(),
                node.zone(),
                node.rack(),
                node.labels(),
                answers ? NodeSummary.State.UP : NodeSummary.State.DOWN,
                seenMs,
                node.dataDirs(),
                node.duty(),
                node.maintenanceLeftMs(),
                node.replicas());
    }

    private String findings(List<NodeSummary> nodes, long ageMs) {
        List<NodeSummary> silent = in(NodeSummary.State.DOWN, nodes);
        return ". Answering: "
                + names(in(NodeSummary.State.UP, nodes))
                + (silent.isEmpty() ? "" : ". Not answering: " + names(silent))
                + (ageMs < 0
                        ? ". No leader has answered since " + self + " started"
                        : ". A leader last answered " + ClockHealth.span(ageMs) + " ago");
    }

    private String awaited(List<NodeSummary> missing) {
        return "bring back "
                + names(missing)
                + ": a member that has just started waits a minute for the others, and one that was"
                + " restored from a snapshot waits without a limit";
    }

    /** This node may be the one that is cut off, and a recovery would then lose data needlessly. */
    private String bringBack(List<NodeSummary> missing) {
        return "bring back "
                + names(missing)
                + ". If they are running, ask one of them, and check their network to "
                + self
                + ". Only if they are lost permanently, see docs/recovery.md. To start "
                + missing.get(0).name()
                + ": "
                + HealthReport.startCommand(missing.get(0));
    }

    private static List<NodeSummary> in(NodeSummary.State state, List<NodeSummary> nodes) {
        return nodes.stream().filter(node -> node.state() == state).toList();
    }

    private static String names(List<NodeSummary> nodes) {
        return nodes.stream()
                        .limit(NODES_NAMED)
                        .map(NodeSummary::name)
                        .collect(Collectors.joining(", "))
                + (nodes.size() > NODES_NAMED
                        ? " and " + (nodes.size() - NODES_NAMED) + " more"
                        : "");
    }
}
