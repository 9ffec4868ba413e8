package io.mirach.server.metadata;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a request that was given up, and comes late, from undoing what happened since. Pure.
 *
 * <p>A volume gets another revision whenever an order or attachment comes or goes, with each
 * rollback, and with a host order or withdrawal that changes nothing else. A rollback or deletion
 * needs all users to be gone, so one that names a revision loses no later write.
 */
final class Revisions {
    private Revisions() {}

    /** What any command has made, with new revisions for the volumes whose users it has changed. */
    static MetaTransition raisedWithUsers(MetaState before, MetaTransition done) {
        ClusterImage was = before.image().orElseThrow();
        ClusterImage now = done.next().image().orElseThrow();
        MetaTransition raised = done;
        for (VolumeId id : now.volumesChangedSince(was)) {
            if (!users(was.accessTo(id)).equals(users(now.accessTo(id)))) {
                raised = raised(before, id, raised);
            }
        }
        return raised;
    }

    /** A host counts by its order. What its gateways attach meanwhile would refuse its driver. */
    private static List<?> users(VolumeAccess access) {
        return List.of(
                access.hosts(),
                access.exports(),
                access.attachments().stream()
                        .filter(each -> each.nqn().isEmpty())
                        .map(Attachment::epoch)
                        .toList());
    }

    /** That change, and a new revision of the volume with it, unless it was refused. */
    static MetaTransition raised(MetaState before, VolumeId id, MetaTransition done) {
        ClusterImage image = done.next().image().orElseThrow();
        Volume volume = image.volumes().get(id);
        if (volume == null
                || done.reply().code() != ErrorCode.OK
                || before.level().inForce() < ClusterLevel.PLATFORMS) {
            return done;
        }
        long version = Math.max(image.version(), before.version() + 1);
        return MetaTransition.to(
                done.next(),
                image.at(version).with(image.volumes().with(volume.revised(version))),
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
