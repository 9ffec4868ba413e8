package io.mirach.server.node.config;

import io.mirach.admin.NodeView;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.NodeCommand;
import io.netty.util.internal.PlatformDependent;
import java.util.Collection;
import java.util.List;

/** How many replicas of placement groups a node's memory holds, and how many loops serve them. */
public final class NodeCapacity {
    // Every budget gives a replica one entry of 1 MiB, whatever the others hold.
    private static final long HEAP_BYTES_PER_REPLICA = 8 << 20;
    private static final long DIRECT_BYTES_PER_REPLICA = 4 << 20;
    private static final int LOOPS_PER_DIR = 4;
    private static final int MAX_LOOPS = 16;

    private NodeCapacity() {}

    /** Of this process. */
    public static int maxReplicas() {
        return maxReplicas(Runtime.getRuntime().maxMemory(), PlatformDependent.maxDirectMemory());
    }

    static int maxReplicas(long heapBytes, long directBytes) {
        return (int)
                Math.min(
                        heapBytes / HEAP_BYTES_PER_REPLICA, directBytes / DIRECT_BYTES_PER_REPLICA);
    }

    /** The other half of the cores is for Raft and the stores. Each loop pools buffers. */
    public static int eventLoops(int cores, int dataDirs) {
        int most = Math.min(MAX_LOOPS, LOOPS_PER_DIR * dataDirs);
        return Math.max(NodeConfig.DEFAULT_EVENT_LOOPS, Math.min(cores / 2, most));
    }

    /** Fails with INVALID_ARGUMENT if a node would get more replicas than it reports to hold. */
    public static void requireFit(List<NodeCommand.NewGroup> groups, Collection<NodeView> nodes) {
        for (NodeView node : nodes) {
            long planned =
                    groups.stream()
                            .flatMap(group -> group.replicas().stream())
                            .filter(replica -> replica.node().equals(node.name()))
                            .count();
            int most = node.maxReplicas().orElse(Integer.MAX_VALUE);
            if (planned > most) {
                throw new MirachException(
                                ErrorCode.INVALID_ARGUMENT,
                                "node '%s' would get %d replicas, and has memory for %d"
                                        .formatted(node.name(), planned, most))
                        .withRemedy(
                                "ask for fewer placement groups, or give that node more memory:"
                                        + " see docs/requirements.md");
            }
        }
    }
}
