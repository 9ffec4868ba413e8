package io.mirach.admin.pool;

import io.mirach.admin.AdminCall;
import io.mirach.model.Layout;

/** Builds the calls that change pools and rebalancing. Nothing is sent. */
public final class PoolCalls {
    private PoolCalls() {}

    public static AdminCall create(CreatePoolRequest request) {
        return AdminCall.post(PoolClient.POOLS, request);
    }

    public static AdminCall set(String name, PoolSettings settings) {
        return AdminCall.post(PoolClient.path(name), settings);
    }

    public static AdminCall remove(String name) {
        return AdminCall.delete(PoolClient.path(name));
    }

    public static AdminCall setLevelling(Layout.Levelling state) {
        return AdminCall.post(PoolClient.LEVELLING, new LevellingRequest(state));
    }
}
