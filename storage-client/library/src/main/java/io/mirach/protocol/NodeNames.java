package io.mirach.protocol;

import io.mirach.protocol.scheduler.Scheduler;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Looks up the host names of nodes, and remembers the last answers. The name server may fail
 * together with a node, and a look-up then takes half a minute. Thread-safe.
 */
@NullMarked
public final class NodeNames {
    /** One for the process, like Java's own cache, since clients come and go. */
    public static final NodeNames SHARED =
            new NodeNames(InetAddress::getByName, Duration.ofSeconds(1));

    private static final Pattern NUMERIC = Pattern.compile("[0-9.]+|.*:.*");

    /** Asks the name server. Blocks. */
    interface NameServer {
        InetAddress find(String host) throws UnknownHostException;
    }

    /**
     * @param timely whether the answer is an address, and came within the patience
     */
    private record LookUp(
            CompletableFuture<InetAddress> answer, CompletableFuture<Boolean> timely) {}

    private final NameServer server;
    private final Duration patience;
    private final Map<String, InetAddress> found = new ConcurrentHashMap<>();
    private final Map<String, LookUp> latest = new ConcurrentHashMap<>();
    // At most one for each name.
    private final Executor threads =
            Executors.newCachedThreadPool(task -> Scheduler.daemon("mirach-names", task));

    NodeNames(NameServer server, Duration patience) {
        this.server = server;
        this.patience = patience;
    }

    /**
     * Returns the last answer, and looks the name up again for the next connection. Only a name
     * that was never found waits, and may fail with an {@link UnknownHostException}.
     */
    public CompletableFuture<InetAddress> find(String host) {
        InetAddress last = found.get(host);
        LookUp next = lookUp(host);
        return last == null ? next.answer() : CompletableFuture.completedFuture(last);
    }

    /**
     * For Java's HTTP client, which looks names up itself. Returns the node's last known address if
     * its name fails or takes over a second. Otherwise the name stays, since a proxy may need it.
     */
    public HttpEndpoint reachable(HttpEndpoint node) {
        InetAddress last = found.get(node.host());
        if (last == null) {
            lookUpAhead(node.host());
            return node;
        }
        return Scheduler.join(lookUp(node.host()).timely())
                ? node
                : new HttpEndpoint(last.getHostAddress(), node.port());
    }

    /** Only if it was never found. Never blocks. */
    public void lookUpAhead(String host) {
        if (!found.containsKey(host) && !NUMERIC.matcher(host).matches()) {
            lookUp(host);
        }
    }

    /** Looks all names up again, for a process that seldom connects. Never blocks. */
    public void refresh() {
        latest.keySet().forEach(this::lookUp);
    }

    private LookUp lookUp(String host) {
        return latest.compute(
                host, (same, last) -> last == null || last.answer().isDone() ? start(host) : last);
    }

    private LookUp start(String host) {
        CompletableFuture<InetAddress> answer = new CompletableFuture<>();
        threads.execute(
                () -> {
                    try {
                        InetAddress address = server.find(host);
                        found.put(host, address);
                        answer.complete(address);
                    } catch (UnknownHostException | RuntimeException e) {
                        answer.completeExceptionally(e);
                    }
                });
        return new LookUp(
                answer,
                Scheduler.completeOnTimeout(
                        answer.handle((address, failure) -> failure == null),
                        false,
                        patience.toMillis(),
                        TimeUnit.MILLISECONDS));
    }
}
