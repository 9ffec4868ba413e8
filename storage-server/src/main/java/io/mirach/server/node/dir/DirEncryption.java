package io.mirach.server.node.dir;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.tls.RecoveryKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Whether LUKS lies under a directory. Blocks. */
public final class DirEncryption {
    private DirEncryption() {}

    /**
     * The file that names the recovery key of the disk at a mount point. Root copies that from the
     * LUKS header, which a node may not read.
     */
    public static Path noteOf(Path mountPoint) {
        return Path.of(mountPoint + ".recovery-key");
    }

    /** Empty if it is not encrypted. */
    static Optional<DiskReport.Luks> of(Path directory) throws IOException {
        Optional<DeviceStack> stack = DeviceStack.ofDirectory(directory);
        return stack.isPresent() && stack.get().isEncrypted()
                ? Optional.of(new DiskReport.Luks(recoveryKeyOf(directory)))
                : Optional.empty();
    }

    /** The id in the note. */
    public static Optional<String> recoveryKeyOf(Path mountPoint) {
        try {
            return Optional.of(Files.readString(noteOf(mountPoint)).strip())
                    .filter(RecoveryKey.ID.asMatchPredicate());
        } catch (IOException none) {
            return Optional.empty();
        }
    }

    /**
     * Fails with INVALID_ARGUMENT unless it is encrypted, or is one of the node's disks already.
     */
    public static void require(NodeIdentity node, Path directory) {
        if (NodeDir.idAt(directory).filter(node.disks().roster()::lists).isPresent()) {
            return;
        }
        try {
            if (of(directory).isEmpty()) {
                throw notEncrypted(directory + " on node " + node.view().name());
            }
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "node '"
                                    + node.view().name()
                                    + "' cannot find the directory "
                                    + directory,
                            e)
                    .withRemedy(
                            "to add a block device, run 'mirach disk add' as root on that node");
        }
    }

    public static MirachException notEncrypted(String directory) {
        return new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        directory + " is not on LUKS, and the cluster takes only encrypted disks")
                .withRemedy(
                        "name a blank block device, which Mirach encrypts, or a directory that you have encrypted; see docs/disk-encryption.md");
    }
}
