package io.mirach.admin.pool;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.model.Layout;
import io.mirach.model.VolumeName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;

/**
 * Speaks the API's part about pools and levelling. It blocks and fails as its {@link AdminClient}
 * does.
 */
public final class PoolClient {
    public static final String POOLS = "/v1/pools";
    public static final String POOL = POOLS + "/{name}";
    public static final String LEVELLING = "/v1/levelling";

    private final AdminCalls calls;

    public PoolClient(AdminClient client) {
        this.calls = client.calls();
    }

    public List<PoolView> all() {
        return calls.all(POOLS, PoolView.class);
    }

    public PoolView one(String name) {
        return calls.one(AdminCall.get(path(name)), PoolView.class);
    }

    /** Returns once it takes volumes, or after a while. It may be repeated. */
    public PoolView create(CreatePoolRequest request) {
        return calls.one(PoolCalls.create(request), PoolView.class);
    }

    public PoolView set(String name, PoolSettings settings) {
        return calls.one(PoolCalls.set(name, settings), PoolView.class);
    }

    public LevellingView levelling() {
        return calls.one(AdminCall.get(LEVELLING), LevellingView.class);
    }

    public LevellingView setLevelling(Layout.Levelling state) {
        return calls.one(PoolCalls.setLevelling(state), LevellingView.class);
    }

    static String path(String name) {
        if (!VolumeName.isValid(name)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "'" + name + "' is not a pool name")
                    .withRemedy("mirach pool ls");
        }
        return POOLS + "/" + name;
    }
}
