package io.mirach.nvme;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What a target offers. Thread-safe; never blocks. */
public interface SubsystemCatalog {
    /** As far as is known here. */
    Optional<Subsystem> known(String nqn);

    /**
     * Completes once the subsystems, and their sizes, are as the meta leader had them after this
     * call. Fails after a few seconds without it.
     */
    CompletableFuture<Void> refresh();
}
