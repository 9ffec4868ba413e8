package io.mirach.ops.chaos.workload;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.RestoreRequest;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.TrashedView;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * What a wrong clock could end early: a volume in the trash, a locked snapshot and scheduled ones.
 * The volumes hold no blocks, and stay for the whole run. Confined to one thread.
 */
public final class DatedVolumes {
    private static final String KEPT = "dated-kept";
    private static final String TRASHED = "dated-trashed";
    public static final Set<String> NAMES = Set.of(KEPT, TRASHED);

    private static final SnapshotName LOCKED = new SnapshotName(KEPT, "locked");
    private static final Duration LOCK = Duration.ofDays(30);
    private static final Duration TRASH_KEEP = Duration.ofDays(7);
    private static final SnapshotSchedule SCHEDULE =
            new SnapshotSchedule(
                    List.of(new SnapshotSchedule.Rule(5_000, 600_000)), Optional.empty());

    private final Cluster cluster;
    private final AdminClient admin;
    private final AdminOrders orders;
    private final Set<Long> scheduled = new HashSet<>();

    public DatedVolumes(Cluster cluster) {
        this.cluster = cluster;
        this.admin = cluster.admin();
        this.orders = new AdminOrders(cluster.clock());
    }

    /** Makes the volumes if they are not there, and starts the schedule. */
    public void begin() throws InterruptedException {
        if (!ask(() -> exists(KEPT))) {
            for (String name : List.of(KEPT, TRASHED)) {
                orders.carryOut(
                        "creation",
                        again -> {
                            if (!exists(name)) {
                                admin.createVolume(
                                        new CreateVolumeRequest(
                                                name,
                                                Volume.MIN_SIZE_BYTES,
                                                Volume.DEFAULT_EXTENT_BYTES));
                            }
                        });
            }
            new Administrator(cluster).take(LOCKED, () -> {});
            setDeadlines();
        }
        ask(
                () ->
                        admin.schedule(
                                KEPT,
                                new ScheduleRequest(Optional.of(SCHEDULE), Optional.empty())));
        check();
    }

    /** Locks the snapshot and trashes the volume anew. Both must end at the true time. */
    public void setDeadlines() throws InterruptedException {
        requireIn(
                LOCK,
                "a lock ends",
                ask(() ->
                                admin.protectSnapshot(
                                        LOCKED,
                                        new ProtectSnapshotRequest(
                                                true,
                                                Optional.empty(),
                                                Optional.of(LOCK.toMillis()))))
                        .protection()
                        .lockedUntilMs());
        orders.carryOut(
                "move to the trash",
                again -> {
                    if (!exists(TRASHED)) {
                        admin.restoreVolume(
                                TRASHED, new RestoreRequest(Optional.empty(), Optional.empty()));
                    }
                    admin.trashVolume(TRASHED, false);
                });
        // In doubt the trash keeps it longer.
        requireIn(
                TRASH_KEEP,
                "the trash gives up a volume",
                Math.min(trashed().untilMs(), System.currentTimeMillis() + TRASH_KEEP.toMillis()));
    }

    /** Waits for the schedule's next snapshot; by then nothing may have ended. */
    public void check() throws InterruptedException {
        long before = ask(this::snapshots).stream().mapToLong(SnapshotView::id).max().orElse(0);
        cluster.await(
                "the schedule to take a snapshot",
                () -> snapshots().stream().anyMatch(each -> each.id() > before));
        List<SnapshotView> all = ask(this::snapshots);
        SnapshotView newest = all.get(all.size() - 1);
        scheduled.add(newest.id());
        if (!all.stream().map(SnapshotView::id).toList().containsAll(scheduled)) {
            throw new PromiseBrokenException(
                    "of the scheduled snapshots " + scheduled + " some expired early");
        }
        requireIn(Duration.ZERO, "a snapshot is dated", newest.createdAtMs());
        trashed();
        new Administrator(cluster).requireLocked(LOCKED);
    }

    /** Stops the schedule. */
    public void end() throws InterruptedException {
        ask(() -> admin.schedule(KEPT, new ScheduleRequest(Optional.empty(), Optional.empty())));
    }

    private boolean exists(String volume) {
        return admin.volumes().stream().anyMatch(each -> each.name().equals(volume));
    }

    private List<SnapshotView> snapshots() {
        return admin.snapshots(KEPT).stream()
                .filter(each -> each.state() == Snapshot.State.READY)
                .toList();
    }

    private TrashedView trashed() throws InterruptedException {
        return ask(admin::trash).stream()
                .filter(each -> each.name().equals(TRASHED))
                .findFirst()
                .orElseThrow(
                        () -> new PromiseBrokenException(TRASHED + " has left the trash early"));
    }

    private static void requireIn(Duration fromNow, String what, long atMs) {
        Instant expected = Instant.now().plus(fromNow);
        if (Math.abs(atMs - expected.toEpochMilli()) > Cluster.LIMIT.toMillis()) {
            throw new PromiseBrokenException(
                    what + " at " + Instant.ofEpochMilli(atMs) + " instead of " + expected);
        }
    }

    private <T> T ask(Supplier<T> request) throws InterruptedException {
        return orders.ask("request about dates", request);
    }
}
