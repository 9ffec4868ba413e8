package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Which subsystems discovery shows to the host of that NQN.
 *
 * @param trusted as for {@link NvmeLimits#allow}
 */
record Visibility(
        SubsystemCatalog catalog, NvmeLimits limits, RemoteEnd peer, boolean trusted, String host) {
    private List<HostOrder> orders() {
        return catalog.all().stream()
                .map(Subsystem::order)
                .filter(order -> order.host().equals(host))
                .filter(peer::hasAddressIn)
                .filter(order -> limits.allow(order, trusted))
                .toList();
    }

    private boolean isGuarded(HostOrder order) {
        return limits.authenticateDiscovery() && order.secretsVersion().isPresent();
    }

    /** The host must prove the secret of one of these, if there are any. */
    List<HostOrder> guarded() {
        return orders().stream().filter(this::isGuarded).toList();
    }

    /** The sorted NQNs at any later time. The proof also holds for new orders with that secret. */
    Supplier<CompletableFuture<List<String>>> afterProofOf(List<HostOrder> proven) {
        Optional<CompletableFuture<HostSecrets>> known =
                proven.stream().findFirst().map(catalog::secretsOf);
        return () -> {
            List<HostOrder> orders = orders();
            List<CompletableFuture<Boolean>> shown =
                    orders.stream().map(order -> shows(order, known)).toList();
            return CompletableFuture.allOf(shown.toArray(CompletableFuture<?>[]::new))
                    .thenApply(
                            all ->
                                    IntStream.range(0, orders.size())
                                            .filter(index -> shown.get(index).join())
                                            .mapToObj(index -> orders.get(index).subsystemNqn())
                                            .sorted()
                                            .toList());
        };
    }

    private CompletableFuture<Boolean> shows(
            HostOrder order, Optional<CompletableFuture<HostSecrets>> known) {
        if (!isGuarded(order) || known.isEmpty()) {
            return CompletableFuture.completedFuture(!isGuarded(order));
        }
        return catalog.secretsOf(order)
                .thenCombine(known.get(), (needed, had) -> needed.host().equals(had.host()));
    }
}
