package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.server.metadata.VolumeCommand.CloneHead;
import io.mirach.server.metadata.VolumeCommand.CloneVolume;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Makes a clone that rests on a twin of its source: a snapshot with the same content, on which
 * other clones rest already. The source then needs no layer of its own. If the comparison is
 * outdated, this makes an ordinary clone. Reply: the volume's id.
 *
 * @param change a {@link CloneVolume} or a {@link CloneHead}
 * @param compared the layer, a snapshot's or the head, in which no block differed from the twin
 * @param raftGroups those that compared the two
 */
public record CloneOnTwin(MetaCommand change, long twin, long compared, List<UUID> raftGroups)
        implements MetaCommand {
    /**
     * The sealed snapshots of that size on which clones rest, the oldest first. Placement groups
     * may have forgotten a deleted snapshot that has no clone.
     */
    public static List<Snapshot> candidates(ClusterImage image, Volume parent, long sizeBytes) {
        Set<Long> cloned =
                image.clonesOf(parent.id())
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .map(clone -> clone.origin().orElseThrow().snapshot())
                        .collect(Collectors.toSet());
        return parent.snapshots().stream()
                .filter(each -> cloned.contains(each.id()))
                .filter(each -> each.sizeBytes() == sizeBytes)
                .filter(each -> parent.sealing().filter(s -> s.snapshot() == each.id()).isEmpty())
                .toList();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        boolean recovered = new UnlessRecovered(raftGroups, change).refusal(image).isPresent();
        Optional<MetaTransition> shared = recovered ? Optional.empty() : share(state, image);
        return shared.map(made -> ProjectChanges.withinQuota(state, made))
                .orElseGet(() -> change.apply(state, image));
    }

    private Optional<MetaTransition> share(MetaState state, ClusterImage image) {
        if (change instanceof CloneVolume clone
                && CloneChanges.refusal(state, image, clone).isEmpty()) {
            Volume parent = image.volumes().get(clone.parent());
            long sizeBytes = parent.snapshot(clone.snapshot()).orElseThrow().sizeBytes();
            if (clone.snapshot() == compared && isCandidate(image, parent, sizeBytes)) {
                CloneVolume onTwin =
                        new CloneVolume(
                                parent.id(),
                                twin,
                                false,
                                clone.name(),
                                clone.sizeBytes(),
                                clone.createdAtMs(),
                                clone.settings());
                return Optional.of(
                        CloneChanges.onSnapshot(state, image, onTwin, Optional.of(compared)));
            }
        } else if (change instanceof CloneHead clone) {
            Volume parent = image.volumes().get(clone.parent());
            if (SnapshotChanges.notAvailable(state, parent, clone.parent()).isEmpty()
                    // The leader's map may have lagged, while a writer knew a newer head.
                    && parent.head().value() == compared
                    && isCandidate(image, parent, parent.sizeBytes())) {
                CloneVolume onTwin =
                        new CloneVolume(
                                parent.id(),
                                twin,
                                false,
                                clone.name(),
                                clone.sizeBytes().orElse(parent.sizeBytes()),
                                clone.createdAtMs(),
                                clone.settings());
                return Optional.of(
                        CloneChanges.onSnapshot(state, image, onTwin, Optional.of(Origin.HEAD)));
            }
        }
        return Optional.empty();
    }

    private boolean isCandidate(ClusterImage image, Volume parent, long sizeBytes) {
        return candidates(image, parent, sizeBytes).stream().anyMatch(each -> each.id() == twin);
    }

    @Override
    public String described() {
        return change.described();
    }
}
