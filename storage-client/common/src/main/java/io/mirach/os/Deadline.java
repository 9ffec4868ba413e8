package io.mirach.os;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Makes calls on other threads, since neither a hanging mount nor a socket heeds an interrupt.
 * Thread-safe.
 */
public final class Deadline {
    /** Each keeps a thread, and perhaps a part in memory. */
    private static final int MAX_OVERDUE = 2;

    private static final ExecutorService THREADS =
            Executors.newCachedThreadPool(
                    work -> {
                        Thread thread = new Thread(work, "backup-request");
                        thread.setDaemon(true);
                        return thread;
                    });

    private final Duration limit;
    private final Map<Thread, Long> dueNanos = new ConcurrentHashMap<>();

    public Deadline(Duration limit) {
        this.limit = limit;
    }

    /**
     * A call that is given up is interrupted, but may still take effect. It fails with an
     * InterruptedIOException.
     */
    public <T> T call(Callable<T> call) throws IOException {
        long now = System.nanoTime();
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted");
        }
        if (dueNanos.values().stream().filter(due -> now - due >= 0).count() >= MAX_OVERDUE) {
            throw new InterruptedIOException("earlier requests still hang");
        }
        Future<T> result =
                THREADS.submit(
                        () -> {
                            dueNanos.put(Thread.currentThread(), now + limit.toNanos());
                            try {
                                return call.call();
                            } finally {
                                dueNanos.remove(Thread.currentThread());
                            }
                        });
        try {
            return result.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            throw new InterruptedIOException("no answer within " + limit.toSeconds() + " s");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof RuntimeException unchecked) {
                throw unchecked;
            }
            throw failed.getCause() instanceof IOException io
                    ? io
                    : new IOException(failed.getCause());
        } finally {
            result.cancel(true);
        }
    }

    /** Why a call failed, also where Java's message is only a name. */
    public static String why(Throwable failure) {
        String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        if (failure instanceof AccessDeniedException) {
            return "user " + System.getProperty("user.name") + " has no access to " + message;
        }
        if (failure instanceof UnknownHostException) {
            return "the host is unknown: " + message;
        }
        return failure instanceof NoSuchFileException ? message + " does not exist" : message;
    }
}
