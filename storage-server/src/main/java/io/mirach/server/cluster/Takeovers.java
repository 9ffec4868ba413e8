package io.mirach.server.cluster;

import io.mirach.model.Attachment;
import io.mirach.model.Epoch;
import io.mirach.model.HostSecrets;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.AttachReply;
import io.mirach.protocol.cluster.GetHostSecrets;
import io.mirach.protocol.cluster.Reserve;
import io.mirach.protocol.cluster.TakeOver;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.HostCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.StoredHostSecrets;
import io.mirach.server.transport.RequestHandler;
import io.mirach.server.transport.WaitingReply;
import io.mirach.tls.Authenticator;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Answers {@link TakeOver}, {@link Reserve} and {@link GetHostSecrets} on the meta leader. The
 * order is the gateway's right. Never blocks.
 */
record Takeovers(
        ClusterMap map, MetaGroup meta, Resumptions resumptions, Upgrade upgrade, Clock clock) {
    Map<Opcode, RequestHandler> handlers(Authenticator.Refusals refusals) {
        return Map.of(
                Opcode.TAKE_OVER,
                        WaitingReply.ofJson(
                                TakeOver.class,
                                (caller, request, reply) ->
                                        answer(caller, request, refusals, reply)),
                Opcode.RESERVE,
                        RequestHandler.ofJson(
                                Reserve.class,
                                (caller, request) -> reserve(caller, request, refusals)),
                Opcode.GET_HOST_SECRETS,
                        RequestHandler.ofJson(
                                GetHostSecrets.class,
                                (caller, request) -> secrets(caller, request, refusals)));
    }

    private CompletableFuture<AttachReply> answer(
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

    private CompletableFuture<Void> reserve(
            Caller caller, Reserve request, Authenticator.Refusals refusals) {
        new AttachRights(caller, Opcode.RESERVE, refusals).requireHolder(request.gateway());
        HostCommand command = new HostCommand.ChangeReservations(request);
        return meta.order(caller, Opcode.RESERVE.name(), command, clock.millis())
                .thenAccept(MetaReply::orThrow);
    }

    private CompletableFuture<HostSecrets> secrets(
            Caller caller, GetHostSecrets request, Authenticator.Refusals refusals) {
        new AttachRights(caller, Opcode.GET_HOST_SECRETS, refusals)
                .requireHolder(request.gateway());
        return meta.ready()
                .thenApply(
                        ready -> secretsIn(meta.state(), request).openedBy(meta.secrets()::open));
    }

    private static StoredHostSecrets secretsIn(MetaState state, GetHostSecrets request) {
        return state.image()
                .orElseThrow()
                .accessTo(request.volume())
                .hostsAt(request.gateway())
                .filter(order -> order.subsystem().equals(request.subsystem()))
                .filter(order -> order.secretsVersion().equals(Optional.of(request.version())))
                .findFirst()
                .map(order -> state.hostSecrets().get(order.subsystem()))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NOT_ATTACHED,
                                        "this gateway has no such host mapping"));
    }

    private HostCommand command(TakeOver request) {
        upgrade.admit(request.gateway(), request.level());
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
