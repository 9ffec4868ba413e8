package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.AttachReply;
import io.mirach.protocol.cluster.TakeOver;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.HostCommand;
import io.mirach.server.transport.WaitingReply;
import io.mirach.tls.Authenticator;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Answers {@link TakeOver} on the meta leader. The order is the gateway's right. Never blocks. */
record Takeovers(ClusterMap map, MetaGroup meta, Resumptions resumptions, Clock clock) {
    CompletableFuture<AttachReply> answer(
            Caller caller, TakeOver request, Authenticator.Refusals refusals, WaitingReply reply) {
        new AttachRights(caller, Opcode.TAKE_OVER, refusals).requireHolder(request.gateway());
        return meta.ready()
                .thenCompose(
                        ready ->
                                meta.order(
                                        caller,
                                        Opcode.TAKE_OVER.name(),
                                        command(request),
                                        clock.millis()))
                .thenCompose(
                        logged ->
                                new AttachmentWaits(map)
                                        .settled(
                                                request.volume(),
                                                new Epoch(logged.orThrow().id()),
                                                reply));
    }

    private HostCommand command(TakeOver request) {
        // The log accepts only this epoch as the one replaced, so the check still holds there.
        Optional<Attachment> own =
                request.replaces()
                        .flatMap(map.image().accessTo(request.volume())::attachment)
                        .filter(held -> held.held() && held.gateway().equals(request.gateway()));
        resumptions.requireSuccessor(request, own);
        return new HostCommand.TakeOver(
                request.volume(),
                request.subsystem(),
                request.replaces(),
                request.gateway(),
                request.host(),
                Resumptions.proof(request.ownerSecret(), request.place()),
                clock.millis());
    }
}
