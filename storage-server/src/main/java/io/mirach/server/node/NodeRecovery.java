package io.mirach.server.node;

import io.mirach.admin.ClusterRecoveryView;
import io.mirach.admin.NodeInitRequest;
import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.Peer;
import io.mirach.server.admin.ClusterRecovery;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.node.dir.HostedDir;
import io.mirach.server.node.dir.HostedGroups;
import io.mirach.server.node.dir.MetaSuccession;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.recovery.GenerationWatch;
import io.mirach.server.recovery.Remains;
import io.mirach.server.recovery.Survivors;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's part in a recovery of the meta group: it tells what it has, carries out the order, and
 * notes a newer meta group in its data dirs. It must then start again. Thread-safe.
 */
final class NodeRecovery implements ClusterRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRecovery.class);
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

    private final NodeIdentity identity;
    private final ClusterLinks links;
    private final HostedGroups hosted;
    private final MetaGroup meta;
    private final GenerationWatch watch;
    private final ScheduledExecutorService thread;
    private final String self;
    private volatile boolean superseded;

    /**
     * @param thread may block on the disks
     */
    NodeRecovery(
            NodeIdentity identity,
            ClusterLinks links,
            HostedGroups hosted,
            MetaGroup meta,
            GenerationWatch watch,
            ScheduledExecutorService thread) {
        this.identity = identity;
        this.links = links;
        this.hosted = hosted;
        this.meta = meta;
        this.watch = watch;
        this.thread = thread;
        this.self = identity.membership().orElseThrow().node();
    }

    Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.META_FOLLOWED,
                answering(watch::followed, Runnable::run),
                Opcode.META_REMAINS,
                answering(this::remains, thread));
    }

    private static RequestHandler answering(Supplier<?> answer, Executor where) {
        return (caller, body) -> {
            body.release();
            return CompletableFuture.supplyAsync(
                    () -> JsonBody.encode(answer.get(), ByteBufAllocator.DEFAULT), where);
        };
    }

    /**
     * @param unanswered whether no meta leader answers
     */
    void start(BooleanSupplier unanswered) {
        // The data dir with its replica may open later.
        watch.start(
                hosted.metaLog().isPresent()
                        || links.map().topology().metaReplicas().holders().stream()
                                .anyMatch(replica -> replica.node().equals(self)));
        Pulse.start(
                thread,
                Duration.ZERO,
                GenerationWatch.INTERVAL,
                () -> tick(unanswered.getAsBoolean()));
    }

    /** Whether the data dirs name a newer meta group than this node has started with. */
    boolean isSuperseded() {
        return superseded;
    }

    private void tick(boolean unanswered) {
        try {
            noticeSuccessor();
            watch.tick(meta.leads(), unanswered);
            watch.newer()
                    .filter(any -> !superseded)
                    .ifPresent(
                            newer -> {
                                LOG.warn(
                                        "The metadata group was recovered, and goes on as Raft group {}",
                                        newer.metaGroupId());
                                identity.follow(newer.metaGroupId(), newer.members());
                                superseded = true;
                            });
        } catch (RuntimeException e) {
            // A task that throws is not run again.
            LOG.error("This node cannot follow the recovered metadata group", e);
        }
    }

    /** One that an order has made here, or the start after a crash. */
    private void noticeSuccessor() {
        for (HostedDir dir : hosted.dirs()) {
            for (UUID group : dir.host().groups()) {
                if (MetaGeneration.isMeta(group, links.metaGroupId())
                        && !group.equals(links.metaGroupId())) {
                    watch.heard(new GenerationWatch.Followed(group, List.of(member(dir.id()))));
                }
            }
        }
    }

    private NodeInitRequest.MetaMember member(UUID dataDir) {
        StorageNode node = identity.asStorageNode();
        return new NodeInitRequest.MetaMember(
                self,
                dataDir,
                node.dataDir(dataDir).orElseThrow().raftAddress(),
                node.nativeAddress());
    }

    private Remains remains() {
        UUID group = watch.followed().metaGroupId();
        List<Remains.Copy> copies =
                hosted.reports().stream()
                        .filter(report -> report.status().groupId().equals(group))
                        .map(report -> Remains.Copy.of(self, report))
                        .toList();
        return new Remains(
                group,
                copies,
                links.map().topology().topology(),
                links.security().keyring().trust());
    }

    /** Also asks nodes that only another's topology names. Blocks. */
    private Survivors survey() {
        Survivors found =
                new Survivors(self, new TreeMap<>(Map.of(self, remains())), new TreeMap<>());
        Set<String> asked = new HashSet<>();
        for (ClusterImage known = links.addresses().image(); ; known = found.topology()) {
            Map<String, CompletableFuture<Remains>> round = new HashMap<>();
            for (StorageNode node : known.nodes().values()) {
                if (!found.answers().containsKey(node.name())
                        && asked.add(node.name() + " " + node.nativeAddress())) {
                    round.put(
                            node.name(),
                            links.connections()
                                    .request(
                                            node.nativeAddress(),
                                            Opcode.META_REMAINS,
                                            Unpooled.EMPTY_BUFFER,
                                            ANSWER_TIMEOUT)
                                    .thenApply(body -> JsonBody.decode(body, Remains.class)));
                }
            }
            if (round.isEmpty()) {
                return found;
            }
            round.forEach(
                    (node, answer) -> {
                        try {
                            found.answers().put(node, Scheduler.join(answer));
                            found.silent().remove(node);
                        } catch (CompletionException e) {
                            found.silent().put(node, failure(e));
                        }
                    });
        }
    }

    private static MirachException failure(Exception e) {
        Throwable cause = FutureFailure.cause(e);
        return cause instanceof MirachException known
                ? known
                : new MirachException(
                        ErrorCode.INTERNAL, String.valueOf(cause.getMessage()), cause);
    }

    @Override
    public synchronized ClusterRecoveryView look() {
        return view(survey());
    }

    private ClusterRecoveryView view(Survivors survivors) {
        noticeSuccessor();
        boolean done =
                watch.newer().isPresent()
                        || (survivors.haveMajority()
                                && meta.state()
                                        .recovery()
                                        .filter(MetaRecovery::awaitsCheck)
                                        .isPresent());
        if (!done) {
            survivors.requireSurvivor();
        }
        return new ClusterRecoveryView(
                self,
                done,
                List.copyOf(survivors.answers().keySet()),
                survivors.described(),
                meta.awaitsMigration());
    }

    @Override
    public synchronized ClusterRecoveryView recover(Caller caller, String action) {
        Survivors survivors = survey();
        ClusterRecoveryView before = view(survivors);
        if (before.recovered()) {
            return before;
        }
        MetaRebuild order =
                survivors.rebuild(
                        caller, action, links.security().clock().millis(), identity.level());
        LOG.warn(
                "The metadata group is recovered with possible loss at the request of {}, as Raft group {}: {}",
                caller.described(),
                order.metaGroupId(),
                before.replicas());
        HostedDir dir = hosted.dir(order.survivor().dataDir());
        try {
            MetaSuccession.prepare(dir.path(), order);
            Scheduler.join(
                    dir.host()
                            .succeed(
                                    links.metaGroupId(),
                                    order.metaGroupId(),
                                    new Peer(dir.id(), member(dir.id()).raftAddress())));
        } catch (IOException | CompletionException e) {
            throw failure(e)
                    .withRemedy("start this node again; then: mirach cluster recover --dry-run");
        }
        noticeSuccessor();
        return new ClusterRecoveryView(
                self, true, before.nodesLeft(), before.replicas(), before.raisesLevel());
    }
}
