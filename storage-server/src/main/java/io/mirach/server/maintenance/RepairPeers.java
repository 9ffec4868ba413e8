package io.mirach.server.maintenance;

import io.mirach.client.transport.NodeRequests;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.maintenance.ReplicaDamage.BlockAddress;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** Asks the other replicas of a group for a block. Blocks. */
record RepairPeers(
        NodeRequests channel,
        Function<UUID, Optional<String>> addressOfDataDir,
        ByteBufAllocator allocator) {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    // Entries that a follower may lack and still be asked to lead.
    private static final long CAUGHT_UP_ENTRIES = 256;

    static List<UUID> of(Repairs.Held held) {
        ReplicaStatus status = held.log().status();
        List<UUID> peers = new ArrayList<>();
        // The leader is the furthest.
        status.leader().ifPresent(peers::add);
        status.members().voters().stream().filter(p -> !peers.contains(p)).forEach(peers::add);
        peers.remove(held.dataDir());
        return peers;
    }

    /** Whether this replica leads, and the peer could instead. */
    static boolean canTakeOver(ReplicaStatus status, UUID peer) {
        return status.role() == ReplicaStatus.Role.LEADER
                && status.members().voters().contains(peer)
                && status.followers().stream()
                        .filter(f -> f.peer().equals(peer) && !f.needsBackfill())
                        .anyMatch(f -> status.commitIndex() - f.matchIndex() <= CAUGHT_UP_ENTRIES);
    }

    RepairMessages.Answer ask(Repairs.Held held, UUID peer, BlockAddress address)
            throws InterruptedException {
        String node =
                addressOfDataDir
                        .apply(peer)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_NODE,
                                                "no node holds data dir " + peer));
        RepairMessages.Ask ask =
                new RepairMessages.Ask(
                        peer, held.machine().groupId(), address.layer().value(), address.block());
        try {
            RepairMessages.Answer answer =
                    RepairMessages.decode(
                            Scheduler.get(
                                    channel.request(
                                            node,
                                            Opcode.COPY_BLOCK,
                                            JsonBody.encode(ask, allocator),
                                            ANSWER_TIMEOUT),
                                    2 * ANSWER_TIMEOUT.toSeconds(),
                                    TimeUnit.SECONDS));
            boolean other =
                    answer.copy()
                            .filter(
                                    copy ->
                                            copy.block() != address.block()
                                                    || !copy.layer().equals(address.layer()))
                            .isPresent();
            if (other) {
                throw new MirachException(ErrorCode.INTERNAL, node + " sent another block");
            }
            return answer;
        } catch (ExecutionException e) {
            throw new MirachException(
                    ErrorCode.UNREACHABLE, node + ": " + e.getCause().getMessage(), e);
        } catch (TimeoutException e) {
            throw new MirachException(ErrorCode.TIMEOUT, node + " does not answer", e);
        }
    }
}
