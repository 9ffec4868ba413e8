package io.mirach.ops.csi.backup;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import picocli.CommandLine.Option;

/** The flags that say how a new claim uses its volume. */
final class ClaimOptions {
    @Option(names = "--block", description = "The claim is a raw block device.")
    boolean block;

    @Option(
            names = "--access-mode",
            paramLabel = "MODE",
            description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    Claim.AccessMode mode = Claim.AccessMode.ReadWriteOnce;

    @Option(
            names = "--storage-class",
            paramLabel = "CLASS",
            description = "The claim's class. Default: ${DEFAULT-VALUE}.")
    String storageClass = "mirach";

    Claim.Use use() {
        if (mode == Claim.AccessMode.ReadWriteMany && !block) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT, "several nodes would destroy a file system")
                    .withRemedy("add --block, or choose another --access-mode");
        }
        return new Claim.Use(storageClass, block, mode);
    }
}
