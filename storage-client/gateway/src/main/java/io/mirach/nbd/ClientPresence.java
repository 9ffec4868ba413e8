package io.mirach.nbd;

import java.util.concurrent.CompletableFuture;

/** Whether a session's client is still there. Only for use within a call of its volume. */
public interface ClientPresence {
    /** By {@link System#nanoTime}. The client has sent nothing earlier. */
    long connectedNanos();

    /**
     * Completes once the client has proved that it held the connection open after this call. Fails
     * if the connection ends instead. The session takes no further request meanwhile.
     */
    CompletableFuture<Void> confirm();
}
