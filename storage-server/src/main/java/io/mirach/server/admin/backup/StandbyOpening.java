package io.mirach.server.admin.backup;

import static java.util.Objects.requireNonNull;

import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/** Orders a standby's promotion or stop, and waits until its volumes open. For one request. */
final class StandbyOpening {
    private static final long OPEN_MS = 20_000;

    private final BackupDesk desk;
    private final Follower standby;
    private final ClusterImage before;
    private final Map<PlacementGroupId, UUID> raftGroups = new TreeMap<>();

    StandbyOpening(BackupDesk desk, Follower standby) {
        this.desk = desk;
        this.standby = standby;
        this.before = desk.leader().wholeImage();
        standby.volumes().stream()
                .flatMap(id -> before.volumes().find(id).stream())
                .flatMap(volume -> volume.slots().stream())
                .distinct()
                .map(id -> requireNonNull(before.placementGroups().get(id)))
                .forEach(group -> raftGroups.put(group.id(), group.raftGroupId()));
    }

    static void track(BackupDesk desk, Follower standby) {
        // A dry run would end here, before the change that it is about.
        if (!standby.tracked() && !desk.leader().isDryRun()) {
            desk.change(new BackupChange.TrackStandby(standby.id()));
        }
    }

    void order(BackupChange ending) {
        track(desk, standby);
        markIfOnOneDisk();
        desk.change(ending);
        desk.leader().settled(image -> !waits(), OPEN_MS);
        if (waits()) {
            throw new MirachException(
                            ErrorCode.TIMEOUT,
                            "the promotion is pending, and the volumes open once their placement groups answer")
                    .withRemedy(
                            "mirach status; after 'mirach pg recover', see 'mirach standby ls'");
        }
        if (present().isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the promotion is withdrawn, since a placement group was recovered")
                    .withRemedy("repeat the command, which checks the volumes again");
        }
    }

    /** A worker's check has ended their doubt, but has not added a replica. */
    private void markIfOnOneDisk() {
        List<VolumeId> alone =
                standby.volumes().stream()
                        .flatMap(id -> before.volumes().find(id).stream())
                        .filter(
                                volume ->
                                        desk.leader().loneReplicas().areSeenToHold(before, volume))
                        .map(Volume::id)
                        .toList();
        if (!alone.isEmpty()) {
            desk.mark(alone, Doubt.Cause.ONE_REPLICA);
        }
    }

    private Optional<Follower> present() {
        return Optional.ofNullable(desk.leader().state().backups().followers().get(standby.id()));
    }

    private boolean waits() {
        return present().filter(Follower::opening).isPresent();
    }

    /** For the answer that names the volumes' backups. */
    void requireUnrecovered() {
        // A promotion from before level 6 is untracked, so a recovery voids only its check.
        if (standby.opening() && !standby.checked()) {
            throw recovered("a placement group");
        }
        for (PlacementGroup group : desk.leader().wholeImage().placementGroups().values()) {
            if (!raftGroups
                    .getOrDefault(group.id(), group.raftGroupId())
                    .equals(group.raftGroupId())) {
                throw recovered(group.id().toString());
            }
        }
    }

    private static MirachException recovered(String group) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        "the volumes are open, but may differ from their backups, since "
                                + group
                                + " was recovered meanwhile")
                .withRemedy("do not use them; run 'mirach backup restore' instead");
    }
}
