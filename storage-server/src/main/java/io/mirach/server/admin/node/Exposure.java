package io.mirach.server.admin.node;

import io.mirach.admin.DataDirView;
import io.mirach.admin.NodeView;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;
import java.util.stream.Stream;

/** Whether other machines can reach a node, which an open cluster allows only if asked to. */
public final class Exposure {
    private Exposure() {}

    /** One of its addresses beyond loopback. */
    public static Optional<String> of(NodeView node) {
        return first(
                node.httpAddress(),
                node.nativeAddress(),
                node.dataDirs().stream().map(DataDirView::raftAddress));
    }

    private static Optional<String> of(StorageNode node) {
        return first(
                node.httpAddress(),
                node.nativeAddress(),
                node.dataDirs().stream().map(DataDir::raftAddress));
    }

    private static Optional<String> first(String http, String blocks, Stream<String> raft) {
        return Stream.concat(Stream.of(http, blocks), raft)
                .filter(address -> !NodeAddress.parse(address).isLoopback())
                .findFirst();
    }

    /** A cluster on loopback was formed without anybody's consent to other machines. */
    static void requireNoneAdded(ClusterImage open, NodeView added) {
        Optional<String> exposed = of(added);
        if (exposed.isPresent()
                && open.nodes().values().stream().allMatch(node -> of(node).isEmpty())) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "node '%s' listens at %s, and would open this cluster, which has no authentication, to other machines"
                                    .formatted(added.name(), exposed.get()))
                    .withRemedy(
                            "give it loopback addresses, or secure the cluster first; see docs/upgrade.md");
        }
    }
}
