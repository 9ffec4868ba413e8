package io.mirach.server.transport;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * What the requests of all of a node's connections hold in memory, and what their replies do until
 * they are sent. The connections of one peer may take half of it, so that a peer that does not take
 * its replies leaves room for others. Thread-safe.
 */
final class RequestMemory {
    private record Peer(InetAddress host, String name) {}

    /** What the connections of one peer hold. */
    private static final class Share {
        final AtomicLong bytes = new AtomicLong();
        // Guarded by shares.
        int connections;
    }

    private final long maxBytes;
    private final AtomicLong bytes = new AtomicLong();
    private final Map<Peer, Share> shares = new HashMap<>();

    RequestMemory(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    Account newAccount() {
        return new Account();
    }

    long bytes() {
        return bytes.get();
    }

    /** What one connection holds. Confined to its event loop. */
    final class Account {
        private Share share = new Share();
        private long ownBytes;

        /**
         * From now on it counts with the other connections of this peer. Called at most once.
         *
         * @return what is to run when the connection has closed
         */
        Runnable join(InetAddress host, String name) {
            Peer peer = new Peer(host, name);
            synchronized (shares) {
                share = shares.computeIfAbsent(peer, first -> new Share());
                share.connections++;
            }
            share.bytes.addAndGet(ownBytes);
            return () -> leave(peer);
        }

        private void leave(Peer peer) {
            synchronized (shares) {
                if (--share.connections == 0) {
                    shares.remove(peer);
                }
            }
        }

        /**
         * @param change may be negative
         */
        void add(long change) {
            ownBytes += change;
            share.bytes.addAndGet(change);
            bytes.addAndGet(change);
        }

        /**
         * Whether a request that was {@link #add}ed may be worked on.
         *
         * @param ofRequest what it takes itself: one alone is always admitted
         */
        boolean admits(long ofRequest) {
            long all = bytes.get();
            return (all <= maxBytes && share.bytes.get() <= maxBytes / 2) || all <= ofRequest;
        }

        long ownBytes() {
            return ownBytes;
        }
    }
}
