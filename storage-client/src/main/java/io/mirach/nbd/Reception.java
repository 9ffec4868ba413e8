package io.mirach.nbd;

/** How one connection is received. Called on its event loop; never blocks. */
public interface Reception {
    /** What this client is offered. It may go by who the client turns out to be. */
    ExportCatalog catalog();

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
