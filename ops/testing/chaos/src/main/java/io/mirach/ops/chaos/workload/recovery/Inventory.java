package io.mirach.ops.chaos.workload.recovery;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.HostClient;
import io.mirach.admin.HostOrderRequest;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.model.Attachment;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.SnapshotSchedule;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.workload.AdminOrders;
import io.mirach.ops.chaos.workload.Administrator;
import io.mirach.ops.chaos.workload.recovery.Contents.Content;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * Snapshots, a clone, a lock, a host mapping, backups and a standby, for one recovery. The public
 * methods are its steps, in order. Confined to one thread.
 */
public final class Inventory implements AutoCloseable {
    /** A grace period would retain what only the recovery must protect. */
    static final Optional<Long> NO_GRACE = Optional.of(0L);

    static final long YEAR_MS = Duration.ofDays(365).toMillis();

    // Its volume is deleted. The lock keeps it for the rest of the run.
    private static final SnapshotName LOCKED = new SnapshotName("deleted-claim", "locked");
    private static final String HOST = "nqn.2014-08.test.chaos:host";
    // A rule that keeps one period keeps three snapshots at most, even while expiry is paused.
    private static final int SNAPSHOTS_PAST_RETENTION = 4;

    private final Cluster cluster;
    private final AdminClient admin;
    private final AdminOrders orders;
    private final Administrator administrator;
    private final Contents contents;
    private final BackedUpVolume backups;
    private final String volume;
    private final String clone;
    private final SnapshotName first;
    private final SnapshotName last;
    private List<Listed> beforeLoss = List.of();
    private long divergedAtMs;

    /** What no recovery may change of a snapshot. */
    private record Listed(
            SnapshotName name,
            long id,
            long createdAtMs,
            Protection protection,
            List<String> clones,
            boolean scheduled,
            boolean volumeDeleted) {
        static Listed of(SnapshotView view) {
            return new Listed(
                    new SnapshotName(view.volume(), view.name()),
                    view.id(),
                    view.createdAtMs(),
                    view.protection(),
                    view.clones(),
                    view.scheduled(),
                    view.volumeDeleted());
        }
    }

    public Inventory(Cluster cluster, Random random) throws IOException, InterruptedException {
        this.cluster = cluster;
        this.admin = cluster.admin();
        this.orders = new AdminOrders(cluster.clock());
        this.administrator = new Administrator(cluster);
        this.volume = "db-" + Integer.toHexString(random.nextInt());
        this.clone = "clone-" + volume;
        this.first = new SnapshotName(volume, "first");
        this.last = new SnapshotName(clone, "last");
        this.contents = new Contents(cluster);
        this.backups = new BackedUpVolume(cluster, contents, volume);
    }

    public void create() throws InterruptedException {
        if (snapshots().stream().noneMatch(each -> each.name().equals(LOCKED))) {
            contents.create(LOCKED.volume());
            administrator.take(LOCKED, () -> {});
            orders.carryOut(
                    "lock",
                    again ->
                            admin.protectSnapshot(
                                    LOCKED,
                                    new ProtectSnapshotRequest(
                                            true, Optional.empty(), Optional.of(YEAR_MS))));
            orders.carryOut(
                    "deletion",
                    again ->
                            new PlatformClient(admin)
                                    .deleteKeepingSnapshots(LOCKED.volume(), true));
        }
        contents.create(volume);
        administrator.take(first, () -> {});
        administrator.cloneVolume(volume, Optional.of(first.name()), clone, () -> {});
        contents.write(clone, Content.CLONED);
        contents.write(volume, Content.BEFORE_LOSS);
        schedule(YEAR_MS);
        cluster.await("a scheduled snapshot", () -> !scheduled().isEmpty());
        backups.create();
        map();
    }

    /** The last change of the cluster map before the loss. */
    public void takeLastSnapshot() throws InterruptedException {
        administrator.take(last, () -> {});
        beforeLoss = snapshots();
    }

    /**
     * Once the recovered cluster serves: checks that writes are refused, and accepts all volumes.
     */
    public void accept() throws InterruptedException {
        contents.requireRefusesWrites(volume);
        contents.require(volume, Content.BEFORE_LOSS);
        for (VolumeView each : orders.ask("list of volumes", admin::volumes)) {
            if (!backups.isStandby(each.name())) {
                // The lost nodes return later, so that the survivor is tried alone too.
                AdminCall call = DoubtCalls.accept(each.name(), new AcceptRequest(true));
                orders.carryOut("request to accept a volume", again -> admin.calls().call(call));
            }
        }
    }

    /** Once its volumes are accepted. */
    public void checkSurvived() throws InterruptedException {
        // A host must not continue on blocks that may have gone back in time.
        if (!orders.ask("list of hosts", () -> admin.volume(clone).hosts()).isEmpty()) {
            throw new PromiseBrokenException(
                    "the recovery has left " + clone + " mapped to a host");
        }
        checkSnapshots(beforeLoss);
        contents.require(volume, Content.BEFORE_LOSS);
        contents.require(clone, Content.CLONED);
        map();
    }

    /**
     * Overwrites the volume, and makes all from before overdue. With a short retention from the
     * start, it would have expired rightly before the recovery.
     */
    public void diverge() throws InterruptedException {
        contents.write(volume, Content.AFTER_RECOVERY);
        schedule(SnapshotSchedule.MIN_EVERY_MS);
        divergedAtMs = System.currentTimeMillis();
        backups.shortenRetention();
    }

    /** Before the recovery is ended. */
    public void checkHeld() throws InterruptedException {
        long overdueAtMs =
                divergedAtMs + (SNAPSHOTS_PAST_RETENTION - 1) * SnapshotSchedule.MIN_EVERY_MS;
        cluster.await(
                "the snapshot schedule to continue",
                () -> scheduled().stream().anyMatch(each -> each.createdAtMs() >= overdueAtMs));
        backups.checkHeld();
        checkSnapshots(beforeLoss);
    }

    /** After it is ended. This also proves that only the recovery has held things. */
    public void checkReleased() throws InterruptedException {
        cluster.await(
                "the scheduled snapshots from before the recovery to expire",
                () -> Collections.disjoint(scheduled(), beforeLoss));
        backups.checkReleased();
        checkSnapshots(beforeLoss.stream().filter(each -> !each.scheduled()).toList());
        String copy = "claim-" + volume;
        administrator.cloneVolume(LOCKED.volume(), Optional.of(LOCKED.name()), copy, () -> {});
        contents.require(copy, Content.FIRST);
        administrator.deleteVolume(copy);
        administrator.requireLocked(LOCKED);
    }

    /** Leaves no schedule and no process for the next fault. */
    public void delete() throws InterruptedException {
        orders.carryOut("request to unmap", again -> new HostClient(admin).withdraw(clone, HOST));
        contents.require(clone, Content.CLONED);
        administrator.deleteVolume(clone);
        backups.delete();
        administrator.deleteVolume(volume);
    }

    private void checkSnapshots(List<Listed> expected) throws InterruptedException {
        List<Listed> found = snapshots();
        for (Listed each : expected) {
            if (!found.contains(each)) {
                throw new PromiseBrokenException(
                        "the recovery has lost or changed " + each + "; there are " + found);
            }
            if (each.scheduled() && each.name().volume().equals(volume)) {
                contents.require(each.name(), Content.BEFORE_LOSS);
            }
        }
        contents.require(first, Content.FIRST);
        contents.require(last, Content.CLONED);
    }

    /** Of all volumes, except those that backups and standbys take for themselves. */
    private List<Listed> snapshots() throws InterruptedException {
        List<SnapshotView> all = orders.ask("list of snapshots", admin::snapshots);
        return all.stream()
                .filter(each -> each.state() == Snapshot.State.READY)
                .filter(each -> !backups.owns(each))
                .map(Listed::of)
                .toList();
    }

    private List<Listed> scheduled() throws InterruptedException {
        return snapshots().stream()
                .filter(each -> each.scheduled() && each.name().volume().equals(volume))
                .toList();
    }

    private void schedule(long periodMs) throws InterruptedException {
        SnapshotSchedule schedule =
                new SnapshotSchedule(
                        List.of(new SnapshotSchedule.Rule(periodMs, periodMs)), Optional.empty());
        orders.carryOut(
                "schedule",
                again ->
                        admin.schedule(
                                volume, new ScheduleRequest(Optional.of(schedule), NO_GRACE)));
    }

    /** Returns once the gateway has attached the clone for the host. */
    private void map() throws InterruptedException {
        HostOrderRequest request =
                new HostOrderRequest(
                        HOST,
                        List.of(backups.gateway()),
                        Attachment.Mode.READ_WRITE,
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty());
        orders.carryOut(
                "host mapping",
                again -> new HostClient(admin).order(clone, request, Duration.ofSeconds(20)));
    }

    @Override
    public void close() {
        contents.close();
    }
}
