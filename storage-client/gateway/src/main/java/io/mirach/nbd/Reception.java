package io.mirach.nbd;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** How one connection is received. Called on its event loop; never blocks. */
public interface Reception {
    /** What this client is offered. It may go by who the client turns out to be. */
    ExportCatalog catalog();

    /** Completes, on any thread, once the client can be judged. It is greeted only then. */
    default CompletableFuture<?> identified() {
        return CompletableFuture.completedFuture(true);
    }

    /** Why the client is granted nothing but STARTTLS, in words for its user. */
    default Optional<String> refusal() {
        return Optional.empty();
    }

    /** Whether STARTTLS is granted. */
    default boolean offersTls() {
        return false;
    }

    /** Whether nothing else is granted before it. */
    default boolean needsTls() {
        return false;
    }

    /** Puts TLS in front of the session. Only if it {@link #offersTls}. */
    default void startTls() {
        throw new UnsupportedOperationException("no TLS is offered");
    }
}
