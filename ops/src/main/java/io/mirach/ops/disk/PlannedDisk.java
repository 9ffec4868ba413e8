package io.mirach.ops.disk;

import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** A device or directory that has passed its checks. */
sealed interface PlannedDisk permits PlannedDevice, PlannedDirectory {
    Path dataDir();

    /** Whose data it holds, and will keep. */
    Optional<DiskOwner> owner();

    /**
     * Does the steps that are still missing.
     *
     * @param key the cluster's, if it has one
     */
    void prepare(NodeHost host, Optional<RecoveryKey> key) throws IOException, InterruptedException;
}
