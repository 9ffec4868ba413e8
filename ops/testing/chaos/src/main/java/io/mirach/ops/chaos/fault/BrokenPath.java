package io.mirach.ops.chaos.fault;

import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Network;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.nvme.HostDisk;
import io.mirach.ops.chaos.workload.nvme.HostPath;
import io.mirach.ops.chaos.workload.nvme.NvmeWorkload;
import java.util.List;
import java.util.Optional;

/** The gateway that serves an NVMe/TCP host fails. */
record BrokenPath(String name, String description, boolean cuts, Strike how) implements Fault {
    private static final int MINUTE_MS = 60_000;
    private static final int KILLS = 10;

    interface Strike {
        String at(Scene scene, NvmeWorkload host) throws InterruptedException;
    }

    static Fault onlyOneKilled() {
        return new BrokenPath(
                "kill-only-path",
                "kill -9 of a host's only gateway, started again; ten times",
                false,
                (scene, host) -> killOnly(scene, host.disk()));
    }

    static Fault killed() {
        return new BrokenPath(
                "kill-path",
                "kill -9 of a host's two gateways in turn; the other takes over",
                false,
                inTurn((scene, host) -> kill(scene, host.disk())));
    }

    static Fault stopped() {
        return new BrokenPath(
                "stop-path",
                "SIGSTOP of each in turn for a minute, then SIGCONT",
                false,
                inTurn((scene, host) -> stop(scene, host.disk())));
    }

    static Fault cutOff() {
        return new BrokenPath(
                "cut-path",
                "no packet between each in turn and the nodes; the host reaches it",
                true,
                inTurn((scene, host) -> cut(scene, host.disk())));
    }

    static Fault hungWrite() {
        return new BrokenPath(
                "hung-write",
                "a write waits in a stopped gateway while the host writes newer data",
                false,
                (scene, host) -> host.idle().afterNewerData());
    }

    static Fault withdrawn() {
        return new BrokenPath(
                "withdraw-host",
                "a write waits in a stopped gateway while its order is replaced",
                false,
                (scene, host) -> host.idle().afterWithdrawal());
    }

    private static String killOnly(Scene scene, HostDisk disk) throws InterruptedException {
        HostPath path = disk.holder();
        disk.keepOnly(path);
        for (int i = 0; i < KILLS; i++) {
            path.gateway().kill();
            scene.pause(0, 1_000);
            path.gateway().start();
            disk.awaitServing(List.of(path));
            scene.pause(1_000, 3_000);
        }
        disk.addSecondTo(path);
        return "killed " + path + ", the only path, " + KILLS + " times";
    }

    /** The volume stays where the first blow has moved it, so the second hits the other gateway. */
    private static Strike inTurn(Strike blow) {
        return (scene, host) -> {
            String first = blow.at(scene, host);
            host.disk().awaitServing(host.disk().paths());
            return first + ", then " + blow.at(scene, host);
        };
    }

    private static String kill(Scene scene, HostDisk disk) throws InterruptedException {
        HostPath path = disk.holder();
        path.gateway().kill();
        awaitTakeover(scene, disk, path);
        // The start of a JVM would take the cores from what is measured.
        scene.pause(1_000, 2_000);
        path.gateway().start();
        return "killed " + path;
    }

    private static String stop(Scene scene, HostDisk disk) throws InterruptedException {
        HostPath path = disk.holder();
        path.gateway().pause();
        scene.pause(MINUTE_MS, MINUTE_MS);
        awaitTakeover(scene, disk, path);
        path.gateway().resume();
        return "stopped " + path + " for a minute";
    }

    private static String cut(Scene scene, HostDisk disk) throws InterruptedException {
        HostPath path = disk.holder();
        Network network = scene.cluster().network();
        for (ClusterNode node : scene.cluster().nodes()) {
            network.cut(path.machine(), node.number(), Network.Plane.NATIVE);
            network.cut(node.number(), path.machine(), Network.Plane.NATIVE);
        }
        awaitTakeover(scene, disk, path);
        scene.pause(3_000, 10_000);
        network.heal();
        return "cut " + path + " off from the cluster";
    }

    private static void awaitTakeover(Scene scene, HostDisk disk, HostPath from)
            throws InterruptedException {
        HostPath other = disk.otherThan(from);
        scene.cluster().await(other + " to take over", () -> disk.holds(other));
    }

    @Override
    public Class<? extends Workload> needs() {
        return NvmeWorkload.class;
    }

    @Override
    public Optional<String> unavailable(Cluster cluster) {
        return cuts ? cluster.network().cannotCut() : Optional.empty();
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        return how.at(scene, scene.needed(NvmeWorkload.class));
    }
}
