package io.mirach.server.cluster;

import io.mirach.admin.StatusView;
import io.mirach.admin.UpgradeView;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.Guarded;
import io.mirach.server.metadata.LevelCommand;
import io.mirach.server.metadata.MetaReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster's level, and keeps older programs out from then on. The raise that ends a
 * migration needs no request. For the meta leader. Thread-safe; never blocks.
 */
public final class Upgrade {
    private static final Logger LOG = LoggerFactory.getLogger(Upgrade.class);
    // Each import has a name of its own. Beyond so many, those that are gone are forgotten.
    private static final int MAX_CLIENTS = 10_000;
    private static final String FINISH_MIGRATION =
            "run 'mirach node migrate' on each node, and start it; for a node that is powered off: mirach cluster upgrade --without NODE";

    // Longer than a node takes to start again: an old release ends at each entry that it cannot
    // read.
    private static final long REFUSED_LATELY_MS = 30_000;

    private final ClusterMap map;
    private final MetaGroup meta;
    private final NodeObservations observations;
    private final AttachmentTerms terms;
    // By the names of gateways, and of other holders of attachments.
    private final Map<String, Integer> clientLevels = new ConcurrentHashMap<>();
    // By node: when its last heartbeat was refused, in the time that this leader has gathered.
    private final Map<String, Long> refusedAtMs = new ConcurrentHashMap<>();
    private final AtomicBoolean endsMigration = new AtomicBoolean();

    Upgrade(ClusterMap map, MetaGroup meta, NodeObservations observations, AttachmentTerms terms) {
        this.map = map;
        this.meta = meta;
        this.observations = observations;
        this.terms = terms;
    }

    /** This node has begun to lead: programs may have been replaced since it last heard them. */
    public void forgetPrograms() {
        clientLevels.clear();
        refusedAtMs.clear();
    }

    /** A client tells its level. Fails if that is too low to take part. */
    void admit(String client, OptionalInt told) {
        require(client, told.orElse(0), meta.state().level().required());
        admitRenewal(client, told);
    }

    /** The same, but a raise takes nothing from a client that this release can serve. */
    void admitRenewal(String client, OptionalInt told) {
        require(client, told.orElse(0), 0);
        if (meta.state().level().required() < ClusterLevel.NEWEST) {
            clientLevels.put(client, told.orElse(0));
        }
    }

    /**
     * Fails for the heartbeat of a node that was not migrated, which then serves nothing. Raft does
     * not keep it out, since replicas tell each other no level.
     */
    void admitNode(String node, int newest) {
        if (newest >= ClusterLevel.OLDEST_SERVING) {
            refusedAtMs.remove(node);
        } else if (map.image().nodes().containsKey(node)) {
            refusedAtMs.put(node, observations.gatheringMs());
        }
        require(node, newest, 0);
    }

    /** CONFLICT: after UNSUPPORTED_VERSION it would ask the other nodes until its time is over. */
    private static void require(String program, int level, int required) {
        int least = Math.max(required, ClusterLevel.OLDEST_SERVING);
        if (level < least) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "'%s' runs a release of level %d, and the cluster needs level %d"
                                    .formatted(program, level, least))
                    .withRemedy("install the release that the nodes run");
        }
    }

    private boolean wasRefused(StorageNode node) {
        Long atMs = refusedAtMs.get(node.name());
        return atMs != null && observations.gatheringMs() - atMs < REFUSED_LATELY_MS;
    }

    /** What the status says of a migration, and of nodes that have missed it. */
    public List<StatusView.Reason> reasons() {
        List<StatusView.Reason> reasons = new ArrayList<>();
        if (meta.awaitsMigration()) {
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.ERROR,
                            "MIGRATION_PENDING",
                            "no volume is served yet: the cluster is at level " + view().summary(),
                            FINISH_MIGRATION,
                            List.of()));
        }
        List<String> old =
                map.image().nodes().values().stream()
                        .filter(this::wasRefused)
                        .map(StorageNode::name)
                        .sorted()
                        .toList();
        if (!old.isEmpty()) {
            reasons.add(
                    new StatusView.Reason(
                            StatusView.Health.ERROR,
                            "NODE_NOT_MIGRATED",
                            "a release before 0.6.0 runs on "
                                    + String.join(", ", old)
                                    + ", and may block placement groups",
                            "stop it, install this release, and run 'mirach node migrate' there",
                            List.of()));
        }
        return reasons;
    }

    public UpgradeView view() {
        return view(map.image());
    }

    private UpgradeView view(ClusterImage image) {
        ClusterLevel level = meta.state().level();
        if (level.inForce() < ClusterLevel.OLDEST_SERVING) {
            return migration(image, Set.of());
        }
        List<String> obstacles = new ArrayList<>();
        if (level.beingRaised()) {
            image.nodes().values().stream()
                    .filter(node -> !hasNoted(node, level.required()))
                    .forEach(node -> obstacles.add("node " + node.name() + " has yet to confirm"));
        } else if (level.inForce() < ClusterLevel.NEWEST) {
            image.nodes().values().forEach(node -> obstacle(node).ifPresent(obstacles::add));
            liveClients(image).forEach(client -> obstacle(client).ifPresent(obstacles::add));
        }
        obstacles.sort(Comparator.naturalOrder());
        return new UpgradeView(
                level.inForce(), ClusterLevel.NEWEST, level.beingRaised(), obstacles);
    }

    /**
     * @param without nodes that need no mark while they are silent
     */
    private UpgradeView migration(ClusterImage image, Set<String> without) {
        List<String> obstacles = new ArrayList<>();
        for (StorageNode node : image.nodes().values()) {
            if (hasNoted(node, ClusterLevel.OLDEST_SERVING)) {
                continue;
            }
            if (wasRefused(node) || observations.isUp(node.name())) {
                obstacles.add("node " + node.name() + " is not migrated");
            } else if (!without.contains(node.name())) {
                obstacles.add("node " + node.name() + " is down");
            }
        }
        obstacles.sort(Comparator.naturalOrder());
        return new UpgradeView(
                meta.state().level().inForce(), ClusterLevel.OLDEST_SERVING, true, obstacles);
    }

    private Optional<String> obstacle(StorageNode node) {
        if (!observations.isUp(node.name()) || heartbeat(node).isEmpty()) {
            return Optional.of("node " + node.name() + " is down");
        }
        return levels(node).filter(levels -> levels.newest() >= ClusterLevel.NEWEST).isPresent()
                ? Optional.empty()
                : Optional.of("node " + node.name() + " runs an older release");
    }

    private Optional<String> obstacle(String client) {
        Integer level = clientLevels.get(client);
        if (level == null) {
            return Optional.of("gateway " + client + " has not been heard yet");
        }
        return level >= ClusterLevel.NEWEST
                ? Optional.empty()
                : Optional.of("gateway " + client + " runs an older release");
    }

    /** A new leader takes all for live until it has listened for a full term. */
    private Set<String> liveClients(ClusterImage image) {
        return Stream.concat(
                        image.gateways().keySet().stream().filter(observations::isGatewayUp),
                        image.attachments()
                                .filter(held -> held.held() && terms.leftMs(held.epoch()) > 0)
                                .map(Attachment::gateway))
                .collect(Collectors.toSet());
    }

    /**
     * Whether a raise has to wait for news: of a client that may be live and whose level is not
     * known, or of a node, which may have gone back to an older release since it was heard.
     *
     * @param waitedMs since the order
     */
    public boolean awaitsNews(long waitedMs) {
        ClusterImage image = map.image();
        return !meta.awaitsMigration()
                && meta.state().level().required() < ClusterLevel.NEWEST
                && (!clientLevels.keySet().containsAll(liveClients(image))
                        || image.nodes().keySet().stream()
                                .filter(observations::isUp)
                                .anyMatch(node -> observations.unheardMs(node) >= waitedMs));
    }

    private Optional<NodeHeartbeat> heartbeat(StorageNode node) {
        return observations.of(node.name()).filter(beat -> node.hasDataDirsOf(beat.node()));
    }

    private Optional<NodeHeartbeat.Levels> levels(StorageNode node) {
        return heartbeat(node).map(NodeHeartbeat::levels);
    }

    private boolean hasNoted(StorageNode node, int level) {
        return levels(node).filter(levels -> levels.noted() >= level).isPresent();
    }

    /**
     * Begins a raise, unless one is under way or none is needed. Fails with CONFLICT while there
     * are obstacles.
     *
     * @param without nodes that are powered off. With any, this only ends a migration
     */
    public CompletableFuture<?> begin(ClusterService.Orders orders, Set<String> without) {
        ClusterImage image = map.image();
        for (String node : without) {
            if (!image.nodes().containsKey(node)) {
                throw new MirachException(ErrorCode.NO_SUCH_NODE, "no node is named '" + node + "'")
                        .withRemedy("mirach node ls");
            }
        }
        if (meta.awaitsMigration()) {
            UpgradeView migration = migration(image, without);
            if (!migration.obstacles().isEmpty()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                "the cluster is at level " + migration.summary())
                        .withRemedy(FINISH_MIGRATION);
            }
            return endMigration(orders, ClusterLevel.OLDEST_SERVING, image.nodes().values());
        }
        if (!without.isEmpty()) {
            // A repetition must not go on to the next level.
            return CompletableFuture.completedFuture(null);
        }
        UpgradeView view = view(image);
        view.requireReady();
        if (view.upToDate() || view.raising()) {
            return CompletableFuture.completedFuture(null);
        }
        LOG.info("raising the cluster to level {}", ClusterLevel.NEWEST);
        return orders.apply(
                        new LevelCommand.Raising(
                                ClusterLevel.NEWEST, LevelCommand.dataDirs(image.nodes().values())))
                .thenApply(MetaReply::orThrow);
    }

    /**
     * Both entries list all data dirs, also those of a node that is left out. If that node starts
     * with its old release, it would apply what follows by older rules, and its replica would
     * diverge. So the first entry is wrapped in a command of level 6, at which it ends instead.
     */
    private static CompletableFuture<?> endMigration(
            ClusterService.Orders orders, int level, Collection<StorageNode> nodes) {
        Set<UUID> dirs = LevelCommand.dataDirs(nodes);
        return orders.apply(new Guarded(new LevelCommand.Raising(level, dirs)))
                .thenApply(MetaReply::orThrow)
                .thenCompose(begun -> orders.apply(new LevelCommand.Raised(level, dirs)))
                .thenApply(MetaReply::orThrow);
    }

    /**
     * After each heartbeat. Ends a migration or a raise that all nodes have noted; if that fails,
     * the next heartbeat does.
     */
    void tend() {
        ClusterLevel level = meta.state().level();
        Collection<StorageNode> nodes = map.image().nodes().values();
        if (level.inForce() < ClusterLevel.OLDEST_SERVING) {
            // Higher than the migration's if a new cluster's forming was interrupted.
            int noted =
                    nodes.stream()
                            .mapToInt(
                                    node -> levels(node).map(NodeHeartbeat.Levels::noted).orElse(0))
                            .min()
                            .orElse(0);
            if (meta.awaitsMigration()
                    && noted >= ClusterLevel.OLDEST_SERVING
                    && endsMigration.compareAndSet(false, true)) {
                endMigration(meta::propose, noted, nodes)
                        .whenComplete((done, failure) -> endsMigration.set(false))
                        .thenRun(() -> LOG.info("the cluster is at level {}", noted));
            }
        } else if (level.beingRaised()
                && nodes.stream().allMatch(node -> hasNoted(node, level.required()))) {
            meta.propose(new LevelCommand.Raised(level.required(), LevelCommand.dataDirs(nodes)))
                    .thenApply(MetaReply::orThrow)
                    .thenRun(() -> LOG.info("the cluster is at level {}", level.required()));
        }
        if (clientLevels.size() > MAX_CLIENTS) {
            clientLevels.keySet().retainAll(liveClients(map.image()));
        }
    }
}
