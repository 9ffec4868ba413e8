package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeAccess;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Arrival;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Answers {@link Arrival} on the meta leader. Never blocks. */
@NullMarked
record Arrivals(ClusterMap map, MetaGroup meta, Clock clock) {
    RequestHandler handler(Authenticator.Refusals refusals) {
        return RequestHandler.ofJson(
                Arrival.class,
                (caller, request) ->
                        meta.ready().thenCompose(ready -> answer(caller, request, refusals)));
    }

    private CompletableFuture<Void> answer(
            Caller caller, Arrival request, Authenticator.Refusals refusals) {
        VolumeAccess access = map.image().accessTo(request.volume());
        Attachment own =
                access.attachment(request.epoch())
                        .filter(Attachment::held)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.FENCED, "the migration was called off"));
        new AttachRights(caller, Opcode.ARRIVE, refusals)
                .requireOwner(own, Sha256.ofText(request.ownerSecret()));
        if (!access.isDestination(own)) {
            return CompletableFuture.completedFuture(null);
        }
        AccessCommand command =
                meta.state().level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                        ? new AccessCommand.Arrive(own.volume(), own.epoch())
                        : new AccessCommand.EndMigration(
                                own.volume(), access.migration().orElseThrow().id(), List.of());
        return meta.order(caller, Opcode.ARRIVE.name(), command, clock.millis())
                .thenAccept(MetaReply::orThrow);
    }
}
