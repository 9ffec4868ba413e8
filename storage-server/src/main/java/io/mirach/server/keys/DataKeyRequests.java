package io.mirach.server.keys;

import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.GetDataKey;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.observation.KeyTroubles;
import io.mirach.server.metadata.KeyCommand;
import io.mirach.server.metadata.MasterKeyChanges;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.Rights;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import java.time.Clock;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Gives clients the data keys of their volumes, on the meta leader. Never blocks. */
public record DataKeyRequests(
        MetaGroup meta, KeyService service, KeyTroubles troubles, Clock clock) {
    public Map<Opcode, RequestHandler> handlers(Authenticator.Refusals refusals) {
        return Map.of(
                Opcode.GET_DATA_KEY,
                        RequestHandler.ofJson(
                                GetDataKey.class,
                                (caller, request) ->
                                        meta.ready()
                                                .thenCompose(
                                                        ready ->
                                                                release(
                                                                        caller,
                                                                        request.volume(),
                                                                        refusals))),
                Opcode.PROBE_KEY,
                        RequestHandler.ofJson(
                                WrappedKey.class,
                                (caller, sample) -> service.unwrap(sample).thenRun(() -> {})));
    }

    /**
     * The log decides after the unwrapping, since that may take long, and rights may end meanwhile.
     */
    private CompletableFuture<GetDataKey.Reply> release(
            Caller caller, VolumeId id, Authenticator.Refusals refusals) {
        VolumeKey key = allowed(caller, id, refusals);
        return service.unwrap(key.wrapped())
                .whenComplete(
                        (plain, failure) -> {
                            if (failure != null) {
                                troubles.suspect(key.wrapped());
                                troubles.failed(key.masterKey(), FutureFailure.named(failure));
                            }
                        })
                .thenCompose(
                        plain ->
                                meta.order(
                                                caller,
                                                Opcode.GET_DATA_KEY.name(),
                                                new KeyCommand.ReleaseDataKey(id),
                                                clock.millis())
                                        .thenApply(MetaReply::orThrow)
                                        .thenApply(
                                                logged ->
                                                        new GetDataKey.Reply(
                                                                HexFormat.of().formatHex(plain))));
    }

    private VolumeKey allowed(Caller caller, VolumeId id, Authenticator.Refusals refusals) {
        MetaState state = meta.state();
        Volume volume;
        try {
            volume = Rights.requireDataKey(caller, state.image().orElseThrow(), id);
        } catch (MirachException e) {
            refusals.refused(caller, Opcode.GET_DATA_KEY.name() + " " + id, e.code());
            throw e;
        }
        return MasterKeyChanges.releasable(state, volume);
    }
}
