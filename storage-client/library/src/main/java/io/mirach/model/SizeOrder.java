package io.mirach.model;

import java.util.Objects;
import java.util.Optional;

/**
 * The newest order to resize a volume.
 *
 * @param version grows with each order, so that placement groups pass over late ones; 0: none yet
 * @param pendingBytes the size that the placement groups are being told of; empty once all know it
 * @param reconnect whether gateways end the connections that began with another size, so that their
 *     clients learn of this one
 */
public record SizeOrder(long version, Optional<Long> pendingBytes, boolean reconnect) {
    /** The volume has the size that it was created with. */
    public static final SizeOrder NONE = new SizeOrder(0, Optional.empty(), false);

    public SizeOrder {
        Objects.requireNonNull(pendingBytes, "pendingBytes");
    }

    SizeOrder next(long sizeBytes, boolean nextReconnect) {
        return new SizeOrder(version + 1, Optional.of(sizeBytes), nextReconnect);
    }

    SizeOrder done() {
        return new SizeOrder(version, Optional.empty(), reconnect);
    }

    SizeOrder reconnecting() {
        return new SizeOrder(version, pendingBytes, true);
    }
}
