package io.mirach.server.cluster;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.AttachRequest;

/** Which attachments a caller may ask for. Pure. */
final class AttachRights {
    private AttachRights() {}

    /** Fails with FORBIDDEN unless that name of a holder is the caller's. */
    static void requireHolder(Caller caller, String holder) {
        if (!caller.isHolder(holder)) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN, caller.described() + " may not act as '" + holder + "'");
        }
    }

    /** A volume that the caller must not know of is not there. */
    static Volume require(Caller caller, ClusterImage image, AttachRequest request) {
        Volume volume =
                image.volumeNamed(request.volume())
                        .filter(found -> caller.sees(image, found))
                        .orElseThrow(() -> ClusterService.noSuchVolume(request.volume()));
        // An order has done what force or a migration would.
        boolean ordered =
                !request.force()
                        && request.migrationWindowMs() == 0
                        && image.accessTo(volume.id())
                                .exportAt(request.gateway())
                                .filter(order -> order.mode() == request.mode())
                                .isPresent();
        if (!ordered && !caller.isFreeToUse(volume)) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN,
                            caller.described()
                                    + " has no order to offer volume "
                                    + volume.name()
                                    + " like that")
                    .withRemedy(
                            "mirach attach " + volume.name() + " --gateway " + request.gateway());
        }
        return volume;
    }
}
