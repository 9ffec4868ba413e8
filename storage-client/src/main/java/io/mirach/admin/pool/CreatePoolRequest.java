package io.mirach.admin.pool;

import io.mirach.model.HasDefault;
import io.mirach.model.Pool;
import java.util.Objects;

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
}
