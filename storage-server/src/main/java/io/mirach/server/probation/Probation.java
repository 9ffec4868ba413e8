package io.mirach.server.probation;

import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.RaftHost;
import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbeMessages.Probe;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's part: it probes its peers, answers their probes, and has its own data dirs give up
 * leadership while findings count against them. Thread-safe; never blocks.
 */
public final class Probation {
    private static final Logger LOG = LoggerFactory.getLogger(Probation.class);

    // For so long others count what this node finds of itself.
    private static final long OWN_MS = 5_000;
    // From which all nodes know STALLED, and take a complaint from one source.
    static final int LEVEL = 7;
    // Until then a gateway may complain of the process before this one.
    private static final long STARTED_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long WATCH_DISKS_MS = 200;

    /**
     * What it sees of its node.
     *
     * @param awaitsMap whether the node serves no blocks yet
     * @param isBackfilled whether it receives a backfill
     */
    public record Node(
            String name,
            Supplier<Collection<? extends OwnDir>> dirs,
            Supplier<ClusterImage> image,
            BooleanSupplier awaitsMap,
            BooleanSupplier isBackfilled) {}

    private final Node node;
    private final ScheduledExecutorService thread;
    private final Prober prober;
    // A slow start may wait for its map for longer than gateways are given to reconnect.
    private volatile long servesSinceNanos = Scheduler.nanoTime();
    // Replaced as a whole: by the thread, and once that has stopped.
    private volatile Map<UUID, ServingDir> dirs = Map.of();
    private volatile boolean awaitsMap = true;
    private volatile boolean hasOlderPeers = true;
    private volatile Optional<String> ownCut = Optional.empty();

    // Guarded by this.
    private final HeardFindings ofProbers = new HeardFindings();
    private final HeardFindings ofLeaders = new HeardFindings();
    private final HeardFindings ofGateways = new HeardFindings();

    // Confined to the thread.
    private Optional<ClusterImage> aimedBy = Optional.empty();

    /**
     * @param connections for probes alone
     */
    public Probation(Node node, NodeRequests connections, ScheduledExecutorService thread) {
        this.node = node;
        this.thread = thread;
        this.prober =
                new Prober(
                        node.name(),
                        ProbeChannel.of(connections, this::anyHost),
                        Scheduler::nanoTime,
                        new SplittableRandom(Scheduler.random().nextLong()),
                        this::bytesPerSecond,
                        this::isMaintained);
    }

    /** Runs until the thread is shut down. */
    public void start() {
        Scheduler.executeUnlessStopped(thread, this::tick);
        Scheduler.executeUnlessStopped(thread, this::watchDisks);
    }

    /** Guests cannot wait until the meta leader has compared this disk with others. */
    private void watchDisks() {
        Scheduler.scheduleUnlessStopped(
                thread, this::watchDisks, WATCH_DISKS_MS, TimeUnit.MILLISECONDS);
        if (!hasOlderPeers
                && hasServedAWhile()
                && dirs.values().stream().filter(ServingDir::noteStall).count() > 0) {
            act();
        }
    }

    private boolean hasServedAWhile() {
        return Scheduler.nanoTime() - servesSinceNanos >= STARTED_NANOS;
    }

    private void tick() {
        long pauseMs = 1_000;
        try {
            followDirs();
            followMap();
            act();
            pauseMs = prober.tick();
        } catch (RuntimeException e) {
            LOG.error("A round of probes failed", e);
        }
        Scheduler.scheduleUnlessStopped(thread, this::tick, pauseMs, TimeUnit.MILLISECONDS);
    }

    private void followDirs() {
        Map<UUID, ServingDir> serving = new LinkedHashMap<>();
        for (OwnDir dir : node.dirs().get()) {
            ServingDir known = dirs.get(dir.id());
            if (known == null || !known.dir.equals(dir)) {
                known = new ServingDir(dir);
                dir.host().answerExchanges(this::answer);
            }
            known.measure();
            known.followStart(() -> awaitsMap || node.isBackfilled().getAsBoolean());
            serving.put(dir.id(), known);
        }
        dirs = serving;
    }

    @SuppressWarnings("ReferenceEquality") // Most versions of the map keep these parts.
    private void followMap() {
        ClusterImage image = node.image().get();
        if (aimedBy.filter(
                        before ->
                                before.nodes() == image.nodes()
                                        && before.placementGroups() == image.placementGroups()
                                        && before.metaReplicas() == image.metaReplicas())
                .isEmpty()) {
            aimedBy = Optional.of(image);
            prober.aimAt(Probers.targetsOf(node.name(), image));
        }
    }

    private void act() {
        awaitsMap = node.awaitsMap().getAsBoolean();
        ownCut = prober.ownCut();
        Ranks ranks = Ranks.of(findings());
        for (ServingDir own : dirs.values()) {
            own.rank(ranks);
            if (!ranks.against(own.dir.id()).isEmpty()) {
                own.handOver(
                        () ->
                                new HandOvers(own.dir, node.image().get(), ranks, false, own.offers)
                                        .run());
            }
        }
    }

    /** Hands over all groups, after the thread has stopped. Completes, never with a failure. */
    public CompletableFuture<Void> leave() {
        // Otherwise it would answer on one network for longer, and look cut off from the other.
        dirs = Map.of();
        return CompletableFuture.allOf(
                node.dirs().get().stream()
                        .map(
                                dir ->
                                        new HandOvers(
                                                        dir,
                                                        node.image().get(),
                                                        Ranks.ALL_SOUND,
                                                        true,
                                                        new RecentOffers())
                                                .run())
                        .toArray(CompletableFuture[]::new));
    }

    private synchronized List<Finding> findings() {
        long now = Scheduler.nanoTime();
        List<Finding> all = new ArrayList<>(ofProbers.seconded(now));
        all.addAll(ofLeaders.all(now));
        all.addAll(ofGateways.all(now));
        dirs.values().forEach(own -> own.forStall().ifPresent(all::add));
        for (UUID id : dirs.keySet()) {
            if (awaitsMap) {
                all.add(Finding.of(id, Cause.STARTING, "serves nothing yet", OWN_MS));
            }
            ownCut.ifPresent(evidence -> all.add(Finding.of(id, Cause.CUT_OFF, evidence, OWN_MS)));
        }
        return all;
    }

    /** The cluster's level in force. */
    public void atLevel(int inForce) {
        hasOlderPeers = inForce < LEVEL;
    }

    /**
     * The meta leader has answered a heartbeat.
     *
     * @param findings what it holds against this node's dirs
     */
    public void heardLeader(String leader, List<Finding> findings) {
        heard(ofLeaders, leader, findings);
    }

    /**
     * Tells another node that a gateway gets no data to it. That node may have lost the client
     * network, so this uses the other.
     *
     * @param groups of that gateway's volumes
     */
    public void passOn(String gateway, StorageNode accused, List<PlacementGroupId> groups) {
        String evidence = "gets no data from gateway " + gateway;
        long ms = ProbationTerm.FIRST.toMillis();
        List<Finding> findings =
                accused.dataDirs().stream()
                        .map(
                                dir ->
                                        Finding.of(dir.id(), Cause.GATEWAY_CUT, evidence, ms)
                                                .in(groups))
                        .toList();
        // Release 0.6.0 takes it for a prober's verdict, which a second one has to confirm.
        for (String source :
                hasOlderPeers ? List.of("a gateway", "the same gateway") : List.of("a gateway")) {
            for (DataDir dir : accused.dataDirs()) {
                byte[] probe =
                        ProbeMessages.encode(new Probe(source, dir.id(), findings, false), 0);
                anyHost().ifPresent(host -> host.exchange(dir.id(), probe));
            }
        }
    }

    /** One finding stands for all gateways, however many there are. */
    private synchronized List<Finding> withEarlierGroups(List<Finding> complaint) {
        List<PlacementGroupId> groups =
                Stream.concat(complaint.stream(), ofGateways.all(Scheduler.nanoTime()).stream())
                        .flatMap(finding -> finding.groups().stream())
                        .flatMap(List::stream)
                        .distinct()
                        .sorted()
                        .toList();
        return complaint.stream().map(finding -> finding.in(groups)).toList();
    }

    private Optional<RaftHost> anyHost() {
        return dirs.values().stream().findFirst().map(own -> own.dir.host());
    }

    private void heard(HeardFindings from, String source, List<Finding> findings) {
        synchronized (this) {
            from.heard(source, findings, Scheduler.nanoTime());
        }
        if (!findings.isEmpty() || awaitsMap) {
            Scheduler.executeUnlessStopped(thread, this::act);
        }
    }

    public ProbationReport report() {
        awaitsMap = node.awaitsMap().getAsBoolean();
        if (awaitsMap) {
            servesSinceNanos = Scheduler.nanoTime();
        }
        return new ProbationReport(
                Duration.ofNanos(Scheduler.nanoTime() - servesSinceNanos).toMillis(),
                findings(),
                prober.verdicts(),
                dirs.values().stream().map(ServingDir::reads).toList());
    }

    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.PROBE,
                (caller, body) ->
                        CompletableFuture.completedFuture(
                                Unpooled.wrappedBuffer(answer(ProbeChannel.take(body)))));
    }

    private byte[] answer(byte[] message) {
        Probe probe = ProbeMessages.decode(message, Probe.class);
        ServingDir own = dirs.get(probe.dataDir());
        if (own == null) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_NODE, "this node serves no data dir " + probe.dataDir());
        }
        if (probe.verdicts().stream().noneMatch(finding -> finding.cause() == Cause.GATEWAY_CUT)) {
            heard(ofProbers, probe.from(), probe.verdicts());
        } else if (hasServedAWhile()) {
            heard(ofGateways, "", withEarlierGroups(probe.verdicts()));
        }
        return ProbeMessages.encode(
                new Answer(
                        own.run,
                        own.ageMs(),
                        own.isCatchingUp(),
                        Ranks.of(findings()).against(probe.dataDir()),
                        own.isDoubted(probe.doubts()),
                        bytesPerSecond()),
                message.length);
    }

    private long bytesPerSecond() {
        return dirs.values().stream().mapToLong(own -> own.reads().bytesPerSecond()).sum();
    }

    private boolean isMaintained(String name) {
        return Optional.ofNullable(node.image().get().nodes().get(name))
                .filter(known -> known.duty().inMaintenance(Scheduler.wallTimeMs()))
                .isPresent();
    }
}
