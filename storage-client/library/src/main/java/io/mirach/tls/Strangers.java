package io.mirach.tls;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the connections of callers who have not proven who they are: each has five seconds, or up
 * to a minute while it loads the console. One address has 250 at a time. Connections of known
 * callers do not count. Thread-safe.
 */
public final class Strangers {
    public static final int MAX_CONNECTIONS = 4096;
    static final int MAX_PER_ADDRESS = 250;
    private static final long PATIENCE_SECONDS = 5;
    static final int MAX_TERMS = 12;

    private record Stranger(InetAddress from, Runnable close) {}

    private final Executor later;
    // The oldest first. One that has closed stays for its time, so that the rate is bounded too.
    private final Map<Object, Stranger> waiting = new LinkedHashMap<>();
    private final Map<InetAddress, Integer> ofAddress = new HashMap<>();
    private final Set<Object> busy = new HashSet<>();

    Strangers() {
        this(CompletableFuture.delayedExecutor(PATIENCE_SECONDS, TimeUnit.SECONDS, Runnable::run));
    }

    /**
     * @param later runs a task when a stranger's time is over
     */
    Strangers(Executor later) {
        this.later = later;
    }

    /**
     * @param close ends the connection without blocking
     * @return false if the connection is to be closed at once
     */
    public boolean admit(Object connection, InetAddress from, Runnable close) {
        Optional<Object> oldest;
        synchronized (this) {
            if (ofAddress.getOrDefault(from, 0) >= MAX_PER_ADDRESS) {
                return false;
            }
            ofAddress.merge(from, 1, Integer::sum);
            waiting.put(connection, new Stranger(from, close));
            // A caller with a credential needs milliseconds, so the oldest is hardly one.
            oldest =
                    waiting.size() > MAX_CONNECTIONS
                            ? waiting.keySet().stream().findFirst()
                            : Optional.empty();
        }
        oldest.ifPresent(this::end);
        endLater(connection, 1);
        return true;
    }

    /**
     * A browser is loading the console there. The connection still counts, but gets another term,
     * up to {@link #MAX_TERMS}.
     */
    public synchronized void busy(Object connection) {
        if (waiting.containsKey(connection)) {
            busy.add(connection);
        }
    }

    private void endLater(Object connection, int term) {
        later.execute(
                () -> {
                    if (term < MAX_TERMS && wasBusy(connection)) {
                        endLater(connection, term + 1);
                    } else {
                        end(connection);
                    }
                });
    }

    private synchronized boolean wasBusy(Object connection) {
        return busy.remove(connection);
    }

    /** The caller on that connection has proven who it is. */
    public void known(Object connection) {
        remove(connection);
    }

    private void end(Object connection) {
        remove(connection).ifPresent(stranger -> stranger.close().run());
    }

    private synchronized Optional<Stranger> remove(Object connection) {
        busy.remove(connection);
        Optional<Stranger> gone = Optional.ofNullable(waiting.remove(connection));
        gone.ifPresent(
                stranger ->
                        ofAddress.computeIfPresent(
                                stranger.from(), (from, count) -> count == 1 ? null : count - 1));
        return gone;
    }
}
