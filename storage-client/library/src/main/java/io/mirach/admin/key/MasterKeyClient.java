package io.mirach.admin.key;

import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminCalls;
import io.mirach.admin.AdminClient;
import io.mirach.admin.backup.ErasureView;
import java.util.List;

/** Speaks the API's part about master keys. It blocks and fails as its {@link AdminClient} does. */
public final class MasterKeyClient {
    private final AdminCalls calls;

    public MasterKeyClient(AdminClient client) {
        this.calls = client.calls();
    }

    /** By name. */
    public List<MasterKeyView> all() {
        return calls.all(MasterKeyCalls.KEYS, MasterKeyView.class);
    }

    /** Sends any of the {@link MasterKeyCalls} but {@code shred}. */
    public MasterKeyView change(AdminCall call) {
        return calls.one(call, MasterKeyView.class);
    }

    /** Stops the project's volumes and backups for good, and names the keys to destroy. */
    public ErasureView shred(String project, ShredProjectRequest request) {
        return calls.one(MasterKeyCalls.shred(project, request), ErasureView.class);
    }
}
