package io.mirach.server.admin.http;

import io.mirach.protocol.Shares;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.eclipse.jetty.io.Connection;

/**
 * What the callers of one node's HTTP API share. A request blocks its thread only while it has a
 * place, and there is a thread for each place. Each kind of request has places of its own, so that
 * a caller whose changes hang can still find out why. Thread-safe.
 */
public final class Places {
    // For accepting, selecting, refusing and /healthz.
    private static final int SPARE_THREADS = 32;

    final Shares ownAnswers = new Shares("questions about this node", 256, 32);
    final Shares reads = new Shares("reads under way", 256, 32);
    final Shares changes = new Shares("changes under way", 256, 32);
    final Shares waits = new Shares("waiting requests", 512, 64);
    final Shares strangers = new Shares("requests without a credential", 64, 0);
    final Shares unknownCredentials = new Shares("requests with an unknown credential", 64, 0);
    final Shares refusals = new Shares("refusals", 32, 8);
    // Parsed, a body takes up to about fifteen times as much.
    final Shares bodyBytes = new Shares("the memory for bodies", 4 << 20, 2 << 20);

    private final Shares connections = new Shares("connections", 4096, 512);
    private final Set<Connection> counted = ConcurrentHashMap.newKeySet();

    public int threads() {
        return SPARE_THREADS
                + (int)
                        Stream.of(
                                        ownAnswers,
                                        reads,
                                        changes,
                                        waits,
                                        strangers,
                                        unknownCredentials,
                                        refusals)
                                .mapToLong(Shares::capacity)
                                .sum();
    }

    /** A connection counts for its first caller, until it closes. Fails with BACK_PRESSURED. */
    void count(Connection connection, Shares.Party party) {
        if (counted.contains(connection)) {
            return;
        }
        Shares.Held held = connections.take(party, 1);
        counted.add(connection);
        Connection.Listener end =
                new Connection.Listener() {
                    @Override
                    public void onClosed(Connection closed) {
                        counted.remove(connection);
                        held.close();
                    }
                };
        connection.addEventListener(end);
        if (!connection.getEndPoint().isOpen()) {
            end.onClosed(connection);
        }
    }
}
