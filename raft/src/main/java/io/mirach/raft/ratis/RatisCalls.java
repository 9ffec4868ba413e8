package io.mirach.raft.ratis;

import io.mirach.raft.RefusedException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.impl.LeadershipTransfer;
import org.apache.ratis.util.JavaUtils;

/** What one group asks of Ratis, as a client in the same process. Thread-safe. */
final class RatisCalls {
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private final RaftServer server;
    private final RaftServer.Division division;

    RatisCalls(RaftServer server, RaftServer.Division division) {
        this.server = server;
        this.division = division;
    }

    RaftServer server() {
        return server;
    }

    ClientId clientId() {
        return clientId;
    }

    long nextCallId() {
        return callIds.incrementAndGet();
    }

    /** Has the leader append an entry. */
    CompletableFuture<RaftClientReply> append(Message entry) {
        // Not by the division's group: Ratis fails to list it while a learner becomes a voter.
        RaftClientRequest request =
                RaftClientRequest.newBuilder()
                        .setClientId(clientId)
                        .setServerId(server.getId())
                        .setGroupId(division.getMemberId().getGroupId())
                        .setCallId(nextCallId())
                        .setMessage(entry)
                        .setType(RaftClientRequest.writeRequestType())
                        .build();
        try {
            return ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Waits for the replica's lock. */
    CompletableFuture<RaftClientReply> transferLeadership(UUID peer, Duration limit) {
        TransferLeadershipRequest request =
                new TransferLeadershipRequest(
                        clientId,
                        server.getId(),
                        division.getMemberId().getGroupId(),
                        nextCallId(),
                        PeerIds.raftPeerId(peer),
                        limit.toMillis());
        try {
            return LeadershipTransfer.begin(division, request);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Why a call failed; null if it did not. */
    static Throwable failure(RaftClientReply reply, Throwable thrown) {
        if (thrown != null) {
            return JavaUtils.unwrapCompletionException(thrown);
        }
        return reply.isSuccess() ? null : reply.getException();
    }

    /** What a failure means for who asked; empty if nothing was expected to fail so. */
    static Optional<Reason> reason(Throwable failure) {
        if (failure instanceof NotLeaderException) {
            return Optional.of(Reason.NOT_LEADER);
        }
        if (failure instanceof ResourceUnavailableException) {
            return Optional.of(Reason.BACK_PRESSURED);
        }
        return failure instanceof LeaderNotReadyException
                        || failure instanceof LeaderSteppingDownException
                ? Optional.of(Reason.NOT_READY)
                : Optional.empty();
    }
}
