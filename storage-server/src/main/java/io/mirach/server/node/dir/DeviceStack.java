package io.mirach.server.node.dir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A block device with all that lies below it. It reads only sysfs, so it needs no privilege, and
 * never waits for a disk.
 *
 * @param sys the device's directory in sysfs
 */
public record DeviceStack(Path sys) {
    /** Empty if its file system has no single device, as Btrfs, ZFS, NFS and tmpfs. */
    public static Optional<DeviceStack> ofDirectory(Path directory) throws IOException {
        return numbered((Long) Files.getAttribute(directory, "unix:dev"));
    }

    /** For a file in /dev. */
    public static Optional<DeviceStack> ofDevice(Path file) throws IOException {
        return numbered((Long) Files.getAttribute(file, "unix:rdev"));
    }

    private static Optional<DeviceStack> numbered(long number) throws IOException {
        long major = (number >> 8) & 0xfff;
        long minor = (number & 0xff) | ((number >> 12) & 0xfff00);
        Path sys = Path.of("/sys/dev/block", major + ":" + minor);
        return Files.exists(sys)
                ? Optional.of(new DeviceStack(sys.toRealPath()))
                : Optional.empty();
    }

    /** Whether all that is written to it passes through LUKS. A mirror needs that on each leg. */
    public boolean isEncrypted() throws IOException {
        Path uuid = sys.resolve("dm/uuid");
        if (Files.exists(uuid)
                && Files.readString(uuid, StandardCharsets.ISO_8859_1).startsWith("CRYPT-LUKS")) {
            return true;
        }
        List<DeviceStack> below = below();
        for (DeviceStack each : below) {
            if (!each.isEncrypted()) {
                return false;
            }
        }
        return !below.isEmpty();
    }

    /** The whole disks at its bottom, by their directories in sysfs. */
    public Set<Path> disks() throws IOException {
        Set<Path> disks = new HashSet<>();
        for (DeviceStack each : below()) {
            disks.addAll(each.disks());
        }
        return disks.isEmpty() ? Set.of(sys) : disks;
    }

    private List<DeviceStack> below() throws IOException {
        if (Files.exists(sys.resolve("partition"))) {
            return List.of(new DeviceStack(sys.resolve("..").normalize()));
        }
        if (!Files.isDirectory(sys.resolve("slaves"))) {
            return List.of();
        }
        try (Stream<Path> links = Files.list(sys.resolve("slaves"))) {
            List<DeviceStack> slaves = new ArrayList<>();
            for (Path link : links.toList()) {
                slaves.add(new DeviceStack(link.toRealPath()));
            }
            return slaves;
        }
    }
}
