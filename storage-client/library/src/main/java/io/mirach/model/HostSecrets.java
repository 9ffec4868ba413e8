package io.mirach.model;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * The secrets of a {@link HostOrder}. They are never part of the cluster map.
 *
 * @param host the one that the host proves
 * @param controller the one that a gateway proves if the host asks
 */
public record HostSecrets(ChapSecret host, Optional<ChapSecret> controller) {
    public HostSecrets {
        Objects.requireNonNull(host, "host");
        if (controller.filter(other -> Arrays.equals(other.key(), host.key())).isPresent()) {
            throw new IllegalArgumentException(
                    "the host and the controller need different secrets");
        }
    }

    /** Fails with an IllegalArgumentException. */
    public static HostSecrets parse(String host, Optional<String> controller) {
        return new HostSecrets(new ChapSecret(host), controller.map(ChapSecret::new));
    }

    /** Whether the others are the same, or only lack the controller's. */
    public boolean includes(HostSecrets others) {
        return equals(others) || (host.equals(others.host) && others.controller.isEmpty());
    }
}
