package io.mirach.client.transport;

import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;

/**
 * Looks up where nodes are. A name server may take half a minute to answer, so nobody waits for one
 * who has had an answer before: the last one counts, and the name is looked up again for the next
 * connection. Thread-safe.
 */
final class NodeNames implements AutoCloseable {
    /** Asks the name server. Blocks. */
    interface LookUp {
        InetSocketAddress find(NodeAddress node) throws UnknownHostException;
    }

    private final LookUp lookUp;
    private final Map<NodeAddress, InetSocketAddress> found = new ConcurrentHashMap<>();
    private final Map<NodeAddress, CompletableFuture<InetSocketAddress>> underWay =
            new ConcurrentHashMap<>();
    // At most one for each node.
    private final ExecutorService threads =
            Executors.newCachedThreadPool(
                    task -> {
                        Thread thread = new Thread(task, "mirach-names");
                        thread.setDaemon(true);
                        return thread;
                    });

    NodeNames(LookUp lookUp) {
        this.lookUp = lookUp;
    }

    /** Fails with an {@link UnknownHostException}. */
    CompletableFuture<InetSocketAddress> find(NodeAddress node) {
        Optional<InetSocketAddress> numeric = node.numeric();
        if (numeric.isPresent()) {
            return CompletableFuture.completedFuture(numeric.get());
        }
        InetSocketAddress last = found.get(node);
        CompletableFuture<InetSocketAddress> next = underWay.computeIfAbsent(node, this::start);
        return last == null ? next : CompletableFuture.completedFuture(last);
    }

    /** Only if it was never found. */
    void lookUpAhead(NodeAddress node) {
        if (!found.containsKey(node)) {
            find(node);
        }
    }

    private CompletableFuture<InetSocketAddress> start(NodeAddress node) {
        CompletableFuture<InetSocketAddress> result = new CompletableFuture<>();
        try {
            threads.execute(() -> lookUp(node, result));
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(e);
        }
        return result;
    }

    private void lookUp(NodeAddress node, CompletableFuture<InetSocketAddress> result) {
        try {
            InetSocketAddress address = lookUp.find(node);
            found.put(node, address);
            underWay.remove(node);
            result.complete(address);
        } catch (UnknownHostException | RuntimeException e) {
            underWay.remove(node);
            result.completeExceptionally(e);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
