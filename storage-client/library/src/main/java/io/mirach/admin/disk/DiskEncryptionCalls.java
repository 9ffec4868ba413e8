package io.mirach.admin.disk;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.AdminCall;
import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;

/** The calls about encrypted disks. */
public final class DiskEncryptionCalls {
    public static final String PATH = "/v1/disk-encryption";
    public static final String NODE_CHECK = "/v1/node/check-encryption";

    private DiskEncryptionCalls() {}

    public static AdminCall setRecoveryKey(RecoveryKeyRequest request) {
        return AdminCall.repeatablePost(PATH, request);
    }

    /** Blocks. A cluster before 0.6.0 answers INVALID_ARGUMENT. */
    public static DiskEncryptionView show(AdminClient cluster) {
        return cluster.calls().one(AdminCall.get(PATH), DiskEncryptionView.class);
    }

    /** From node to node: fails if a directory there is new, and not on LUKS. Blocks. */
    public static void requireEncrypted(AdminClient node, String path) {
        node.calls().call(AdminCall.repeatablePost(NODE_CHECK, new AddDiskRequest(path)));
    }

    /** The same for all new data dirs of a node. */
    public static void requireEncrypted(AdminClient node, NodeView view) {
        view.dataDirs().stream()
                .filter(dir -> dir.id().isEmpty())
                .forEach(dir -> requireEncrypted(node, dir.path()));
    }
}
