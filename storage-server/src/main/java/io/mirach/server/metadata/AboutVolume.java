package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import java.util.Optional;

/**
 * A change whose reply is the id of its volume, so that a {@link Receipt} keeps that.
 *
 * @param revision that the volume must still have; see {@link Revisions}
 */
public record AboutVolume(VolumeId volume, MetaCommand change, Optional<String> revision)
        implements MetaCommand {

    @Override
    public int level() {
        return change.level();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        MetaTransition done =
                revision.flatMap(named -> Revisions.refusal(state, image, volume, named))
                        .orElseGet(() -> change.apply(state, image));
        return done.reply().code() == ErrorCode.OK
                ? new MetaTransition(
                        done.next(), MetaReply.ok(done.reply().mapVersion(), volume.value()))
                : done;
    }

    @Override
    public String described() {
        return change.described();
    }
}
