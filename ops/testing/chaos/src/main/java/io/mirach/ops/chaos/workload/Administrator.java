package io.mirach.ops.chaos.workload;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Optional;

/**
 * Has snapshots and clones made and deleted, whatever befalls the cluster: a method returns once it
 * is done. Those that return something say whether an order of it was not answered: such a one may
 * come late, once more. Used by one thread, except {@link #toString}.
 */
public final class Administrator {
    private final AdminClient admin;
    private final AdminOrders orders;

    public Administrator(Cluster cluster) {
        this.admin = cluster.admin();
        this.orders = new AdminOrders(cluster.clock());
    }

    /**
     * @param asking runs before the snapshot is asked for; again if it was refused and cannot have
     *     been taken
     */
    public boolean take(SnapshotName name, Runnable asking) throws InterruptedException {
        return orders.carryOut(
                "snapshot",
                repeated -> {
                    if (!repeated) {
                        asking.run();
                    }
                    if (!repeated || !isThere(name)) {
                        requireReady(
                                admin.createSnapshot(
                                        name.volume(), new CreateSnapshotRequest(name.name())));
                    }
                });
    }

    private boolean isThere(SnapshotName name) {
        Optional<SnapshotView> found =
                admin.snapshots(name.volume()).stream()
                        .filter(each -> each.name().equals(name.name()))
                        .findFirst();
        found.ifPresent(Administrator::requireReady);
        return found.isPresent();
    }

    private static void requireReady(SnapshotView snapshot) {
        if (snapshot.state() != Snapshot.State.READY) {
            throw AdminOrders.unsure(snapshot.name() + " is " + snapshot.state());
        }
    }

    public boolean delete(SnapshotName name) throws InterruptedException {
        return orders.carryOut(
                "deletion",
                repeated ->
                        unlessGone(
                                repeated,
                                ErrorCode.NO_SUCH_SNAPSHOT,
                                () -> admin.deleteSnapshot(name)));
    }

    private static void unlessGone(boolean repeated, ErrorCode gone, Runnable deletion) {
        try {
            deletion.run();
        } catch (MirachException e) {
            if (!repeated || e.code() != gone) {
                throw e;
            }
        }
    }

    /** Tries to delete a snapshot that a clone reads from, which must be refused. */
    public void requireNeeded(SnapshotName name) throws InterruptedException {
        requireKept(name, ErrorCode.HAS_CLONES, "which a clone reads from");
    }

    /** The same for a locked one. */
    public void requireLocked(SnapshotName name) throws InterruptedException {
        requireKept(name, ErrorCode.SNAPSHOT_PROTECTED, "in spite of its lock");
    }

    private void requireKept(SnapshotName name, ErrorCode refusal, String why)
            throws InterruptedException {
        orders.carryOut(
                "refused deletion",
                repeated -> {
                    try {
                        admin.deleteSnapshot(name);
                    } catch (MirachException e) {
                        if (e.code() == refusal) {
                            return;
                        }
                        throw e;
                    }
                    throw new PromiseBrokenException(name + " was deleted, " + why);
                });
    }

    /**
     * @param snapshot empty: of the volume as it is now
     * @param asking see {@link #take}
     */
    public void cloneVolume(String parent, Optional<String> snapshot, String name, Runnable asking)
            throws InterruptedException {
        orders.carryOut(
                "clone",
                repeated -> {
                    if (!repeated) {
                        asking.run();
                    }
                    VolumeView clone =
                            repeated && hasVolume(name)
                                    ? admin.volume(name)
                                    : admin.cloneVolume(
                                            parent,
                                            CloneRequest.of(name, snapshot, Optional.empty()));
                    if (clone.state() != Volume.State.AVAILABLE) {
                        throw AdminOrders.unsure(name + " is " + clone.state());
                    }
                });
    }

    private boolean hasVolume(String name) {
        return admin.volumes().stream().anyMatch(each -> each.name().equals(name));
    }

    /** Returns when the clone reads from its parent no more. */
    public void flatten(String clone) throws InterruptedException {
        orders.carryOut(
                "flattening",
                repeated -> {
                    if (admin.flattenVolume(clone).parent().isPresent()) {
                        throw new MirachException(ErrorCode.VOLUME_NOT_READY, "it still copies");
                    }
                });
    }

    /** With its snapshots; once nobody uses it. */
    public void deleteVolume(String name) throws InterruptedException {
        orders.carryOut(
                "deletion of a volume",
                repeated ->
                        unlessGone(
                                repeated,
                                ErrorCode.NO_SUCH_VOLUME,
                                () -> admin.deleteVolume(name, true)));
    }

    /**
     * Once nobody uses the volume.
     *
     * @param keepAs see {@link RollbackRequest}
     */
    public boolean rollBack(SnapshotName target, Optional<String> keepAs)
            throws InterruptedException {
        return orders.carryOut(
                "rollback",
                repeated -> {
                    if (!repeated
                            || keepAs.isEmpty()
                            || !isThere(new SnapshotName(target.volume(), keepAs.get()))) {
                        admin.rollBack(target, new RollbackRequest(keepAs));
                    }
                });
    }

    /** What was done, for people. */
    @Override
    public String toString() {
        return orders.toString();
    }
}
