package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.AttachReply;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.transport.WaitingReply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits until the placement groups know of a logged change of attachments. Never blocks. */
record AttachmentWaits(ClusterMap map) {
    private static final Logger LOG = LoggerFactory.getLogger(AttachmentWaits.class);
    // Below what clients wait for an attachment, so that they learn the reason.
    private static final long SETTLE_TIMEOUT_MS = 55_000;

    CompletableFuture<AttachReply> settled(VolumeId volume, Epoch epoch, WaitingReply reply) {
        LOG.info("attaching {} as {}", volume, epoch);
        CompletableFuture<ClusterImage> decided =
                map.await(
                        image ->
                                image.accessTo(volume)
                                        .attachment(epoch)
                                        .filter(a -> a.state() == Attachment.State.PENDING)
                                        .isEmpty(),
                        SETTLE_TIMEOUT_MS);
        return reply.whileWanted(decided)
                .thenApply(
                        image -> {
                            Optional<Attachment> settled = image.accessTo(volume).attachment(epoch);
                            Attachment granted =
                                    settled.filter(a -> a.state() == Attachment.State.LIVE)
                                            .orElseThrow(() -> revokedBeforehand(settled));
                            return new AttachReply(granted, image.version());
                        });
    }

    private static MirachException revokedBeforehand(Optional<Attachment> attachment) {
        String why =
                attachment
                        .map(Attachment::revokedBecause)
                        .filter(reason -> !reason.isEmpty())
                        .map(reason -> ": " + reason)
                        .orElse("");
        return new MirachException(
                ErrorCode.FENCED, "the attachment was revoked before it was granted" + why);
    }

    /** Cancelling it ends the wait. */
    CompletableFuture<ClusterImage> gone(VolumeId volume, Predicate<Attachment> which) {
        return map.await(
                image -> image.accessTo(volume).attachments().stream().noneMatch(which),
                SETTLE_TIMEOUT_MS);
    }
}
