package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.ClusterNode;

/**
 * A leader stands still for longer than an election takes, and then goes on where it was, with all
 * that was sent to it meanwhile in its sockets.
 */
final class StopLeader implements Fault {
    @Override
    public String name() {
        return "stop-leader";
    }

    @Override
    public String description() {
        return "SIGSTOP of a leader, past an election; then SIGCONT";
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        ClusterNode leader = scene.cluster().someLeader(scene.random());
        leader.pause();
        try {
            scene.pause(3_000, 5_000);
        } finally {
            leader.resume();
        }
        return "stopped and continued " + leader.name();
    }
}
