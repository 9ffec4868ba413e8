package io.mirach.admin.disk;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Which disks are encrypted, and which recovery key opens them.
 *
 * @param recoveryKey the id of the cluster's; empty if the cluster does not require encryption
 * @param publicKey its public half, in PEM
 * @param inDoubt whether a recovery of the metadata group may have brought back an earlier key
 */
public record DiskEncryptionView(
        Optional<String> recoveryKey,
        Optional<String> publicKey,
        boolean inDoubt,
        List<Disk> disks) {
    public DiskEncryptionView {
        disks = List.copyOf(disks);
    }

    /** What protects a disk. */
    public enum Protection {
        /** The cluster's recovery key opens it. */
        ENCRYPTED,
        /** Only another recovery key opens it. */
        STALE,
        /** An administrator has encrypted it, and no recovery key opens it. */
        OWN_LUKS,
        UNENCRYPTED,
        /** Its node has not reported it, or cannot see it. */
        UNKNOWN
    }

    /**
     * A disk, as its node last reported it.
     *
     * @param path empty if it is not known
     * @param recoveryKey the id of the one that opens it
     */
    public record Disk(
            String node,
            UUID id,
            String path,
            Protection protection,
            Optional<String> recoveryKey) {}
}
