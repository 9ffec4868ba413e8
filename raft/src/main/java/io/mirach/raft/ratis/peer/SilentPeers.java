package io.mirach.raft.ratis.peer;

import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Finds leaders that have fallen silent, as a host without power does. Their followers then need
 * not wait for a random election timeout in each group. It counts its own ticks on the loop that
 * receives, so a pause of this process blames nobody. Confined to that loop.
 */
@NullMarked
final class SilentPeers {
    private static final int TICKS = 5;

    private final EventLoop loop;
    private final long tickMillis;
    private final Consumer<UUID> silent;
    // Ticks since each was heard.
    private final Map<UUID, Integer> quiet = new HashMap<>();

    /**
     * @param silenceMillis at least two of a leader's heartbeats
     */
    SilentPeers(EventLoop loop, long silenceMillis, Consumer<UUID> silent) {
        this.loop = loop;
        this.tickMillis = Math.max(1, silenceMillis / TICKS);
        this.silent = silent;
    }

    /** Bytes have arrived on the connection on which that peer sends its entries. */
    void heard(UUID peer) {
        if (quiet.put(peer, 0) == null) {
            schedule(peer);
        }
    }

    private void schedule(UUID peer) {
        loop.schedule(() -> tick(peer), tickMillis, TimeUnit.MILLISECONDS);
    }

    private void tick(UUID peer) {
        if (quiet.merge(peer, 1, Integer::sum) <= TICKS) {
            schedule(peer);
        } else {
            quiet.remove(peer);
            silent.accept(peer);
        }
    }
}
