package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Gear;
import java.util.Set;

/**
 * A leader's disk fails one sync and forgets what it was to write, which Linux takes for written
 * from then on. The node must end by itself. It is started again, reads all from the cache, syncs
 * without an error, and then the power fails.
 */
final class ForgettingDevice implements Fault {
    private final String name;
    private final String what;
    private final String part;

    private ForgettingDevice(String name, String what, String part) {
        this.name = name;
        this.what = what;
        this.part = part;
    }

    static ForgettingDevice ofLog() {
        return new ForgettingDevice("forgetting-device", "Raft log", "raft");
    }

    static ForgettingDevice ofStore() {
        return new ForgettingDevice("forgetting-store", "store", "store");
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return "one fsync of a leader's " + what + " fails, it starts again; then its power fails";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.POWER_LOSS);
    }

    @Override
    public boolean suitsDisks(int count) {
        return count == 1;
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        ClusterNode leader = scene.cluster().someLeader(scene.random());
        int linesBefore = DiskError.logLines(leader);
        leader.allowEnd();
        leader.failNextSync(part);
        scene.cluster().await("a sync of " + leader.name() + " to fail", leader::hasFailedSync);
        DiskError.awaitGoodEnd(leader, linesBefore);
        scene.pause(0, 1_000);
        scene.start(leader);
        scene.pause(0, 2_000);
        leader.beginPowerCut(scene.random().nextLong(Long.MAX_VALUE));
        String loss = leader.endPowerCut();
        scene.start(leader);
        return "failed a sync of " + leader.name() + "'s " + what + ", then its power: " + loss;
    }
}
