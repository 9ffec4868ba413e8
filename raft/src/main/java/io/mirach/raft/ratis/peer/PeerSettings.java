package io.mirach.raft.ratis.peer;

import io.mirach.raft.LogSpace;
import io.mirach.raft.PeerConnections;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RaftMemory;
import java.net.InetSocketAddress;
import java.util.UUID;

/**
 * Settings of one host's connections to its peers.
 *
 * @param peerId this host's
 * @param address to listen on
 * @param maxMessageBytes the largest message that comes or goes
 * @param callTimeoutMillis how long a vote is waited for
 * @param silenceMillis after which a leader counts as gone
 * @param connections see {@link RaftHostConfig}
 */
public record PeerSettings(
        UUID peerId,
        InetSocketAddress address,
        int maxMessageBytes,
        long callTimeoutMillis,
        long silenceMillis,
        VoteGuard guard,
        TermHistory.Source histories,
        PeerConnections connections,
        RaftMemory memory,
        LogSpace space) {}
