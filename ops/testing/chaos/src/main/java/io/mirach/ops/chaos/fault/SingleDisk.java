package io.mirach.ops.chaos.fault;

import io.mirach.admin.DiskView;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.DiskErrors;
import io.mirach.ops.chaos.cluster.Gear;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/**
 * Faults of one disk of a node that has several. Each must cost that disk's replicas, and no more.
 */
final class SingleDisk implements Fault {
    private interface Strike {
        String at(Scene scene, StruckDisk disk) throws InterruptedException;
    }

    private interface Harm {
        void begin() throws InterruptedException;
    }

    private final String name;
    private final String description;
    private final Strike strike;

    private SingleDisk(String name, String description, Strike strike) {
        this.name = name;
        this.description = description;
        this.strike = strike;
    }

    static SingleDisk failing() {
        return new SingleDisk(
                "disk-eio",
                "one disk gives EIO; later it is well, and its node restarts",
                (scene, disk) -> andRestart(disk, fail(scene, disk)));
    }

    static SingleDisk hanging() {
        return new SingleDisk(
                "disk-hang",
                "one disk hangs; later it goes on, and its node restarts",
                (scene, disk) -> andRestart(disk, hang(scene, disk)));
    }

    static SingleDisk pulled() {
        return new SingleDisk(
                "disk-pulled",
                "one disk is pulled, and replaced by an empty one",
                SingleDisk::pull);
    }

    static SingleDisk missing() {
        return new SingleDisk(
                "disk-missing",
                "a node starts without one disk, which is mounted later",
                SingleDisk::miss);
    }

    static SingleDisk damaged() {
        return new SingleDisk(
                "disk-manifest",
                "a node starts with a damaged manifest on one disk, which is replaced",
                SingleDisk::damage);
    }

    static SingleDisk drained() {
        return new SingleDisk(
                "disk-drain",
                "one disk is drained and replaced, while a node is killed",
                SingleDisk::drain);
    }

    static SingleDisk inTurn() {
        return new SingleDisk(
                "disks-in-turn",
                "of one running node a disk gives EIO, then one hangs, then one is pulled",
                SingleDisk::strikeInTurn);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public String description() {
        return description;
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.POWER_LOSS);
    }

    @Override
    public boolean suitsDisks(int count) {
        return count > 1;
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        return strike.at(scene, new StruckDisk(scene, scene.cluster().someLeader(scene.random())));
    }

    private static String strikeInTurn(Scene scene, StruckDisk first) throws InterruptedException {
        String failed = andReplace(first, fail(scene, first));
        StruckDisk second = new StruckDisk(scene, first.node());
        String hung = andReplace(second, hang(scene, second));
        return String.join("; ", failed, hung, pull(scene, new StruckDisk(scene, first.node())));
    }

    private static String fail(Scene scene, StruckDisk disk) throws InterruptedException {
        return disk + " gave EIO: " + outlive(scene, disk, disk.device()::fail);
    }

    private static String hang(Scene scene, StruckDisk disk) throws InterruptedException {
        return disk + " hung: " + outlive(scene, disk, disk.device()::hang);
    }

    private static String pull(Scene scene, StruckDisk disk) throws InterruptedException {
        String pauses = outlive(scene, disk, disk::pull);
        disk.remove();
        disk.replace();
        return disk + " was pulled: " + pauses;
    }

    /** The cluster must heal without an order. Returns the pauses, for people. */
    private static String outlive(Scene scene, StruckDisk disk, Harm harm)
            throws InterruptedException {
        try (Pulse pulse = new Pulse(scene.cluster())) {
            pulse.start(disk.node(), disk.groups());
            // fio begins a new round.
            scene.workload().confirmAll();
            scene.pause(500, 1_500);
            harm.begin();
            disk.awaitEmpty();
            disk.awaitAlone(DiskView.State.FAILED);
            return pulse.judge();
        }
    }

    private static String miss(Scene scene, StruckDisk disk) throws InterruptedException {
        disk.node().kill();
        disk.pull();
        disk.startNode();
        disk.awaitAlone(DiskView.State.MISSING);
        scene.workload().confirmAll();
        disk.device().putBack();
        disk.awaitState(DiskView.State.SERVING);
        return "started without " + disk;
    }

    private static String damage(Scene scene, StruckDisk disk) throws InterruptedException {
        disk.node().kill();
        Path store = disk.device().path().resolve("store");
        byte[] sector = new byte[DiskErrors.SECTOR_BYTES];
        scene.random().nextBytes(sector);
        try {
            StoppedNode.write(
                    store.resolve(Files.readString(store.resolve("CURRENT")).strip()), 0, sector);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        disk.startNode();
        disk.awaitAlone(DiskView.State.FAILED);
        disk.awaitEmpty();
        return andReplace(disk, "damaged the manifest of " + disk);
    }

    private static String drain(Scene scene, StruckDisk disk) throws InterruptedException {
        disk.drain();
        scene.pause(0, 3_000);
        ClusterNode killed = scene.someNode();
        killed.kill();
        killed.start();
        scene.cluster().awaitAnswer(killed);
        disk.awaitEmpty();
        return andReplace(disk, "drained " + disk + ", and killed " + killed.name() + " meanwhile");
    }

    /** The disk comes back with replicas that have been replaced. */
    private static String andRestart(StruckDisk disk, String done) throws InterruptedException {
        disk.device().heal();
        disk.node().stop();
        disk.startNode();
        disk.awaitState(DiskView.State.SERVING);
        return done;
    }

    private static String andReplace(StruckDisk disk, String done) throws InterruptedException {
        disk.remove();
        disk.pull();
        disk.replace();
        return done;
    }
}
