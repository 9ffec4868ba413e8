package org.apache.ratis.server.impl;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;

/**
 * Hands leadership over. If that fails at once, as it may when the successor has just died, Ratis
 * 3.3.0 says so but keeps the hand-over pending, without a time limit. Its leader then goes on
 * leading, and refuses all writes. In this package because what is pending is open to nobody else.
 */
public final class LeadershipTransfer {
    private LeadershipTransfer() {}

    /** Waits for the replica's lock. Never call it on an event loop. */
    public static CompletableFuture<RaftClientReply> begin(
            RaftServer.Division division, TransferLeadershipRequest request) throws IOException {
        RaftServerImpl server = (RaftServerImpl) division;
        TransferLeadership transfers = server.getTransferLeadership();
        synchronized (server) {
            boolean anotherIsPending = transfers.isSteppingDown();
            CompletableFuture<RaftClientReply> reply = server.transferLeadershipAsync(request);
            if (reply.isDone() && !anotherIsPending) {
                // Nobody sees this result: the reply is made.
                transfers.complete(TransferLeadership.Result.DIFFERENT_LEADER);
            }
            return reply;
        }
    }
}
