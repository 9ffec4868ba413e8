package io.mirach.server.admin.leader;

import io.mirach.admin.AdminClient;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.SealedSecrets;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.LoneReplicas;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.AboutVolume;
import io.mirach.server.metadata.AllOf;
import io.mirach.server.metadata.DoubtChanges;
import io.mirach.server.metadata.Guarded;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.Receipt;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.security.TrustService;
import io.mirach.server.time.ClusterClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The meta leader as the parts of the admin API use it: they read its map, log changes and wait for
 * their effects. Blocks: called on the HTTP server's threads only. Thread-safe.
 */
public final class MetaLeader {
    // Below what the CLI waits for a change, so that the reason reaches the user.
    public static final long CHANGE_TIMEOUT_MS = 80_000;
    private static final long SETTLE_TIMEOUT_MS = 60_000;
    private static final long READY_TIMEOUT_MS = 5_000;
    private static final long POLL_HEARTBEATS_MS = 100;
    public static final long SURVEY_TIMEOUT_MS = 10_000;
    private static final int MAP_TRIES = 5;
    // No group serves a slot while it switches over. Together these outlast an election.
    private static final int SWITCH_TRIES = 50;
    private static final long SWITCH_PAUSE_MS = 100;

    private final ClusterMap map;
    private final MetaGroup meta;
    private final NodeObservations observations;
    private final AttachmentTerms terms;
    private final Scrubs scrubs;
    private final ClusterClock clock;
    private final NodeConnections connections;
    private final Caller caller;
    private final String action;
    private final ProjectFilter filter;
    private final Optional<DryRun> dryRun;
    // Whether the request that this serves has logged a change.
    private volatile boolean changed;
    // How many of its changes have no outcome yet.
    private final AtomicInteger underWay = new AtomicInteger();
    private volatile UnaryOperator<MetaCommand> precondition = UnaryOperator.identity();

    public MetaLeader(
            ClusterMap map,
            MetaGroup meta,
            NodeObservations observations,
            AttachmentTerms terms,
            Scrubs scrubs,
            ClusterClock clock,
            NodeConnections connections) {
        this.map = map;
        this.meta = meta;
        this.observations = observations;
        this.terms = terms;
        this.scrubs = scrubs;
        this.clock = clock;
        this.connections = connections;
        this.caller = Caller.stranger("");
        this.action = "";
        this.filter = new ProjectFilter();
        this.dryRun = Optional.empty();
    }

    private MetaLeader(MetaLeader same, Caller caller, String action, Optional<DryRun> dryRun) {
        this.map = same.map;
        this.meta = same.meta;
        this.observations = same.observations;
        this.terms = same.terms;
        this.scrubs = same.scrubs;
        this.clock = same.clock;
        this.connections = same.connections;
        this.caller = caller;
        this.action = action;
        // Other requests must not build on a map that was never logged.
        this.filter =
                (dryRun.isPresent() ? new ProjectFilter() : same.filter)
                        .forRequest(caller.tenant());
        this.dryRun = dryRun;
    }

    /**
     * For one request: its changes are in the caller's name, and a tenant's maps have only its
     * project.
     */
    public MetaLeader as(Caller who, String request) {
        return new MetaLeader(this, who, request, dryRun);
    }

    /** The same leader, whose changes go to the dry run instead of the log. */
    public MetaLeader in(DryRun run) {
        return new MetaLeader(this, caller, action, Optional.of(run));
    }

    public boolean isDryRun() {
        return dryRun.isPresent();
    }

    /** Ends a dry run's call as accepted. Call it before any effect that no change precedes. */
    public void stopIfDryRun() {
        dryRun.ifPresent(DryRun::stop);
    }

    /** Makes several changes, all of which a dry run checks. The steps have no other effects. */
    public void inSteps(Runnable steps) {
        dryRun.ifPresentOrElse(run -> run.applySteps(steps), steps);
    }

    public Caller caller() {
        return caller;
    }

    public MetaState state() {
        return dryRun.flatMap(DryRun::state).orElseGet(meta::state);
    }

    /** The newest; fails with CONFLICT if the cluster has none. */
    public Security security() {
        awaitReady();
        return state().security()
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.CONFLICT,
                                                "the cluster is open, and has no keys or users")
                                        .withRemedy(
                                                "mirach cluster enable-tls; see docs/upgrade.md"));
    }

    public SealedSecrets secrets() {
        return meta.secrets();
    }

    /** Returns the version of the trust, once this node judges callers by it. */
    public long changeTrust(TrustCommand command) {
        long version = change(command).id();
        join(
                connections
                        .credentials()
                        .keyring()
                        .reaches(version, Duration.ofMillis(READY_TIMEOUT_MS)),
                CHANGE_TIMEOUT_MS);
        return version;
    }

    /** Asks nodes side by side; by their names. */
    public Map<String, Optional<TrustService.Inspection>> inspect(
            Collection<StorageNode> nodes, TrustService.Query query) {
        Map<String, CompletableFuture<Optional<TrustService.Inspection>>> asked = new HashMap<>();
        nodes.forEach(
                node -> asked.put(node.name(), TrustService.inspect(connections, node, query)));
        Map<String, Optional<TrustService.Inspection>> answers = new TreeMap<>();
        asked.forEach((node, answer) -> answers.put(node, join(answer, CHANGE_TIMEOUT_MS)));
        return answers;
    }

    /** Gives a node an order, and waits until it is done. */
    public void orderNode(StorageNode node, Opcode opcode, Object order) {
        requireLevel(ClusterLevel.OLDEST_SERVING, "this change");
        stopIfDryRun();
        join(
                connections
                        .request(
                                node.nativeAddress(),
                                opcode,
                                JsonBody.encode(order, ByteBufAllocator.DEFAULT),
                                Duration.ofMillis(SETTLE_TIMEOUT_MS))
                        .thenAccept(ByteBuf::release),
                CHANGE_TIMEOUT_MS);
    }

    /** A client of a node's API, with this node's key. */
    public AdminClient clientOf(String httpAddress) {
        return new AdminClient(List.of(HttpEndpoint.parse(httpAddress)), connections.credentials());
    }

    public boolean isThisNode() {
        return meta.leads();
    }

    public Optional<String> name(ClusterImage image) {
        return meta.leader().flatMap(image::nodeOfDataDir).map(StorageNode::name);
    }

    /** Nodes and groups as this node knows them, whether it leads or not. */
    public ClusterImage topology() {
        return map.topology();
    }

    /** The map with all changes that this leader has made. */
    public ClusterImage image() {
        return filter.of(wholeImage(), state());
    }

    /** The same with the volumes of all projects. Nothing of it may reach a tenant. */
    public ClusterImage wholeImage() {
        return dryRun.flatMap(DryRun::state).flatMap(MetaState::image).orElseGet(map::image);
    }

    /** The newest map, on the leader only. */
    public ClusterImage readyImage() {
        awaitReady();
        return image();
    }

    /** A request that has changed something is answered here, whoever leads by now. */
    public void awaitReady() {
        if (changed) {
            return;
        }
        join(meta.ready(), READY_TIMEOUT_MS);
        join(clock.started(), READY_TIMEOUT_MS);
        if (map.image().version() == 0) {
            throw new MirachException(
                            ErrorCode.NOT_INITIALISED, "the cluster is still being formed")
                    .withRemedy("repeat 'mirach cluster init' if it was interrupted");
        }
    }

    /**
     * As {@link #awaitReady}, and until the nodes have been heard. A new leader forgets all that it
     * has heard before it is ready, and would call every node down.
     */
    public void awaitObserved() throws InterruptedException {
        awaitReady();
        while (meta.leads() && !observations.complete(map.image())) {
            observations.awaitNews(POLL_HEARTBEATS_MS);
        }
    }

    public LoneReplicas loneReplicas() {
        return new LoneReplicas(observations);
    }

    public ClusterReports reports(ClusterImage image) {
        return new ClusterReports(
                image, state().moves(), observations, terms, scrubs::progress, clock.millis());
    }

    public PlacementGroup requireGroup(int pg) {
        if (pg == 0) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "this is for placement groups; the metadata group holds no blocks")
                    .withRemedy("name a placement group of 'mirach pg ls', e.g. pg1");
        }
        return Optional.ofNullable(wholeImage().placementGroups().get(new PlacementGroupId(pg)))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                                                "there is no pg" + pg)
                                        .withRemedy("mirach pg ls"));
    }

    /** Before a change of several steps, of which a later one would be refused. */
    public void requireLevel(int level, String what) {
        awaitReady();
        meta.requireLevel(level, what);
    }

    /** If there is one, the map has what it names, or had it. */
    public Optional<Receipt> receipt(String key) {
        awaitReady();
        Optional<Receipt> found = Optional.ofNullable(state().receipts().get(key));
        found.ifPresent(receipt -> settled(image -> image.version() >= receipt.mapVersion()));
        return found;
    }

    public ClusterLevel level() {
        return state().level();
    }

    /** For a request with one change: it is refused unless the volume still has that revision. */
    public void requireRevision(VolumeId volume, String revision) {
        precondition = change -> new AboutVolume(volume, change, Optional.of(revision));
    }

    public MetaReply change(MetaCommand command) {
        return join(order(command), CHANGE_TIMEOUT_MS).orThrow();
    }

    /** The same without waiting. */
    public CompletableFuture<MetaReply> order(MetaCommand request) {
        MetaCommand command;
        try {
            SnapshotLimit.require(request, state(), observations.disks()::snapshotBudget);
            DoubtChanges.requireNoWriter(request, state());
            command = Guarded.ifNeeded(precondition.apply(request), state());
        } catch (MirachException refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        if (dryRun.isPresent()) {
            awaitReady();
            meta.requireTaken(command);
            MetaCommand entry = meta.audited(caller, action, command, clock.millis());
            return CompletableFuture.completedFuture(dryRun.get().apply(state(), entry));
        }
        CompletableFuture<MetaReply> ordered = meta.order(caller, action, command, clock.millis());
        underWay.incrementAndGet();
        return ordered.thenApply(
                        reply -> {
                            // The instance without an action is shared, and outlives requests.
                            if (reply.code() == ErrorCode.OK && !action.isEmpty()) {
                                changed = true;
                            }
                            return reply;
                        })
                .whenComplete((reply, failure) -> underWay.decrementAndGet());
    }

    /** All or none. */
    public void changeAll(List<MetaCommand> commands) {
        if (commands.size() > 1) {
            change(new AllOf(commands));
        } else {
            commands.forEach(this::change);
        }
    }

    /**
     * What the caller is told of a failure. After a change that is never "nothing took effect, ask
     * again".
     */
    public MirachException outcomeOf(MirachException failure) {
        ErrorCode.Handling handling = failure.code().handling();
        boolean invitesRepetition =
                handling == ErrorCode.Handling.RETRY
                        || handling == ErrorCode.Handling.REROUTE
                        || failure.code() == ErrorCode.UNREACHABLE;
        return (underWay.get() > 0 || changed) && invitesRepetition
                ? new MirachException(
                                ErrorCode.UNKNOWN_OUTCOME,
                                "the request was begun, and may be incomplete: "
                                        + failure.getMessage(),
                                failure)
                        .withRemedy("see what it has changed, then repeat it")
                : failure;
    }

    /** The same, also if another node leads by now. */
    public MetaReply changeAnywhere(MetaCommand command) {
        if (isDryRun()) {
            return change(command);
        }
        return join(
                        meta.change(
                                meta.audited(caller, action, command, clock.millis()),
                                Duration.ofMillis(SETTLE_TIMEOUT_MS)),
                        CHANGE_TIMEOUT_MS)
                .orThrow();
    }

    /**
     * The first map of which it holds, or the newest one after a while. For an order's result: the
     * wait ends if the caller hangs up.
     */
    public ClusterImage settled(Predicate<ClusterImage> holds) {
        Exchange.endWithCaller();
        return settled(holds, SETTLE_TIMEOUT_MS);
    }

    public ClusterImage settled(Predicate<ClusterImage> holds, long timeoutMs) {
        if (dryRun.flatMap(DryRun::state).isPresent()) {
            return image();
        }
        CompletableFuture<ClusterImage> awaited = map.await(holds, timeoutMs);
        try {
            return filter.of(join(awaited, CHANGE_TIMEOUT_MS), state());
        } catch (MirachException e) {
            if (e.code() == ErrorCode.TIMEOUT) {
                return image();
            }
            throw e;
        } finally {
            awaited.cancel(false);
        }
    }

    /** Repeats a question to placement groups that looks at the map first, if that map was old. */
    public static <T> T byNewestMap(Supplier<T> question) {
        for (int tries = 1; ; tries++) {
            try {
                return question.get();
            } catch (MirachException e) {
                // A snapshot was taken since the map that was looked at.
                boolean mapWasOld =
                        e.code() == ErrorCode.STALE_LAYER || e.code() == ErrorCode.UNKNOWN_LAYER;
                if (e.code() == ErrorCode.WRONG_PG && tries < SWITCH_TRIES) {
                    join(
                            Scheduler.completeOnTimeout(
                                    new CompletableFuture<>(),
                                    true,
                                    SWITCH_PAUSE_MS,
                                    TimeUnit.MILLISECONDS),
                            CHANGE_TIMEOUT_MS);
                } else if (!mapWasOld || tries >= MAP_TRIES) {
                    throw e;
                }
            }
        }
    }

    public static <T> T join(CompletableFuture<T> future, long timeoutMs) {
        try {
            return Exchange.await(future, timeoutMs);
        } catch (TimeoutException e) {
            throw new MirachException(
                    ErrorCode.UNKNOWN_OUTCOME,
                    "no outcome within " + timeoutMs / 1000 + " s; it may yet take effect",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping", e);
        } catch (ExecutionException e) {
            Throwable cause = FutureFailure.cause(e);
            if (cause instanceof MirachException known) {
                throw known;
            }
            throw new IllegalStateException(cause);
        }
    }
}
