package io.mirach.server.cluster;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Complaint;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.HeardRanks;
import io.mirach.server.transport.RequestHandler;
import io.mirach.tls.Authenticator;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Takes a gateway's complaints to the nodes that it misses, so that they hand over its groups, and
 * to the meta leader, which reports them. Never blocks.
 *
 * @param accused tells a node of findings, over the replication network
 */
@NullMarked
public record Complaints(ClusterMap map, MetaGroup meta, HeardRanks ranks, Accused accused) {
    // The gateway repeats it.
    private static final Duration DEADLINE = Duration.ofSeconds(1);

    /** See {@link io.mirach.server.probation.Probation#passOn}. */
    public interface Accused {
        void tell(String gateway, StorageNode node, List<PlacementGroupId> groups);
    }

    public Map<Opcode, RequestHandler> handlers(Authenticator.Refusals refusals) {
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
        // A gateway of release 0.6.0 also asks nodes that know no volumes.
        if (map.isWhole()) {
            tellAccused(complaint);
        }
        return meta.call(Opcode.COMPLAINT, complaint, DEADLINE).thenAccept(ByteBuf::release);
    }

    private void tellAccused(Complaint complaint) {
        ClusterImage image = map.image();
        List<PlacementGroupId> groups =
                image.access().volumesOf(complaint.gateway()).stream()
                        .flatMap(volume -> image.volumes().find(volume).stream())
                        .flatMap(volume -> volume.slots().stream())
                        .distinct()
                        .sorted()
                        .toList();
        image.nodes().values().stream()
                .filter(node -> complaint.unreachable().contains(node.nativeAddress()))
                .forEach(node -> accused.tell(complaint.gateway(), node, groups));
    }

    private CompletableFuture<Void> hear(Complaint complaint) {
        if (!meta.leads()) {
            throw MirachException.notLeader(meta.leader());
        }
        // The node that passed it on may not have done so.
        tellAccused(complaint);
        ranks.heard(complaint, map.image());
        return CompletableFuture.completedFuture(null);
    }
}
