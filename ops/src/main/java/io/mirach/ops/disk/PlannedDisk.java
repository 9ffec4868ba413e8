package io.mirach.ops.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** A device or directory that has passed its checks. */
sealed interface PlannedDisk permits PlannedDevice, PlannedDirectory {
    Path dataDir();

    /** Whose data it holds, and will keep. */
    Optional<DiskOwner> owner();

    /** Does the steps that are still missing. */
    void prepare(NodeHost host) throws IOException, InterruptedException;
}
