package io.mirach.server.admin;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.time.Clock;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin API's part about clones, on the meta leader. Blocks. Thread-safe. */
final class CloneAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(CloneAdmin.class);

    private final MetaLeader leader;
    private final VolumeAdmin volumeAdmin;
    private final SnapshotAdmin snapshots;
    private final Clock clock;

    CloneAdmin(MetaLeader leader, VolumeAdmin volumeAdmin, SnapshotAdmin snapshots, Clock clock) {
        this.leader = leader;
        this.volumeAdmin = volumeAdmin;
        this.snapshots = snapshots;
        this.clock = clock;
    }

    /** Returns the clone once it can be used; if that takes long, the answer says CREATING. */
    VolumeView create(String parentName, CloneRequest request) {
        ClusterImage image = leader.readyImage();
        Volume parent = ClusterService.requireVolume(image, parentName);
        if (image.volumeNamed(request.name()).isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + request.name() + "' already");
        }
        return request.snapshot()
                .map(name -> SnapshotAdmin.require(parent, new SnapshotName(parentName, name)))
                .map(
                        snapshot ->
                                create(parent, snapshot.id(), snapshot.sizeBytes(), false, request))
                .orElseGet(() -> createFromHead(parent, request));
    }

    /** A clone reads from a snapshot; one that nobody asked for leaves with the clone. */
    private VolumeView createFromHead(Volume parent, CloneRequest request) {
        SnapshotName name = new SnapshotName(parent.name(), "for-clone-" + clock.millis());
        SnapshotView taken =
                snapshots.create(parent.name(), new CreateSnapshotRequest(name.name()));
        if (taken.state() == Snapshot.State.SEALING) {
            throw new MirachException(
                            ErrorCode.SNAPSHOT_NOT_READY,
                            "a placement group of volume " + parent.name() + " does not answer")
                    .withRemedy("see 'mirach status', and repeat the command");
        }
        try {
            return create(parent, taken.id(), taken.sizeBytes(), true, request);
        } catch (MirachException e) {
            drop(parent, taken.id());
            throw e;
        }
    }

    /** Wherever the leader is by now: it may be the change of leaders that made the clone fail. */
    private void drop(Volume parent, long snapshot) {
        try {
            leader.changeAnywhere(
                    new SnapshotCommand.DeleteSnapshot(parent.id(), snapshot, clock.millis()));
        } catch (MirachException e) {
            // Gone with the clone, if that was made after all.
            LOG.info("snapshot {} of a clone that failed was not deleted", snapshot, e);
        }
    }

    private VolumeView create(
            Volume parent,
            long snapshot,
            long snapshotBytes,
            boolean dropSnapshot,
            CloneRequest request) {
        long clone =
                leader.change(
                                new VolumeCommand.CloneVolume(
                                        parent.id(),
                                        snapshot,
                                        dropSnapshot,
                                        request.name(),
                                        request.sizeBytes().orElse(snapshotBytes),
                                        clock.millis()))
                        .id();
        return volumeAdmin.created(new VolumeId(clone), request.name());
    }

    /** Returns at once: the copying goes on by itself. */
    VolumeView flatten(String name) {
        VolumeId id = ClusterService.requireVolume(leader.readyImage(), name).id();
        leader.change(new VolumeCommand.FlattenVolume(id));
        ClusterImage image = leader.readyImage();
        return leader.reports(image).volume(ClusterService.requireVolume(image, name), Map.of());
    }
}
