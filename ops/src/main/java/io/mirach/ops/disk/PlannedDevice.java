package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A block device, and where it will be mounted.
 *
 * <p>The UUID of its file system is recorded beside the mount point before the device is formatted.
 * That record distinguishes an interrupted preparation from a foreign file system. A data disk
 * without a record, as after a new installation of the system, is adopted with its data.
 *
 * @param erased what formatting destroys, worded to follow "has"; empty if the device is blank
 * @param found whose data it holds now
 */
record PlannedDevice(
        BlockDevice device,
        Path dataDir,
        String uuid,
        Action action,
        Optional<String> erased,
        Optional<DiskOwner> found)
        implements PlannedDisk {
    /** What happens to its content. */
    enum Action {
        FORMAT,
        /** It has a node's data, and this machine does not use it yet. */
        ADOPT,
        /** This machine uses it, or has begun to prepare it. */
        KEEP
    }

    // Not below /var/lib/mirach: the node's user could replace a mount point there by a link, or
    // create a deleted one on the system disk.
    static final String MOUNT_POINTS = "/srv/mirach";
    private static final String OPTIONS = "noatime,nodev,nosuid,noexec,errors=remount-ro";
    // With nofail alone, systemd would unmount the disk without stopping the node first.
    private static final String BOOT_OPTIONS =
            "nofail,x-systemd.device-timeout=30s,x-systemd.before=" + Sandbox.UNIT;

    /**
     * @param taken the data dirs of the other disks in the same plan
     * @param wipe whether to format it whatever it holds, unless this machine uses it
     */
    static PlannedDevice check(NodeHost host, Path given, List<Path> taken, boolean wipe)
            throws IOException, InterruptedException {
        if (!NodeHost.isRoot()) {
            throw new MirachException(
                            ErrorCode.FORBIDDEN, "only root can prepare the device " + given)
                    .withRemedy("run this command as root");
        }
        Stream.of("mkfs.ext4", "mount").forEach(NodeHost::find);
        Path points = host.file(MOUNT_POINTS);
        if (Files.exists(points) && !Files.getAttribute(points, "unix:uid").equals(0)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "devices are mounted below "
                                    + points
                                    + ", but that directory does not belong to root")
                    .withRemedy("format and mount the device yourself, and name its mount point");
        }
        BlockDevice device = BlockDevice.at(given);
        device.requireNoVolume();
        List<BlockDevice.Signature> signatures = device.signatures(host);
        Optional<DiskOwner> found = Optional.empty();
        if (signatures.size() == 1 && signatures.get(0).type().equals("ext4")) {
            String uuid = signatures.get(0).uuid();
            PreparedDevices prepared = new PreparedDevices(host);
            Optional<Path> point = prepared.pointOf(uuid);
            boolean mounted = point.isPresent() && device.holds(point.get());
            found =
                    mounted
                            ? DiskOwner.ofDirectory(point.orElseThrow())
                            : DiskOwner.ofDevice(host, device.file());
            boolean keep = point.isPresent() && (found.isEmpty() || prepared.isListed(point.get()));
            if (keep || (found.isPresent() && !wipe && isUuid(uuid))) {
                Path dataDir = point.isPresent() ? point.get() : freePoint(host, taken);
                requireMountable(device, dataDir);
                return new PlannedDevice(
                        device,
                        dataDir,
                        uuid,
                        keep ? Action.KEEP : Action.ADOPT,
                        Optional.empty(),
                        found);
            }
        }
        Optional<String> content = device.content(host);
        if (content.isPresent() && !wipe) {
            throw notBlank(device, content.get());
        }
        return new PlannedDevice(
                device,
                freePoint(host, taken),
                UUID.randomUUID().toString(),
                Action.FORMAT,
                content,
                found);
    }

    private static boolean isUuid(String text) {
        return text.matches("[0-9a-f-]{36}");
    }

    private static MirachException notBlank(BlockDevice device, String content) {
        String instead = "check the name with 'lsblk -fp'";
        if (content.contains("crypto_LUKS")) {
            instead =
                    "to use an encrypted disk, unlock it with 'cryptsetup open', and name its device in /dev/mapper";
        } else if (content.matches(".* (ext4|xfs)")) {
            instead +=
                    ". To use a data disk that you formatted yourself, mount it and name its directory";
        }
        return new MirachException(
                        ErrorCode.CONFLICT,
                        device.described() + " has " + content + ", so it is not blank")
                .withRemedy(instead + ". If you are sure that nobody needs its data, add --wipe");
    }

    @Override
    public Optional<DiskOwner> owner() {
        return found.filter(kept -> action != Action.FORMAT);
    }

    private static void requireMountable(BlockDevice device, Path point) throws IOException {
        if (!device.holds(point)) {
            device.requireUnused();
            if (Mount.isActiveAt(point)) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                device.file()
                                        + " belongs at "
                                        + point
                                        + ", but another device is mounted there")
                        .withRemedy("check with 'lsblk -fp' whether one is a copy of the other");
            }
        }
    }

    /** Never reuses a path: late writes to a disk that hung would reach its successor. */
    private static Path freePoint(NodeHost host, List<Path> taken) throws IOException {
        List<Path> listed = Mount.atBoot(host).stream().map(Mount::point).toList();
        for (int number = 1; ; number++) {
            Path point = host.file(MOUNT_POINTS).resolve("disk-" + number);
            if (isFree(point) && !taken.contains(point) && !listed.contains(point)) {
                return point;
            }
        }
    }

    private static boolean isFree(Path point) {
        return !Files.exists(point) && !Files.exists(PreparedDevices.recordOf(point));
    }

    @Override
    public void prepare(NodeHost host) throws IOException, InterruptedException {
        if (action == Action.FORMAT) {
            format(host);
        } else {
            requireUnchanged();
            record(host);
        }
        if (!new PreparedDevices(host).isListed(dataDir)) {
            host.append(
                    host.file(Mount.FSTAB),
                    "UUID=%s %s ext4 %s,%s 0 2".formatted(uuid, dataDir, OPTIONS, BOOT_OPTIONS));
        }
        if (!device.holds(dataDir)) {
            // The mount point belongs to root, so the node cannot write there while the disk is
            // missing. A node that runs as root needs a stronger barrier.
            if (host.userId() == 0) {
                host.run("chattr", "+i", dataDir.toString());
            }
            host.run(
                    "mount",
                    "-t",
                    "ext4",
                    "-o",
                    OPTIONS,
                    device.file().toString(),
                    dataDir.toString());
        }
        host.giveDataToNode(dataDir);
        new Sandbox(host).allow(host.file(MOUNT_POINTS));
    }

    /** The confirmation may have taken hours. */
    private void requireUnchanged() throws IOException {
        if (!BlockDevice.at(device.file()).equals(device)
                || !NodeHost.lines(PreparedDevices.recordOf(dataDir)).stream()
                        .allMatch(uuid::equals)) {
            throw changed();
        }
    }

    private MirachException changed() {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        device.file() + " or " + dataDir + " has changed since it was checked")
                .withRemedy("run this command again");
    }

    private void record(NodeHost host) throws IOException {
        NodeHost.createDirectory(dataDir);
        if (!Files.exists(PreparedDevices.recordOf(dataDir))) {
            host.append(PreparedDevices.recordOf(dataDir), uuid);
        }
    }

    private void format(NodeHost host) throws IOException, InterruptedException {
        requireUnchanged();
        Optional<String> content = device.content(host);
        if (content.isPresent() && erased.isEmpty()) {
            throw notBlank(device, content.get());
        }
        if (!isFree(dataDir)
                || !content.equals(erased)
                || (erased.isPresent() && !DiskOwner.ofDevice(host, device.file()).equals(found))) {
            throw changed();
        }
        if (erased.isPresent()) {
            host.run("wipefs", "--all", device.file().toString());
            Optional<String> left = device.structure(host);
            if (left.isPresent()) {
                throw new IOException(device.file() + " still has " + left.get() + " after wipefs");
            }
        }
        record(host);
        // mkfs sets the owner: a chown after the mount could hit the bare mount point.
        String owner = host.userId() + ":" + host.run("id", "-g", "--", host.user());
        // Reserved blocks would take the space that the node frees on a full disk.
        host.run(
                "mkfs.ext4",
                "-q",
                "-b4096",
                "-m0",
                "-Lmirach",
                "-U" + uuid,
                "-Eroot_owner=" + owner,
                device.file().toString());
    }
}
