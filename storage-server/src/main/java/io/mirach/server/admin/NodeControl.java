package io.mirach.server.admin;

import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.model.DataDir;

/** What the admin API needs of the node itself. Blocks. Thread-safe. */
public interface NodeControl {
    NodeView view();

    /** Makes this node a member of a cluster and begins to serve; idempotent for one request. */
    NodeView initialise(NodeInitRequest request);

    /**
     * Gives an empty folder an identity and a port, and remembers it. The node opens it once the
     * cluster map lists the result. A folder with a sound data dir of this node keeps its identity.
     * Idempotent.
     */
    DataDir prepareDir(String path);

    /**
     * Fails if {@link #prepareDir} would refuse the folder for its place or content. Only reads.
     */
    void checkDir(String path);

    /** Fails unless LUKS lies under the folder, or it is one of this node's disks already. */
    void requireEncrypted(String path);
}
