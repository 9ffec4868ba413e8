package io.mirach.server.admin.volume;

import io.mirach.admin.RestoreRequest;
import io.mirach.admin.TrashedView;
import io.mirach.admin.VolumeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.Trashed;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.metadata.VolumeCommand;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The admin API's part about the trash, on the meta leader. Blocks. Thread-safe. */
public final class TrashAdmin {
    private final MetaLeader leader;
    private final VolumeAdmin volumeAdmin;

    public TrashAdmin(MetaLeader leader, VolumeAdmin volumeAdmin) {
        this.leader = leader;
        this.volumeAdmin = volumeAdmin;
    }

    /** What was thrown away last comes last. */
    public List<TrashedView> all(Paging paging) {
        ClusterImage image = leader.readyImage();
        List<Volume> volumes =
                paging.of(
                                in(image).stream(),
                                volume ->
                                        new Paging.Cursor(
                                                String.format(
                                                        Locale.ROOT,
                                                        "%015d",
                                                        trashed(volume).atMs()),
                                                volume.id().value()))
                        .toList();
        Map<VolumeId, Long> stored = volumeAdmin.stored(image, volumes);
        return volumes.stream().map(volume -> view(volume, stored.get(volume.id()))).toList();
    }

    private static List<Volume> in(ClusterImage image) {
        return among(image.volumes().values().stream());
    }

    private static List<Volume> among(Stream<Volume> volumes) {
        return volumes.filter(volume -> volume.state() != Volume.State.DELETING)
                .filter(volume -> volume.lifecycle().trashed().isPresent())
                .sorted(
                        Comparator.comparing((Volume volume) -> trashed(volume).atMs())
                                .thenComparing(Volume::id))
                .toList();
    }

    private static Trashed trashed(Volume volume) {
        return volume.lifecycle().trashed().orElseThrow();
    }

    private static TrashedView view(Volume volume, @Nullable Long storedBytes) {
        return new TrashedView(
                volume.id().value(),
                volume.name(),
                volume.sizeBytes(),
                storedBytes == null ? OptionalLong.empty() : OptionalLong.of(storedBytes),
                (int) volume.snapshots().stream().filter(Snapshot::visible).count(),
                trashed(volume).atMs(),
                trashed(volume).untilMs());
    }

    public VolumeView restore(NamedVolume named, RestoreRequest request) {
        String name = named.name();
        Volume volume = find(named, request.id());
        if (trashed(volume).keepMs() == 0) {
            throw new MirachException(
                    ErrorCode.CONFLICT,
                    "volume "
                            + name
                            + " was deleted permanently; it only waits for its clones or snapshots to go");
        }
        VolumeId id = volume.id();
        leader.change(new VolumeCommand.RestoreVolume(id, request.as().orElse(name)));
        ClusterImage image = leader.readyImage();
        return leader.reports(image)
                .volume(
                        Optional.ofNullable(image.volumes().get(id))
                                .orElseThrow(() -> notInTrash(name)),
                        Map.of());
    }

    /** Returns once its blocks are gone, or are sure to go. */
    public void purge(NamedVolume named, Optional<Long> id) {
        Volume volume = find(named, id);
        leader.change(new VolumeCommand.PurgeVolume(volume.id(), trashed(volume).atMs()));
        leader.settled(image -> !image.volumes().containsKey(volume.id()));
    }

    /** Deletes all that is in it for good, but for what clones and kept snapshots need. */
    public void empty() {
        leader.inSteps(this::purgeAll);
    }

    private void purgeAll() {
        // Clones are newer than their parents, and go first.
        for (Volume volume :
                in(leader.readyImage()).stream()
                        .sorted(Comparator.comparing(Volume::id).reversed())
                        .toList()) {
            if (!volume.keepsSnapshots()
                    && leader.image()
                            .clonesOf(volume.id())
                            .allMatch(clone -> clone.state() == Volume.State.DELETING)) {
                leader.change(new VolumeCommand.PurgeVolume(volume.id(), trashed(volume).atMs()));
            }
        }
    }

    private Volume find(NamedVolume wanted, Optional<Long> id) {
        String name = wanted.name();
        List<Volume> named =
                among(leader.readyImage().volumes().named(name)).stream()
                        .filter(volume -> id.isEmpty() || id.get() == volume.id().value())
                        .toList();
        if (named.isEmpty()) {
            throw notInTrash(name);
        }
        if (named.size() > 1) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            named.size()
                                    + " volumes in the trash were named '"
                                    + name
                                    + "': "
                                    + named.stream()
                                            .map(volume -> Long.toString(volume.id().value()))
                                            .collect(Collectors.joining(", ")))
                    .withRemedy("add --id N; 'mirach trash ls' says when each was thrown away");
        }
        wanted.guard().require("volume " + name, named.get(0).id().value());
        return named.get(0);
    }

    private static MirachException notInTrash(String name) {
        return new MirachException(
                        ErrorCode.NO_SUCH_VOLUME, "no volume '" + name + "' is in the trash")
                .withRemedy("mirach trash ls");
    }
}
