package io.mirach.server.cluster;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.NodeCommand;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the map what heartbeats say of a node's addresses and labels, on the meta leader. Never
 * blocks.
 */
@NullMarked
record NodeUpdates(MetaGroup meta, NodeObservations observations) {
    private static final Logger LOG = LoggerFactory.getLogger(NodeUpdates.class);

    void heard(ClusterImage image, StorageNode node) {
        changed(image, node, this::mayMove)
                .ifPresent(
                        change -> update(requireNonNull(image.nodes().get(node.name())), change));
    }

    /**
     * What the map is to learn of a node that it knows otherwise. Each attempt is an entry of the
     * log, and there is one heartbeat per second: so none for what the map would not take over.
     * That is what the cluster asks of the node, of which the node knows nothing, and other data
     * dirs, which come by an order only.
     *
     * @param mayMove whether the map may learn of other Raft addresses of a node that it knows
     */
    static Optional<MetaCommand> changed(
            ClusterImage image, StorageNode heard, Predicate<StorageNode> mayMove) {
        StorageNode known = image.nodes().get(heard.name());
        // While the cluster is being formed, there is no map to change.
        if (image.version() == 0 || known == null || known.equals(heard.with(known.duty()))) {
            return Optional.empty();
        }
        if (known.dataDirs().equals(heard.dataDirs())) {
            return Optional.of(new NodeCommand.UpdateNode(heard));
        }
        return known.hasDataDirsOf(heard) && mayMove.test(known)
                ? Optional.of(new NodeCommand.RelocateNode(heard))
                : Optional.empty();
    }

    /**
     * To a leader that has not begun, all nodes seem silent. To be confirmed, it may need the new
     * address.
     */
    private boolean mayMove(StorageNode known) {
        return meta.hasBegun() && observations.hasLeft(known);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The next heartbeat repeats it.
    private void update(StorageNode before, MetaCommand change) {
        meta.propose(change)
                .thenApply(MetaReply::orThrow)
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                LOG.info("a node has changed: {}", change);
                                if (change instanceof NodeCommand.RelocateNode) {
                                    observations.moved(before);
                                }
                            } else {
                                LOG.warn(
                                        "a node differs from what the cluster knows: {}: {}",
                                        change,
                                        failure.getMessage());
                            }
                        });
    }
}
