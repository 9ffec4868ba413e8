package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Says which steps for volumes wait for a move of their family. Pure. */
@NullMarked
public final class WaitingSteps {
    private WaitingSteps() {}

    public static boolean waits(Step step, ClusterImage image, SlotMoves moves) {
        return !moves.underWay().isEmpty()
                && ordered(step).stream()
                        .flatMap(volume -> moves.moveOf(image, volume).stream())
                        .anyMatch(
                                move ->
                                        switch (move.phase()) {
                                            // The target does not know the family yet; or nobody
                                            // knows who has the slots.
                                            case JOINING, STOPPING -> true;
                                            case COPYING, DECIDED -> changesVersions(step);
                                            case CONFIRMING, ENDING, DIFFERS -> false;
                                        });
    }

    /**
     * Whether it changes what a version holds above its base. The two groups would do that at
     * different times.
     */
    private static boolean changesVersions(Step step) {
        return step instanceof VolumeStep.ForgetSnapshots
                || step instanceof VolumeStep.Flatten
                || (step instanceof VolumeStep.ResizeVolume resize
                        && resize.volume().isShrinking());
    }

    private static List<Volume> ordered(Step step) {
        return step instanceof VolumeStep.SealSet set
                ? set.volumes()
                : step instanceof VolumeStep.OfGroups one ? List.of(one.volume()) : List.of();
    }
}
