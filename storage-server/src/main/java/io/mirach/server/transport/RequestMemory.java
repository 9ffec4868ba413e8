package io.mirach.server.transport;

import io.mirach.protocol.Shares;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * What the requests of all of a node's connections hold in memory, and what their replies do until
 * they are sent. The connections of one peer may take half of it, so that a peer that does not take
 * its replies leaves room for others. Thread-safe.
 */
final class RequestMemory {

    /** What the connections of one peer hold. */
    private static final class Share {
        final AtomicLong bytes = new AtomicLong();
        // Guarded by shares.
        int connections;
    }

    private static final int PINNED_PART = 6;

    private final LongSupplier limit;
    private final AtomicLong pinnedBytes = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final Map<Shares.Party, Share> shares = new HashMap<>();

    RequestMemory(LongSupplier maxBytes) {
        this.limit = maxBytes;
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
        private boolean leavesReserve;

        /**
         * From now on it counts with the other connections of this peer. Called at most once.
         *
         * @param leavesReserve whether it gets only half of what the others leave
         * @return what is to run when the connection has closed
         */
        Runnable join(Shares.Party peer, boolean leavesReserve) {
            this.leavesReserve = leavesReserve;
            synchronized (shares) {
                share = shares.computeIfAbsent(peer, first -> new Share());
                share.connections++;
            }
            share.bytes.addAndGet(ownBytes);
            return () -> leave(peer);
        }

        private void leave(Shares.Party peer) {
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
            long maxBytes = limit.getAsLong();
            long all = bytes.get();
            long most = leavesReserve ? maxBytes - all : maxBytes / 2;
            return (all <= maxBytes && share.bytes.get() <= most) || all <= ofRequest;
        }

        /** Whether the peer holds far more than its reads and writes are ever given. */
        boolean isOverdrawn() {
            return share.bytes.get() > limit.getAsLong() / 4 * 3;
        }

        /** Whether a request may keep so many bytes of a receive buffer alive beside its own. */
        boolean tryPin(int more) {
            if (more == 0 || pinnedBytes.addAndGet(more) <= limit.getAsLong() / PINNED_PART) {
                return true;
            }
            unpin(more);
            return false;
        }

        /** Any thread. */
        void unpin(int fewer) {
            if (fewer != 0) {
                pinnedBytes.addAndGet(-fewer);
            }
        }

        long ownBytes() {
            return ownBytes;
        }
    }
}
