package io.mirach.server.admin.volume;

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
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import java.time.Clock;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin API's part about clones, on the meta leader. Blocks. Thread-safe. */
public final class CloneAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(CloneAdmin.class);

    private final MetaLeader leader;
    private final Creations creations;
    private final VolumeAdmin volumeAdmin;
    private final SnapshotAdmin snapshots;
    private final Clock clock;

    public CloneAdmin(
            MetaLeader leader,
            Creations creations,
            VolumeAdmin volumeAdmin,
            SnapshotAdmin snapshots,
            Clock clock) {
        this.leader = leader;
        this.creations = creations;
        this.volumeAdmin = volumeAdmin;
        this.snapshots = snapshots;
        this.clock = clock;
    }

    /** Returns the clone once it can be used; if that takes long, the answer says CREATING. */
    public VolumeView create(
            NamedVolume parent, CloneRequest request, Optional<IdempotencyKey> key) {
        return volumeAdmin.created(
                new VolumeId(creations.once(key, log -> create(parent, request, log))),
                request.name());
    }

    private long create(
            NamedVolume named, CloneRequest request, Function<MetaCommand, MetaReply> log) {
        ClusterImage image = leader.readyImage();
        Volume parent = named.in(image);
        if (image.volumeNamed(request.name()).isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + request.name() + "' already");
        }
        return request.snapshot()
                .map(name -> SnapshotAdmin.require(parent, new SnapshotName(parent.name(), name)))
                .map(
                        snapshot ->
                                log.apply(
                                                cloning(
                                                        parent,
                                                        snapshot.id(),
                                                        snapshot.sizeBytes(),
                                                        false,
                                                        request))
                                        .id())
                .orElseGet(() -> createFromHead(parent, request, log));
    }

    /** A clone reads from a snapshot; one that nobody asked for leaves with the clone. */
    private long createFromHead(
            Volume parent, CloneRequest request, Function<MetaCommand, MetaReply> log) {
        SnapshotName name = new SnapshotName(parent.name(), "for-clone-" + clock.millis());
        SnapshotView taken =
                snapshots.create(
                        new NamedVolume(parent.name(), new IfMatch(Set.of(parent.id().value()))),
                        new CreateSnapshotRequest(name.name()),
                        Optional.empty());
        if (taken.state() == Snapshot.State.SEALING) {
            throw new MirachException(
                            ErrorCode.SNAPSHOT_NOT_READY,
                            "a placement group of volume " + parent.name() + " does not answer")
                    .withRemedy("see 'mirach status', and repeat the command");
        }
        try {
            return log.apply(cloning(parent, taken.id(), taken.sizeBytes(), true, request)).id();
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

    private MetaCommand cloning(
            Volume parent,
            long snapshot,
            long snapshotBytes,
            boolean dropSnapshot,
            CloneRequest request) {
        return new VolumeCommand.CloneVolume(
                parent.id(),
                snapshot,
                dropSnapshot,
                request.name(),
                request.sizeBytes().orElse(snapshotBytes),
                clock.millis());
    }

    /** Returns at once: the copying goes on by itself. */
    public VolumeView flatten(NamedVolume named) {
        VolumeId id = named.in(leader.readyImage()).id();
        leader.change(new VolumeCommand.FlattenVolume(id));
        return volumeAdmin.view(leader.readyImage(), id);
    }
}
