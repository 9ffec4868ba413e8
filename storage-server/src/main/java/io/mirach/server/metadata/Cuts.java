package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Who needs the sealing of a head to be a cut: a snapshot, or clones of the head. Pure. */
public final class Cuts {
    private Cuts() {}

    /**
     * Whether a cut is being made, which may be given up. A rollback is none: the state before it
     * is nobody's any more.
     */
    public static boolean isUnderWay(ClusterImage image, Volume volume) {
        return volume.sealing()
                .filter(sealing -> sealing.base().isEmpty())
                .filter(
                        sealing ->
                                volume.snapshotBeingTaken().isPresent()
                                        // Writers wait for the new head, also if the clones were
                                        // deleted.
                                        || !sealing.newHead().equals(volume.head())
                                        || !waitingClones(image, volume).isEmpty())
                .isPresent();
    }

    /** Those that rest on the layer that is being sealed. */
    static List<Volume> waitingClones(ClusterImage image, Volume parent) {
        return parent.sealing().stream()
                .flatMap(sealing -> clonesOn(image, parent, sealing.snapshot()))
                .toList();
    }

    /**
     * The hidden snapshot right under the head, if more clones may rest on it. It must have a
     * clone: one without may have been given up, or be forgotten by placement groups already.
     */
    static Optional<Snapshot> sharedByClones(ClusterImage image, Volume parent) {
        return parent.tree()
                .underHead()
                .flatMap(parent::snapshot)
                .filter(snapshot -> !snapshot.visible())
                .filter(snapshot -> snapshot.sizeBytes() == parent.sizeBytes())
                .filter(snapshot -> clonesOn(image, parent, snapshot.id()).findAny().isPresent());
    }

    static Stream<Volume> clonesOn(ClusterImage image, Volume parent, long snapshot) {
        return image.clonesOf(parent.id())
                .filter(clone -> clone.state() != Volume.State.DELETING)
                .filter(clone -> clone.origin().orElseThrow().snapshot() == snapshot);
    }
}
