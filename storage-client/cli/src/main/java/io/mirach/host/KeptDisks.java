package io.mirach.host;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The disks that mirach-disks.service keeps connected. Each has a file, named by its namespace,
 * with a line for /dev/nvme-fabrics for each path. Those in /etc outlive a reboot.
 */
public final class KeptDisks {
    private static final String UNIT = "mirach-disks.service";

    private final Machine machine;
    private final Path persistent;
    private final Path untilReboot;

    public KeptDisks(Machine machine) {
        this.machine = machine;
        this.persistent = machine.file("/etc/mirach/disks");
        // Not in /run/mirach, which belongs to the gateway's user.
        this.untilReboot = machine.file("/run/mirach-disks");
    }

    /** Waits until no other process maps or unmaps a volume of that name. */
    public Closeable lock(String volume) {
        try {
            PrivateFiles.makeFolder(untilReboot);
            FileChannel locks =
                    FileChannel.open(
                            untilReboot.resolve("lock"),
                            StandardOpenOption.CREATE,
                            StandardOpenOption.WRITE);
            try {
                locks.lock(Integer.toUnsignedLong(volume.hashCode()), 1, false);
                return locks;
            } catch (IOException failure) {
                locks.close();
                throw failure;
            }
        } catch (IOException failure) {
            throw Machine.cannot("lock " + untilReboot, failure);
        }
    }

    private boolean hasUnit() {
        return Files.isDirectory(machine.file("/run/systemd/system"))
                && Stream.of("/etc", "/usr/local/lib", "/usr/lib", "/lib")
                        .map(folder -> machine.file(folder + "/systemd/system/" + UNIT))
                        .anyMatch(Files::exists);
    }

    /** Fails unless disks can be brought back after a reboot. */
    public void requireUnit() {
        if (!hasUnit()) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "a persistent disk needs systemd with the unit " + UNIT)
                    .withRemedy("install it as docs/install.md says");
        }
    }

    private static String heading(UUID cluster, String volume) {
        return "# volume " + volume + " of cluster " + cluster + "\n";
    }

    private static Path file(Path folder, UUID namespace) {
        return folder.resolve(namespace + ".conf");
    }

    public boolean has(UUID namespace) {
        return isPersistent(namespace) || Files.exists(file(untilReboot, namespace));
    }

    public boolean isPersistent(UUID namespace) {
        return Files.exists(file(persistent, namespace));
    }

    /**
     * Replaces what is kept of the disk. One that is persistent stays so.
     *
     * @param paths each made by {@link NvmeHost#options}
     */
    public void keep(
            UUID cluster, String volume, UUID namespace, List<String> paths, boolean persist) {
        Path folder = persist || isPersistent(namespace) ? persistent : untilReboot;
        try {
            PrivateFiles.makeFolder(folder);
            PrivateFiles.replace(
                    file(folder, namespace),
                    heading(cluster, volume) + String.join("\n", paths) + "\n");
            if (folder.equals(persistent)) {
                Files.deleteIfExists(file(untilReboot, namespace));
            }
        } catch (IOException failure) {
            throw Machine.cannot("write to " + folder, failure);
        }
    }

    /** Starts the unit, if this host has it; with {@code atBoot}, also at each boot. */
    public void startUnit(boolean atBoot) throws InterruptedException {
        try {
            if (atBoot) {
                machine.run("systemctl", "enable", UNIT);
            }
            if (hasUnit()) {
                machine.run("systemctl", "start", "--no-block", UNIT);
            }
        } catch (IOException failure) {
            throw Machine.cannot("start " + UNIT, failure);
        }
    }

    /** The namespace of the disk that was mapped by that name. */
    public Optional<UUID> find(UUID cluster, String volume) {
        String heading = heading(cluster, volume);
        return Stream.of(persistent, untilReboot)
                .flatMap(folder -> Machine.list(folder, "[0-9a-f-]{36}\\.conf").stream())
                .filter(file -> Machine.read(file).orElse("").startsWith(heading))
                .map(file -> UUID.fromString(Machine.name(file).replace(".conf", "")))
                .findFirst();
    }

    public void forget(UUID namespace) {
        try {
            Files.deleteIfExists(file(persistent, namespace));
            Files.deleteIfExists(file(untilReboot, namespace));
        } catch (IOException failure) {
            throw Machine.cannot("forget disk " + namespace, failure);
        }
    }
}
