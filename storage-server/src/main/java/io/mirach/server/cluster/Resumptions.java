package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.VolumeAccess;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.AttachRequest;
import io.mirach.protocol.cluster.TakeOver;
import io.mirach.server.cluster.observation.GatewayRuns;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Distinguishes a gateway that restarted from a copy of one that still runs. Both have the owner's
 * secret. An attachment's proof ends with the holder's {@link GatewayRun#place}, so the log takes a
 * copy for another owner, and the leader names the attachment as expired once its holder is gone.
 * For attachments from below level 4 the holder's announcements tell the place. Thread-safe.
 */
final class Resumptions {
    private static final String AT = ":";

    private final GatewayRuns runs;
    private final AttachmentTerms terms;

    Resumptions(GatewayRuns runs, AttachmentTerms terms) {
        this.runs = runs;
        this.terms = terms;
    }

    static String proof(String ownerSecret, Optional<String> place) {
        return Sha256.ofText(ownerSecret) + place.map(at -> AT + at).orElse("");
    }

    /** At whatever place. */
    static boolean isOwner(Attachment attachment, String secretSha256) {
        return attachment.ownerProofSha256().split(AT, 2)[0].equals(secretSha256);
    }

    /**
     * The attachments that are not in this request's way. Fails with VOLUME_IN_USE for a copy, and
     * with VOLUME_NOT_READY, after which clients ask again, while it may be one.
     */
    List<Epoch> over(AttachRequest request, VolumeAccess access) {
        List<Epoch> over = new ArrayList<>(terms.expired(access));
        Optional<Attachment> own =
                access.heldBy(request.gateway())
                        .filter(held -> isOwner(held, Sha256.ofText(request.ownerSecret())));
        if (!request.force()) {
            request.place().ifPresent(place -> requireNoCopy(request.gateway(), place, own));
        }
        own.map(Attachment::epoch).ifPresent(over::add);
        return over;
    }

    /**
     * Fails as {@link #over} does, and while another owner of that name has not expired.
     *
     * @param own what it is to replace, if a gateway of its name holds that
     */
    void requireSuccessor(TakeOver request, Optional<Attachment> own) {
        if (own.filter(held -> !isOwner(held, Sha256.ofText(request.ownerSecret())))
                .filter(held -> terms.leftMs(held.epoch()) > 0)
                .isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_IN_USE,
                    "gateway " + request.gateway() + " holds it with another state-dir");
        }
        request.place().ifPresent(place -> requireNoCopy(request.gateway(), place, own));
    }

    private void requireNoCopy(String gateway, String place, Optional<Attachment> own) {
        Optional<String> holder = own.flatMap(this::placeOf);
        if (holder.equals(Optional.of(place))) {
            return;
        }
        long leftMs = holder.isEmpty() ? 0 : terms.leftMs(own.orElseThrow().epoch());
        if (runs.isTwin(gateway, place)
                && (leftMs > 0 || !runs.first(gateway).orElse(place).equals(place))) {
            throw new MirachException(
                            ErrorCode.VOLUME_IN_USE,
                            "another process runs as gateway " + gateway + ", and was first")
                    .withRemedy("give this gateway a name and an empty state-dir of its own");
        }
        // Terms allow for a leader that is new, or was stopped.
        if (leftMs > 0
                && (terms.termMs() - leftMs < GatewayRuns.SILENT_MS
                        || runs.isHeard(gateway, holder.orElseThrow()))) {
            throw new MirachException(
                    ErrorCode.VOLUME_NOT_READY,
                    "gateway " + gateway + " may still run on another machine");
        }
    }

    private Optional<String> placeOf(Attachment attachment) {
        String[] parts = attachment.ownerProofSha256().split(AT, 2);
        return parts.length == 2 ? Optional.of(parts[1]) : runs.serving(attachment, 0);
    }
}
