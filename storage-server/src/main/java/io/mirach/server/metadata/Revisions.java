package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;

/**
 * Keeps a request that was given up, and comes late, from undoing what happened since. Pure.
 *
 * <p>A volume gets another revision with each host order and withdrawal, also one that changes
 * nothing else, with each rollback, and whenever an attachment has ended. A rollback needs all
 * attachments to have ended, so one that names a revision loses no later write.
 */
final class Revisions {
    private Revisions() {}

    /** That change, and the volume's next revision with it, unless it was refused. */
    static MetaTransition raised(MetaState before, VolumeId id, MetaTransition done) {
        ClusterImage image = done.next().image().orElseThrow();
        Volume volume = image.volumes().get(id);
        if (volume == null
                || done.reply().code() != ErrorCode.OK
                || before.level().inForce() < ClusterLevel.PLATFORMS) {
            return done;
        }
        return MetaTransition.to(
                done.next(),
                image.at(before.version() + 1)
                        .with(image.volumes().with(volume.with(volume.lifecycle().revised()))),
                done.next().counters(),
                done.reply().id());
    }

    /** Empty if the volume still has that revision, or is gone, which the change finds itself. */
    static Optional<MetaTransition> refusal(
            MetaState state, ClusterImage image, VolumeId id, String revision) {
        return image.volumes()
                .find(id)
                .filter(volume -> !volume.revision().equals(revision))
                .map(
                        volume ->
                                MetaTransition.refuse(
                                        state,
                                        ErrorCode.STALE_REVISION,
                                        "volume " + volume.name() + " has another revision by now",
                                        "nothing is changed; read the volume, and decide again"));
    }
}
