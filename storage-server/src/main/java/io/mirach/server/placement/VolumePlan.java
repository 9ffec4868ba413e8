package io.mirach.server.placement;

import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.Sealing;
import io.mirach.model.Volume;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What placement groups have yet to be told of a volume. Pure. */
final class VolumePlan {
    private VolumePlan() {}

    /**
     * Depends on the volume, who uses it, its parent, its clones and the others of its snapshot
     * set.
     */
    static List<Step> steps(ClusterImage image, Volume volume) {
        List<Step> steps = new ArrayList<>();
        volumeStep(image, volume).ifPresent(steps::add);
        sealStep(volume).ifPresent(steps::add);
        resizeStep(volume).ifPresent(steps::add);
        forgetStep(image, volume).ifPresent(steps::add);
        flattenStep(volume).ifPresent(steps::add);
        setStep(image, volume).ifPresent(steps::add);
        return steps;
    }

    private static Optional<Step> volumeStep(ClusterImage image, Volume volume) {
        return switch (volume.state()) {
            case CREATING ->
                    Optional.of(volume)
                            .filter(v -> knowsOrigin(image, v))
                            .map(VolumeStep.OpenVolume::new);
            case DELETING -> Optional.of(new VolumeStep.DropVolume(volume));
            case AVAILABLE ->
                    Optional.of(image.accessTo(volume.id()))
                            .filter(access -> !access.admitted())
                            .map(access -> new VolumeStep.Admit(volume, access));
        };
    }

    private static Optional<Step> resizeStep(Volume volume) {
        return volume.lifecycle()
                .size()
                .pendingBytes()
                .filter(pending -> volume.state() == Volume.State.AVAILABLE)
                .map(pending -> new VolumeStep.ResizeVolume(volume));
    }

    /** What a clone rests on has to be known before it, also to a group that was recovered. */
    private static boolean knowsOrigin(ClusterImage image, Volume volume) {
        Optional<Long> snapshot = volume.origin().map(Origin::snapshot);
        return volume.origin()
                .map(origin -> image.volumes().get(origin.volume()))
                .filter(
                        parent ->
                                parent.state() == Volume.State.CREATING
                                        || parent.sealing().map(Sealing::snapshot).equals(snapshot))
                .isEmpty();
    }

    private static Optional<Step> forgetStep(ClusterImage image, Volume volume) {
        List<Long> unneeded = image.unneededSnapshots(volume);
        return unneeded.isEmpty() || volume.state() != Volume.State.AVAILABLE
                ? Optional.empty()
                : Optional.of(new VolumeStep.ForgetSnapshots(volume, unneeded));
    }

    private static Optional<Step> flattenStep(Volume volume) {
        return volume.origin()
                .filter(Origin::flattens)
                .filter(origin -> volume.state() == Volume.State.AVAILABLE)
                .map(origin -> new VolumeStep.Flatten(volume, origin));
    }

    /** Beside changes of who is admitted: neither waits for the other. */
    private static Optional<Step> sealStep(Volume volume) {
        return volume.sealing()
                .filter(sealing -> volume.state() == Volume.State.AVAILABLE)
                .filter(sealing -> volume.setBeingTaken().isEmpty())
                .map(sealing -> new VolumeStep.SealHead(volume, sealing));
    }

    /** One step for all; the first of the volumes has it. */
    private static Optional<VolumeStep.SealSet> setStep(ClusterImage image, Volume volume) {
        return volume.setBeingTaken()
                .map(set -> new VolumeStep.SealSet(set, image.volumesOfSetBeingTaken(set)))
                .filter(step -> step.volumes().get(0).id().equals(volume.id()))
                .filter(
                        step ->
                                step.volumes().stream()
                                        .allMatch(v -> v.state() == Volume.State.AVAILABLE));
    }
}
