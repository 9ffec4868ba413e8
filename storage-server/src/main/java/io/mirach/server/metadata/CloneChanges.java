package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.Origin;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.ErrorCode;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Changes of clones. Pure. A clone's first layer rests on a snapshot of its parent, so it has the
 * parent's slots and extents, and the snapshot stays as long as the clone reads from it.
 */
final class CloneChanges {
    private CloneChanges() {}

    static MetaTransition create(
            MetaState state, ClusterImage image, VolumeCommand.CloneVolume command) {
        return refusal(state, image, command)
                .orElseGet(() -> onSnapshot(state, image, command, Optional.empty()));
    }

    /** Why that snapshot cannot be cloned. */
    static Optional<MetaTransition> refusal(
            MetaState state, ClusterImage image, VolumeCommand.CloneVolume command) {
        Volume parent = image.volumes().get(command.parent());
        return (parent != null && parent.keepsSnapshots()
                        ? SnapshotChanges.notOpen(state, parent)
                        : SnapshotChanges.notAvailable(state, parent, command.parent()))
                .or(() -> RetentionChanges.notReady(state, parent, command.snapshot()));
    }

    static MetaTransition createOfHead(
            MetaState state, ClusterImage image, VolumeCommand.CloneHead command) {
        Volume parent = image.volumes().get(command.parent());
        Optional<MetaTransition> refusal =
                SnapshotChanges.notAvailable(state, parent, command.parent());
        if (refusal.isPresent()) {
            return refusal.get();
        }
        MetaTransition taken =
                Cuts.sharedByClones(image, parent)
                        .filter(
                                shared ->
                                        command.recent().stream()
                                                .anyMatch(r -> r.includes(shared, parent.head())))
                        .map(
                                shared ->
                                        MetaTransition.to(
                                                state, image, state.counters(), shared.id()))
                        .orElseGet(
                                () ->
                                        SnapshotChanges.createHidden(
                                                state, image, parent, command.createdAtMs()));
        if (taken.reply().code() != ErrorCode.OK) {
            return taken;
        }
        MetaTransition cloned =
                onSnapshot(
                        taken.next(),
                        taken.next().image().orElseThrow(),
                        new VolumeCommand.CloneVolume(
                                parent.id(),
                                taken.reply().id(),
                                false,
                                command.name(),
                                command.sizeBytes().orElse(parent.sizeBytes()),
                                command.createdAtMs(),
                                command.settings()),
                        Optional.empty());
        return cloned.reply().code() == ErrorCode.OK
                ? cloned
                : MetaTransition.refuse(state, cloned.reply().code(), cloned.reply().detail());
    }

    static MetaTransition onSnapshot(
            MetaState state,
            ClusterImage image,
            VolumeCommand.CloneVolume command,
            Optional<Long> inPlaceOf) {
        Volume parent = image.volumes().get(command.parent());
        Snapshot snapshot = parent.snapshot(command.snapshot()).orElseThrow();
        if (image.volumes().holderOf(command.name()).isPresent()) {
            return VolumeChanges.exists(state, command.name());
        }
        if (command.sizeBytes() < snapshot.sizeBytes()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.INVALID_ARGUMENT,
                    "a clone cannot be smaller than its parent was, "
                            + snapshot.sizeBytes()
                            + " bytes");
        }
        Optional<CloneSettings> settings = command.settings();
        VolumeLabels labels = labels(parent, settings.flatMap(CloneSettings::labels));
        if (!labels.project().equals(parent.project()) && !image.hasProject(labels.project())) {
            return ProjectChanges.noSuchProject(state, labels.project());
        }
        boolean flattens =
                settings.flatMap(CloneSettings::maxAncestors)
                        .filter(most -> isDeeper(image, parent, most))
                        .isPresent();
        MetaState.Counters counters = state.counters();
        Volume clone;
        try {
            clone =
                    new Volume(
                            new VolumeId(counters.nextVolume()),
                            command.name(),
                            command.sizeBytes(),
                            parent.extentBytes(),
                            parent.slots(),
                            new LayerId(counters.nextLayer()),
                            Volume.State.CREATING,
                            command.createdAtMs(),
                            parent.options(),
                            List.of(),
                            Optional.empty(),
                            // A clone is no way around its parent's.
                            settings.flatMap(CloneSettings::limits)
                                    .map(limits -> limits.applyTo(parent.limits()))
                                    .orElse(parent.limits()),
                            Optional.empty(),
                            Optional.of(
                                    new Origin(parent.id(), snapshot.id(), flattens, inPlaceOf)),
                            // Nor around its quota.
                            Lifecycle.NEW.with(labels));
        } catch (IllegalArgumentException e) {
            return MetaTransition.refuse(state, ErrorCode.INVALID_ARGUMENT, e.getMessage());
        }
        // It inherits its parent's mark, but no repair.
        clone = Doubt.writtenBy(clone, Optional.empty());
        ClusterImage cloned =
                command.dropSnapshot()
                        ? ImageEdit.put(
                                image,
                                List.of(
                                        parent.withSnapshot(snapshot.in(Snapshot.State.DROPPED)),
                                        clone))
                        : ImageEdit.put(image, clone);
        return MetaTransition.to(state, cloned, counters.afterVolume(), clone.id().value());
    }

    private static VolumeLabels labels(Volume parent, Optional<VolumeLabels> asked) {
        return asked.map(
                        labels ->
                                labels.project().equals(VolumeLabels.DEFAULT_PROJECT)
                                        ? new VolumeLabels(parent.project(), labels.tags())
                                        : labels)
                .orElse(parent.lifecycle().labels());
    }

    /** Whether a clone of it has more ancestors than that, once those being flattened are done. */
    private static boolean isDeeper(ClusterImage image, Volume parent, int most) {
        Optional<Volume> ancestor = Optional.of(parent);
        for (int count = 0; count < most && ancestor.isPresent(); count++) {
            ancestor =
                    ancestor.get()
                            .origin()
                            .filter(origin -> !origin.flattens())
                            .flatMap(origin -> image.volumes().find(origin.volume()));
        }
        return ancestor.isPresent();
    }

    /** HAS_CLONES if there are clones of a volume, or of one of its snapshots. */
    static Optional<MetaTransition> cloned(
            MetaState state, ClusterImage image, Volume volume, Optional<Snapshot> snapshot) {
        List<Volume> clones =
                image.clonesOf(volume.id())
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .filter(
                                clone ->
                                        snapshot.isEmpty()
                                                || clone.origin().orElseThrow().source()
                                                        == snapshot.get().id())
                        .sorted(Comparator.comparing(Volume::name))
                        .toList();
        if (clones.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                MetaTransition.refuse(
                        state,
                        ErrorCode.HAS_CLONES,
                        (snapshot.isPresent()
                                        ? "snapshot " + volume.name() + "@" + snapshot.get().name()
                                        : "volume " + volume.name())
                                + " is what these clones read from: "
                                + named(clones),
                        clones.get(0).exists()
                                ? "delete them permanently, or make them independent: mirach volume"
                                        + " flatten "
                                        + clones.get(0).name()
                                : "delete them permanently first: mirach trash purge "
                                        + clones.get(0).name()));
    }

    private static String named(List<Volume> clones) {
        int shown = Math.min(clones.size(), 5);
        return clones.subList(0, shown).stream()
                        .map(clone -> clone.name() + (clone.exists() ? "" : " (in the trash)"))
                        .collect(Collectors.joining(", "))
                + (shown < clones.size() ? " and " + (clones.size() - shown) + " more" : "");
    }

    static MetaTransition flatten(MetaState state, ClusterImage image, VolumeId id) {
        Volume volume = image.volumes().get(id);
        Optional<MetaTransition> refusal = SnapshotChanges.notAvailable(state, volume, id);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return volume.origin().isEmpty() || volume.origin().get().flattens()
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(
                        state,
                        ImageEdit.put(
                                image, volume.withOrigin(volume.origin().map(Origin::flattening))));
    }

    static MetaTransition flattened(
            MetaState state, ClusterImage image, VolumeCommand.VolumeFlattened command) {
        Volume volume = image.volumes().get(command.volume());
        return volume == null
                        || volume.origin().filter(o -> o.snapshot() == command.snapshot()).isEmpty()
                ? MetaTransition.unchanged(state)
                : MetaTransition.to(
                        state, ImageEdit.put(image, volume.withOrigin(Optional.empty())));
    }
}
