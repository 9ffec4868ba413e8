package io.mirach.admin;

import io.mirach.model.VolumeName;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Speaks what the API has for the drivers of platforms. It blocks and fails as its {@link
 * AdminClient} does. Lists are filtered here too, since drivers delete what they find.
 */
public final class PlatformClient {
    private final AdminCalls calls;

    public PlatformClient(AdminClient client) {
        this.calls = client.calls();
    }

    /**
     * @param tag KEY or KEY=VALUE
     */
    public List<VolumeView> volumesTagged(String tag) {
        return calls
                .all(
                        Routes.VOLUMES + "?tag=" + URLEncoder.encode(tag, StandardCharsets.UTF_8),
                        VolumeView.class)
                .stream()
                .filter(volume -> volume.labels().has(tag))
                .toList();
    }

    /** Whatever its name is by now. */
    public Optional<VolumeView> volume(long id) {
        return calls.all(Routes.VOLUMES + "?id=" + id, VolumeView.class).stream()
                .filter(volume -> volume.id() == id)
                .findFirst();
    }

    /** Of all volumes, also of those that were deleted and have kept their snapshots. */
    public List<SnapshotView> snapshotsNamed(String name) {
        return calls
                .all(Routes.SNAPSHOTS + "?name=" + VolumeName.check(name), SnapshotView.class)
                .stream()
                .filter(snapshot -> snapshot.name().equals(name))
                .toList();
    }

    /**
     * Neither snapshots nor clones hinder it, and the snapshots stay.
     *
     * @param now without a way back
     */
    public void deleteKeepingSnapshots(String volume, boolean now) {
        calls.call(VolumeAdminCalls.deleteKeepingSnapshots(volume, now));
    }
}
