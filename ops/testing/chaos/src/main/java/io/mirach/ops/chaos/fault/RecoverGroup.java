package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.LogSegment;
import java.util.Optional;

/**
 * One node of a placement group is down, and another's log of it is damaged: "Lost quorum" in
 * docs/recovery.md. The first node returns with its old replica after the recovery.
 */
final class RecoverGroup extends Recovery {
    @Override
    public String name() {
        return "pg-recover";
    }

    @Override
    public String description() {
        return "a placement group loses one node and another's log; 'pg recover'";
    }

    @Override
    public boolean suitsDisks(int count) {
        return count == 1;
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return cluster.isZoned() ? Optional.of("it needs --replicas 3") : Optional.empty();
    }

    @Override
    int group(Scene scene) throws InterruptedException {
        return scene.cluster().someGroup(scene.random()).id();
    }

    @Override
    void regainMetaQuorum(Cluster cluster, Loss loss) throws InterruptedException {
        // In the middle: damage to the last entry could pass for a torn write.
        LogSegment.list(loss.second(), loss.group().raftGroupId()).stream()
                .filter(segment -> segment.lastTerm() > 0)
                .forEach(segment -> StoppedNode.flip(segment.path(), segment.endBytes() / 2, 0));
        loss.second().start();
        cluster.awaitAnswer(loss.second());
    }

    @Override
    void bringBackNodes(Cluster cluster, Loss loss) {
        loss.first().start();
    }
}
