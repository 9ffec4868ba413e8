package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.Rights;
import io.mirach.tls.Authenticator;

/**
 * Turns away native requests about attachments before they are logged, and notes each refusal for
 * the audit log. {@link Rights} judges again what is logged. For one request.
 */
record AttachRights(Caller caller, Opcode action, Authenticator.Refusals refusals) {
    /** Fails with FORBIDDEN unless that name of a holder is the caller's. */
    void requireHolder(String holder) {
        if (!caller.isHolder(holder)) {
            throw noted(
                    holder,
                    new MirachException(
                            ErrorCode.FORBIDDEN,
                            caller.described() + " may not act as '" + holder + "'"));
        }
    }

    /** A volume that the caller must not know of is not there. */
    Volume requireVolume(ClusterImage image, String name) {
        return image.volumeNamed(name)
                .filter(found -> caller.sees(image, found))
                .orElseThrow(() -> noted(name, ClusterService.noSuchVolume(name)));
    }

    void requireAttach(ClusterImage image, Volume volume, AccessCommand.Attach attach) {
        try {
            Rights.requireAttach(caller, image, volume, attach);
        } catch (MirachException e) {
            throw noted(volume.name(), e);
        }
    }

    /** An epoch never changes its owner, so this still holds when a release is applied. */
    void requireOwner(Attachment attachment, String proof) {
        if (!Resumptions.isOwner(attachment, proof) || !caller.isHolder(attachment.gateway())) {
            String what = attachment.epoch() + " of " + attachment.volume();
            throw noted(
                    what,
                    new MirachException(ErrorCode.NOT_ATTACHED, what + " is another owner's"));
        }
    }

    private MirachException noted(String target, MirachException refusal) {
        refusals.refused(caller, action.name() + " " + target, refusal.code());
        return refusal;
    }
}
