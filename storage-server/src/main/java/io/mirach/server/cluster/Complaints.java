package io.mirach.server.cluster;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Brings a gateway's complaints to the meta leader, which it may not reach. Never blocks. */
@NullMarked
record Complaints(ClusterMap map, MetaGroup meta, NodeObservations observations) {
    // The gateway repeats it.
    private static final Duration DEADLINE = Duration.ofSeconds(1);

    Map<Opcode, RequestHandler> handlers(Authenticator.Refusals refusals) {
        return Map.of(
                Opcode.COMPLAIN,
                RequestHandler.ofJson(
                        Complaint.class,
                        (caller, complaint) -> passOn(caller, complaint, refusals)),
                Opcode.COMPLAINT,
                RequestHandler.ofJson(Complaint.class, (caller, complaint) -> hear(complaint)));
    }

    private CompletableFuture<Void> passOn(
            Caller caller, Complaint complaint, Authenticator.Refusals refusals) {
        new AttachRights(caller, Opcode.COMPLAIN, refusals).requireHolder(complaint.gateway());
        return meta.call(Opcode.COMPLAINT, complaint, DEADLINE).thenAccept(ByteBuf::release);
    }

    private CompletableFuture<Void> hear(Complaint complaint) {
        if (!meta.leads()) {
            throw MirachException.notLeader(meta.leader());
        }
        observations.ranks().heard(complaint, map.image());
        return CompletableFuture.completedFuture(null);
    }
}
