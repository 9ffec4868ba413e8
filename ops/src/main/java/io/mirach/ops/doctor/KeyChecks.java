package io.mirach.ops.doctor;

import io.mirach.ops.disk.EncryptedDisks;
import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks the key files of the disks that Mirach has encrypted. */
final class KeyChecks {
    private static final String KEYS = "/etc/mirach/disk-keys";

    private KeyChecks() {}

    /** Empty if none of the data dirs is on such a disk. */
    static List<Finding> check(NodeHost host, List<Path> dataDirs) {
        EncryptedDisks disks = new EncryptedDisks(host);
        List<Finding> findings = new ArrayList<>();
        try {
            List<Path> points = disks.listed().stream().filter(dataDirs::contains).toList();
            if (points.isEmpty()) {
                return findings;
            }
            findings.add(
                    disks.hasEncryptedKeys()
                            ? Check.DISK_KEYS.ok(KEYS, "the disks' keys are on an encrypted disk")
                            : Check.DISK_KEYS.warn(
                                    KEYS,
                                    "the system disk is not encrypted, so whoever steals the whole machine can read its data disks",
                                    "encrypt the system disk, and unlock it with Clevis and Tang; see docs/disk-encryption.md"));
            for (Path point : NodeHost.isRoot() ? points : List.<Path>of()) {
                // A disk that hangs is reported by the other checks.
                Probes.bounded(() -> unlocks(disks, point), Optional.<Finding>empty())
                        .join()
                        .ifPresent(findings::add);
            }
        } catch (IOException unreadable) {
            findings.add(unchecked(KEYS, unreadable));
        }
        return findings;
    }

    private static Optional<Finding> unlocks(EncryptedDisks disks, Path point) {
        try {
            return disks.whyLockedAtBoot(point)
                    .map(
                            why ->
                                    Check.DISK_KEYS.error(
                                            point,
                                            "the next boot cannot unlock this disk: " + why,
                                            "run 'mirach disk unlock DEVICE --recovery-key FILE'"));
        } catch (IOException | MirachException e) {
            return Optional.of(unchecked(point, e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private static Finding unchecked(Object subject, Exception why) {
        return Check.DISK_KEYS.warn(
                subject,
                "the keys were not checked: " + why.getMessage(),
                "run the command as root, with cryptsetup installed");
    }
}
