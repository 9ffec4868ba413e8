package io.mirach.gateway;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * A thread for each request to the JDK's HTTP server, which waits for a caller without end. A
 * request is interrupted when its time is over, and that closes its connection. Thread-safe.
 */
final class HttpThreads implements Executor, AutoCloseable {
    static final int MAX_REQUESTS = 128;
    private static final long PATIENCE_SECONDS = 30;

    private final ExecutorService threads =
            Executors.newCachedThreadPool(new DefaultThreadFactory("mirach-gateway-http", true));
    // The oldest first. Guarded by this.
    private final Map<Runnable, Thread> busy = new LinkedHashMap<>();

    @Override
    public void execute(Runnable request) {
        threads.execute(() -> answer(request));
    }

    private void answer(Runnable request) {
        Thread thread = Thread.currentThread();
        CompletableFuture<Void> answered = new CompletableFuture<>();
        synchronized (this) {
            // A sound caller needs milliseconds, so the oldest is hardly one.
            if (busy.size() == MAX_REQUESTS) {
                end(busy.keySet().iterator().next());
            }
            busy.put(request, thread);
        }
        answered.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS)
                .exceptionally(
                        late -> {
                            end(request);
                            return null;
                        });
        try {
            request.run();
        } finally {
            answered.complete(null);
            synchronized (this) {
                busy.remove(request);
            }
        }
    }

    private synchronized void end(Runnable request) {
        Optional.ofNullable(busy.remove(request)).ifPresent(Thread::interrupt);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
