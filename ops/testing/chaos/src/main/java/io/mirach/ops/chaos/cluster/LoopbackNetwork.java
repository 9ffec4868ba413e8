package io.mirach.ops.chaos.cluster;

import io.mirach.raft.LoopbackPorts;
import java.util.List;
import java.util.Optional;

/** All nodes on 127.0.0.1, each with ports of its own. Needs no rights; nothing can be cut. */
public final class LoopbackNetwork implements Network {
    private static final int PORTS_PER_NODE = 2 + Cluster.MAX_DIRS_PER_NODE;

    private final int basePort;
    private final String whyNotBetter;

    /**
     * @param whyNotBetter why there is no network that can be cut, for people
     */
    public LoopbackNetwork(int nodes, String whyNotBetter) {
        this.basePort = LoopbackPorts.findFree(nodes * PORTS_PER_NODE);
        this.whyNotBetter = whyNotBetter;
    }

    private String address(int node, int which) {
        return "127.0.0.1:" + (basePort + (node - 1) * PORTS_PER_NODE + which);
    }

    @Override
    public String nativeAddress(int node) {
        return address(node, 0);
    }

    @Override
    public String httpAddress(int node) {
        return address(node, 1);
    }

    @Override
    public String raftAddress(int node) {
        return address(node, 2);
    }

    @Override
    public String ownAddress() {
        return "127.0.0.1";
    }

    @Override
    public List<String> commandPrefix(int node) {
        return List.of();
    }

    @Override
    public Optional<String> cannotCut() {
        return Optional.of(whyNotBetter);
    }

    @Override
    public void cut(int from, int to, Plane plane) {
        throw new IllegalStateException(whyNotBetter);
    }

    @Override
    public Optional<String> cannotDegrade() {
        return cannotCut();
    }

    @Override
    public void losePackets(int node, int percent) {
        throw new IllegalStateException(whyNotBetter);
    }

    @Override
    public void slowDown(int node, int kilobitsPerSecond) {
        throw new IllegalStateException(whyNotBetter);
    }

    @Override
    public void cutFromClients(int node) {
        cut(node, node, Plane.NATIVE);
    }

    @Override
    public void heal() {}

    @Override
    public void close() {}
}
