package io.mirach.server.cluster;

import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a node's heartbeats. In a large cluster, one without news goes as a {@link Repeat}: reading
 * them is a large part of what a meta leader does at rest. Thread-safe.
 */
public final class HeartbeatSender {
    // Then the leader learns again how full the data dirs are.
    private static final int MAX_REPEATS = 10;

    /**
     * The request REPEAT_HEARTBEAT. CONFLICT if the leader's last heartbeat of that node has
     * another stamp.
     */
    public record Repeat(String node, long stamp) {}

    /** See {@link MetaGroup#call}. */
    public interface Leader {
        CompletableFuture<ByteBuf> call(Opcode opcode, Object message, Duration deadline);
    }

    private final Leader leader;
    // Guarded by this.
    private Optional<NodeHeartbeat> told = Optional.empty();
    private int repeats;

    public HeartbeatSender(Leader leader) {
        this.leader = leader;
    }

    /**
     * @param nodes how many the cluster has
     */
    public CompletableFuture<HeartbeatReply> send(
            NodeHeartbeat heartbeat, int nodes, Duration deadline) {
        if (nodes <= ReportedReplicas.MANY_NODES || !mayRepeat(heartbeat)) {
            return tell(heartbeat, deadline);
        }
        Repeat repeat = new Repeat(heartbeat.node().name(), heartbeat.stamp().orElseThrow());
        return call(Opcode.REPEAT_HEARTBEAT, repeat, deadline)
                .exceptionallyCompose(
                        failure ->
                                switch (FutureFailure.named(failure).code()) {
                                    // A new leader, or one of an older release.
                                    case CONFLICT, UNSUPPORTED_VERSION -> tell(heartbeat, deadline);
                                    default -> CompletableFuture.failedFuture(failure);
                                });
    }

    private synchronized boolean mayRepeat(NodeHeartbeat next) {
        return next.isShort()
                && told.filter(last -> withoutFigures(last).equals(withoutFigures(next)))
                        .isPresent()
                && repeats++ < MAX_REPEATS;
    }

    /** These change a little all the time. What is made of them, as that space is low, is kept. */
    private static NodeHeartbeat withoutFigures(NodeHeartbeat heartbeat) {
        return new NodeHeartbeat(
                heartbeat.node(),
                heartbeat.dirs().stream()
                        .map(
                                dir ->
                                        new NodeHeartbeat.DirUsage(
                                                dir.dataDir(),
                                                dir.path(),
                                                dir.capacityBytes(),
                                                0,
                                                OptionalLong.empty(),
                                                0,
                                                dir.room(),
                                                dir.syncMs()))
                        .toList(),
                heartbeat.replicas(),
                heartbeat.backfills(),
                heartbeat.levels(),
                heartbeat.reports());
    }

    private CompletableFuture<HeartbeatReply> tell(NodeHeartbeat heartbeat, Duration deadline) {
        // If no answer comes, the leader may have either.
        remember(Optional.empty());
        return call(Opcode.HEARTBEAT, heartbeat, deadline)
                .thenApply(
                        reply -> {
                            remember(Optional.of(heartbeat));
                            return reply;
                        });
    }

    private synchronized void remember(Optional<NodeHeartbeat> heartbeat) {
        told = heartbeat;
        repeats = 0;
    }

    private CompletableFuture<HeartbeatReply> call(
            Opcode opcode, Object message, Duration deadline) {
        return leader.call(opcode, message, deadline)
                .thenApply(body -> JsonBody.decode(body, HeartbeatReply.class));
    }
}
