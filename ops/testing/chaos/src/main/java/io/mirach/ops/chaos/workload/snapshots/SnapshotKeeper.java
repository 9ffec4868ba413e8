package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.admin.SpaceView;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Block;
import io.mirach.model.SnapshotName;
import io.mirach.ops.chaos.cluster.BlockDevice.DeviceGoneException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Gateway;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.Administrator;
import io.mirach.ops.chaos.workload.DatedVolumes;
import io.mirach.ops.chaos.workload.NbdDisk;
import io.mirach.ops.chaos.workload.RestartingProgram;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * An administrator who takes snapshots of a volume that others write, reads them, deletes the
 * oldest, newest or one between, makes clones and writes them, frees and deletes those, and now and
 * then has the volume go back to a snapshot.
 */
final class SnapshotKeeper extends RestartingProgram {
    private static final String VOLUME = SnapshotsWorkload.VOLUME;
    private static final int MOST_SNAPSHOTS = 12;
    private static final int MOST_CLONES = 3;
    private static final Duration LIST_LIMIT = Duration.ofSeconds(30);
    private static final Duration SPACE_LIMIT = Duration.ofMinutes(2);
    private static final Duration LOOK_INTERVAL = Duration.ofMillis(500);

    private final Cluster cluster;
    private final Gateway gateway;
    private final EventLoops loops;
    private final SharedHead head;
    private final History history;
    private final Random random;
    private final Administrator administrator;
    private final List<KeptImage> snapshots = new ArrayList<>();
    private final List<WrittenClone> clones = new ArrayList<>();
    // Orders about these were not answered: they may be there once more.
    private final Set<String> unsure = new TreeSet<>();
    private int lastName;
    private int lastVolume;
    private volatile boolean ending;
    private final AtomicInteger imagesRead = new AtomicInteger();
    private volatile String end = "";

    SnapshotKeeper(
            Cluster cluster,
            Gateway gateway,
            EventLoops loops,
            SharedHead head,
            History history,
            Random random) {
        super("keeper");
        this.cluster = cluster;
        this.gateway = gateway;
        this.loops = loops;
        this.head = head;
        this.history = history;
        this.random = random;
        this.administrator = new Administrator(cluster);
    }

    @Override
    protected void live(Life life) throws InterruptedException {
        try {
            if (ending) {
                end();
                life.confirmed();
                while (life.goesOn()) {
                    cluster.clock().pause(LOOK_INTERVAL);
                }
                return;
            }
            checkList();
            for (KeptImage snapshot : snapshots) {
                read(snapshot);
            }
            for (WrittenClone clone : clones) {
                visit(clone);
            }
            take();
            life.confirmed();
            while (life.goesOn()) {
                work();
            }
        } catch (DeviceGoneException e) {
            cluster.clock().pause(SnapshotsWorkload.CONNECT_PAUSE);
        }
    }

    private void work() throws InterruptedException {
        int draw = random.nextInt(100);
        if (snapshots.size() >= MOST_SNAPSHOTS || draw < 20 && !snapshots.isEmpty()) {
            delete(oneOf(snapshots));
        } else if (draw < 60 || snapshots.isEmpty()) {
            take();
        } else if (draw < 75) {
            read(oneOf(snapshots));
        } else if (draw < 95) {
            workOnClones();
        } else {
            rollBack(oneOf(snapshots));
        }
    }

    /** The oldest and the newest as often as all others together. */
    private <T> T oneOf(List<T> all) {
        return switch (random.nextInt(4)) {
            case 0 -> all.get(0);
            case 1 -> all.get(all.size() - 1);
            default -> all.get(random.nextInt(all.size()));
        };
    }

    private static SnapshotName full(String name) {
        return new SnapshotName(VOLUME, name);
    }

    private void take() throws InterruptedException {
        String name = "s" + ++lastName;
        WrittenVolume written = head.written();
        long[] askedTick = new long[1];
        boolean again = administrator.take(full(name), () -> askedTick[0] = written.tick());
        keep(name, written, askedTick[0], again);
    }

    private void keep(String name, WrittenVolume written, long askedTick, boolean again)
            throws InterruptedException {
        if (again) {
            unsure.add(name);
        }
        KeptImage snapshot = new KeptImage(name, written, askedTick, written.tick());
        snapshots.add(snapshot);
        read(snapshot);
    }

    private void read(KeptImage snapshot) throws InterruptedException {
        try (NbdDisk disk = open(full(snapshot.name()).toString())) {
            snapshot.check(VolumeImage.read(disk, snapshot.name(), head.written().blocks()));
        }
        imagesRead.incrementAndGet();
    }

    private NbdDisk open(String export) throws InterruptedException {
        return new NbdDisk(gateway.uri(export), loops);
    }

    private void delete(KeptImage snapshot) throws InterruptedException {
        if (snapshot.clones() > 0) {
            administrator.requireNeeded(full(snapshot.name()));
            return;
        }
        if (administrator.delete(full(snapshot.name()))) {
            unsure.add(snapshot.name());
        }
        snapshots.remove(snapshot);
    }

    private void workOnClones() throws InterruptedException {
        if (clones.isEmpty() || clones.size() < MOST_CLONES && random.nextBoolean()) {
            makeClone(random.nextInt(3) == 0 ? Optional.empty() : Optional.of(oneOf(snapshots)));
            return;
        }
        WrittenClone clone = oneOf(clones);
        visit(clone);
        switch (random.nextInt(4)) {
            case 0 -> flatten(clone);
            case 1 -> delete(clone);
            default -> {
                // It goes on as it is.
            }
        }
    }

    /**
     * @param parent empty: of the volume as it is now
     */
    private void makeClone(Optional<KeptImage> parent) throws InterruptedException {
        String name = "clone" + ++lastName;
        WrittenVolume written = head.written();
        long[] askedTick = new long[1];
        administrator.cloneVolume(
                VOLUME, parent.map(KeptImage::name), name, () -> askedTick[0] = written.tick());
        KeptImage origin =
                parent.orElseGet(() -> new KeptImage(name, written, askedTick[0], written.tick()));
        WrittenClone clone = new WrittenClone(name, origin, parent, ++lastVolume, history, random);
        clones.add(clone);
        visit(clone);
    }

    private void visit(WrittenClone clone) throws InterruptedException {
        try (NbdDisk disk = open(clone.name())) {
            clone.visit(disk, head.written().blocks());
        }
        imagesRead.incrementAndGet();
    }

    private void flatten(WrittenClone clone) throws InterruptedException {
        administrator.flatten(clone.name());
        clone.isFree();
    }

    private void delete(WrittenClone clone) throws InterruptedException {
        administrator.deleteVolume(clone.name());
        clones.remove(clone);
        clone.isFree();
    }

    /** With the writers away, as their gateway gives the volume back then. */
    private void rollBack(KeptImage target) throws InterruptedException {
        if (target.image().isEmpty() || target.clones() > 0) {
            return;
        }
        Optional<String> keepAs =
                random.nextBoolean() ? Optional.of("s" + ++lastName) : Optional.empty();
        head.beginUseAlone();
        try {
            WrittenVolume before = head.written();
            long askedTick = before.tick();
            boolean again = administrator.rollBack(full(target.name()), keepAs);
            head.replace(new WrittenVolume(++lastVolume, target.image().get()));
            if (again) {
                // Else a late one could strike once more.
                delete(target);
            }
            if (keepAs.isPresent()) {
                keep(keepAs.get(), before, askedTick, again);
            }
        } finally {
            head.endUseAlone();
        }
    }

    /** What is deleted stays away, and nothing else goes. */
    private void checkList() throws InterruptedException {
        Set<String> kept = snapshots.stream().map(KeptImage::name).collect(Collectors.toSet());
        long deadlineNanos = cluster.clock().nanoTime() + LIST_LIMIT.toNanos();
        while (true) {
            Set<String> listed = new TreeSet<>();
            try {
                cluster.admin().snapshots(VOLUME).forEach(each -> listed.add(each.name()));
                if (listed.containsAll(kept)
                        && listed.stream()
                                .allMatch(name -> kept.contains(name) || unsure.contains(name))) {
                    return;
                }
            } catch (MirachException e) {
                // Asked again, like a node that is behind.
            }
            if (cluster.clock().nanoTime() - deadlineNanos > 0) {
                throw new PromiseBrokenException(
                        "the volume has the snapshots " + listed + ", not " + kept);
            }
            cluster.clock().pause(LOOK_INTERVAL);
        }
    }

    /**
     * Deletes all snapshots and clones, and waits until only what the volume holds takes space.
     * Nobody writes from then on.
     */
    void deleteAll() throws InterruptedException {
        ending = true;
        confirmAll(List.of(this));
    }

    private void end() throws InterruptedException {
        head.beginUseAlone();
        while (!clones.isEmpty()) {
            delete(clones.get(0));
        }
        while (!snapshots.isEmpty()) {
            delete(snapshots.get(0));
        }
        WrittenVolume written = head.written();
        KeptImage last = new KeptImage(VOLUME, written, written.tick(), written.tick());
        long startNanos = cluster.clock().nanoTime();
        readHead(last);
        SpaceView space = awaitSpace();
        end =
                "; space back after %.1f s"
                        .formatted((cluster.clock().nanoTime() - startNanos) / 1e9);
        // Once more: what was merged is what it reads now.
        readHead(last);
        long bytes = (long) last.image().orElseThrow().writtenBlocks() * Block.BYTES;
        if (space.volumes().stream()
                .anyMatch(
                        volume ->
                                volume.totalBytes()
                                        != (DatedVolumes.NAMES.contains(volume.name())
                                                ? 0
                                                : bytes))) {
            throw new PromiseBrokenException(
                    "the volume holds " + bytes + " bytes, and stored are " + space);
        }
    }

    private void readHead(KeptImage last) throws InterruptedException {
        try (NbdDisk disk = open(VOLUME)) {
            last.check(VolumeImage.read(disk, VOLUME, head.written().blocks()));
        }
    }

    /** Waits until nothing is stored that nobody reads. */
    private SpaceView awaitSpace() throws InterruptedException {
        long deadlineNanos = cluster.clock().nanoTime() + SPACE_LIMIT.toNanos();
        Optional<SpaceView> last = Optional.empty();
        while (cluster.clock().nanoTime() - deadlineNanos < 0) {
            try {
                SpaceView space = cluster.admin().space();
                last = Optional.of(space);
                if (space.complete()
                        && space.removingBytes() == 0
                        && space.volumes().stream()
                                .allMatch(volume -> volume.headBytes() == volume.totalBytes())) {
                    return space;
                }
            } catch (MirachException e) {
                // Asked again.
            }
            cluster.clock().pause(LOOK_INTERVAL);
        }
        throw new PromiseBrokenException(
                "without snapshots and clones there is more than the volume: " + last);
    }

    /** What was done, for people. */
    @Override
    public String toString() {
        return imagesRead + " images read; " + administrator + end;
    }
}
