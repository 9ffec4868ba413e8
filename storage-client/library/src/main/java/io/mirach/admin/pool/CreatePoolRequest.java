package io.mirach.admin.pool;

import io.mirach.model.HasDefault;
import io.mirach.model.Pool;
import java.util.Objects;
import java.util.Optional;

/**
 * A new pool.
 *
 * @param replicas 3 or 5, for life; 3 if it is left out
 */
public record CreatePoolRequest(String name, Integer replicas, @HasDefault PoolSettings settings) {
    public CreatePoolRequest {
        Pool.checkName("pool", name);
        replicas = Objects.requireNonNullElse(replicas, Pool.DEFAULT_REPLICAS);
        settings = Objects.requireNonNullElse(settings, PoolSettings.NONE);
    }

    /** Fails with IllegalArgumentException if it describes none. */
    public Pool pool() {
        return settings.applyTo(
                new Pool(
                        name,
                        Pool.DEFAULT_CLASS,
                        replicas,
                        Pool.Domain.NODE,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
    }
}
