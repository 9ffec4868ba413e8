package io.mirach.cli.volume;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.Routes;
import io.mirach.admin.SnapshotView;
import io.mirach.cli.Wording;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Comparator;
import java.util.List;

/** Chooses a snapshot of a volume by time. */
final class TimeTravel {
    private TimeTravel() {}

    /** What is asked first: which snapshots there are. */
    static List<AdminCall> requests(String volume) {
        return List.of(
                AdminCall.get(
                        Routes.path(Routes.VOLUME_SNAPSHOTS, VolumeCommands.checkedName(volume))));
    }

    /** The newest snapshot that is not from after that moment. */
    static SnapshotName choose(AdminClient client, String volume, long atMs) {
        // From here on the name means this volume.
        client.volume(VolumeCommands.checkedName(volume));
        return newestAt(volume, client.snapshots(volume), atMs);
    }

    static SnapshotName newestAt(String volume, List<SnapshotView> snapshots, long atMs) {
        return snapshots.stream()
                .filter(s -> s.state() == Snapshot.State.READY && s.createdAtMs() <= atMs)
                .max(
                        Comparator.comparing(SnapshotView::createdAtMs)
                                .thenComparing(SnapshotView::id))
                .map(s -> new SnapshotName(volume, s.name()))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_SNAPSHOT,
                                                "volume "
                                                        + volume
                                                        + " has no snapshot from before "
                                                        + Wording.moment(atMs))
                                        .withRemedy("mirach snapshot ls " + volume));
    }
}
