package io.mirach.raft;

import io.netty.channel.Channel;
import java.util.UUID;

/** Sets up the connections between replicas. Called on a connection's event loop; never blocks. */
public interface PeerConnections {
    /** Plain text, and every peer is who it says. */
    PeerConnections PLAIN = new PeerConnections() {};

    /** A connection to a peer stands; nothing is written yet. */
    default void connected(Channel channel) {}

    /** Somebody has connected; nothing is read yet. */
    default void accepted(Channel channel) {}

    /** Whether who is at the other end of an accepted connection may speak as that peer. */
    default boolean admits(Channel channel, UUID peer) {
        return true;
    }
}
