package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.Attachment;
import io.mirach.model.Printable;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Asks for the attachment of a volume. Refused with VOLUME_IN_USE while another owner holds it; the
 * same owner (same gateway and secret) gets a new epoch at once, and its former self is fenced.
 * Those whose term has expired are not in the way. Answered with the {@link
 * io.mirach.model.Attachment} once every placement group of the volume admits its epoch.
 *
 * @param force take the volume from whoever holds it, who is revoked at once
 * @param migrationWindowMs positive for a live migration from the present holder; else 0
 * @param ownerSecret what proves the owner when it comes back; only its hash is kept
 * @param level the highest that the sender can work at; empty for 0
 * @param place see {@link GatewayRun#place}; empty if the secret alone is to prove the owner
 * @param keyTag of the data key that the sender holds. Refused with NO_SUCH_KEY unless it is the
 *     volume's, so nobody is fenced for a client that cannot go on
 */
public record AttachRequest(
        String volume,
        Attachment.Mode mode,
        String gateway,
        String host,
        String ownerSecret,
        boolean force,
        long migrationWindowMs,
        OptionalInt level,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> place,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> keyTag) {

    public AttachRequest {
        place.ifPresent(GatewayRun::checkPlace);
        Printable.check("a gateway's name", gateway, RegisterGateway.MAX_NAME_CHARS);
        Printable.check("a host's name", host, RegisterGateway.MAX_NAME_CHARS);
    }

    /** For logs: the secret stays out. */
    @Override
    public String toString() {
        return "AttachRequest[" + volume + ", " + mode + ", " + gateway + "]";
    }
}
