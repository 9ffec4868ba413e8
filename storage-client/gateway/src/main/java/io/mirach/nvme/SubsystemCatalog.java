package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import java.util.Collection;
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

    /** As far as is known here. */
    Collection<Subsystem> all();

    /** Of an order that has secrets. Fails if the meta leader is needed and does not answer. */
    CompletableFuture<HostSecrets> secretsOf(HostOrder order);
}
