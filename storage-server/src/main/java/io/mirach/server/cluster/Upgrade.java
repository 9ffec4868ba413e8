package io.mirach.server.cluster;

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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the cluster's level, and keeps older programs out from then on. For the meta leader.
 * Thread-safe; never blocks.
 */
public final class Upgrade {
    private static final Logger LOG = LoggerFactory.getLogger(Upgrade.class);
    // Each import has a name of its own. Beyond so many, those that are gone are forgotten.
    private static final int MAX_CLIENTS = 10_000;

    private final ClusterMap map;
    private final MetaGroup meta;
    private final NodeObservations observations;
    private final AttachmentTerms terms;
    // By the names of gateways, and of other holders of attachments.
    private final Map<String, Integer> clientLevels = new ConcurrentHashMap<>();

    Upgrade(ClusterMap map, MetaGroup meta, NodeObservations observations, AttachmentTerms terms) {
        this.map = map;
        this.meta = meta;
        this.observations = observations;
        this.terms = terms;
    }

    /** This node has begun to lead: programs may have been replaced since it last heard them. */
    public void forgetClients() {
        clientLevels.clear();
    }

    /**
     * A client tells its level. Fails with CONFLICT if that is too low to take part. After
     * UNSUPPORTED_VERSION a client would ask the other nodes until its time is over.
     */
    void admit(String client, OptionalInt told) {
        int required = meta.state().level().required();
        if (told.orElse(0) < required) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "'"
                                    + client
                                    + "' runs a release of level "
                                    + told.orElse(0)
                                    + ", and the cluster needs level "
                                    + required)
                    .withRemedy("install the release that the nodes run");
        }
        heard(client, told);
    }

    /** The same without a refusal: what a client holds is not taken from it for its level. */
    void heard(String client, OptionalInt told) {
        if (meta.state().level().required() < ClusterLevel.NEWEST) {
            clientLevels.put(client, told.orElse(0));
        }
    }

    public UpgradeView view() {
        return view(map.image());
    }

    private UpgradeView view(ClusterImage image) {
        ClusterLevel level = meta.state().level();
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
        return meta.state().level().required() < ClusterLevel.NEWEST
                && (!clientLevels.keySet().containsAll(liveClients(image))
                        || image.nodes().keySet().stream()
                                .filter(observations::isUp)
                                .anyMatch(node -> observations.unheardMs(node) >= waitedMs));
    }

    private Optional<NodeHeartbeat> heartbeat(StorageNode node) {
        return observations.of(node.name()).filter(beat -> node.hasDataDirsOf(beat.node()));
    }

    private Optional<NodeHeartbeat.Levels> levels(StorageNode node) {
        return heartbeat(node).flatMap(NodeHeartbeat::levels);
    }

    private boolean hasNoted(StorageNode node, int level) {
        return levels(node).filter(levels -> levels.noted() >= level).isPresent();
    }

    /**
     * Begins a raise, unless one is under way or none is needed. Fails with CONFLICT while there
     * are obstacles.
     */
    public CompletableFuture<?> begin(ClusterService.Orders orders) {
        ClusterImage image = map.image();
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
     * After each heartbeat. Ends a raise that all nodes have noted; if that fails, the next
     * heartbeat does.
     */
    void tend() {
        ClusterLevel level = meta.state().level();
        Collection<StorageNode> nodes = map.image().nodes().values();
        if (level.beingRaised()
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
