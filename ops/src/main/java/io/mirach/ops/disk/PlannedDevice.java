package io.mirach.ops.disk;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.RecoveryKey;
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
 * @param uuid of the LUKS header if it is encrypted, and else of the file system
 * @param encrypted whether Mirach puts LUKS under the file system, or has done so
 * @param erased what formatting destroys, worded to follow "has"; empty if the device is blank
 * @param found whose data it holds now
 */
record PlannedDevice(
        BlockDevice device,
        Path dataDir,
        String uuid,
        boolean encrypted,
        Action action,
        Optional<String> erased,
        Optional<DiskOwner> found)
        implements PlannedDisk {
    /** What happens to its content. */
    enum Action {
        FORMAT,
        /** It has a node's data, and this machine does not use it yet. */
        ADOPT,
        /** This machine has begun to encrypt it, and has made no file system yet. */
        FINISH,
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
     * @param encrypt whether the cluster takes only encrypted disks
     */
    static PlannedDevice check(
            NodeHost host, Path given, List<Path> taken, boolean wipe, boolean encrypt)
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
        device.requireNoOwnMapping();
        Optional<LuksDisk> luks = LuksDisk.on(host, device.file());
        Optional<PlannedDevice> unlocked =
                luks.isPresent()
                        ? checkEncrypted(device, luks.get(), taken, wipe)
                        : Optional.empty();
        return unlocked.isPresent()
                ? unlocked.get()
                // The administrator's own LUKS gets no second layer.
                : checkPlain(host, device, taken, wipe, encrypt && !Underlay.isEncrypted(given));
    }

    /** Empty if Mirach has nothing on it to keep. One that may hold data is never formatted. */
    private static Optional<PlannedDevice> checkEncrypted(
            BlockDevice device, LuksDisk luks, List<Path> taken, boolean wipe)
            throws IOException, InterruptedException {
        NodeHost host = luks.host();
        LuksDisk.requirePrograms(host);
        PreparedDevices prepared = new PreparedDevices(host);
        Optional<Path> point = prepared.pointOf(luks.uuid());
        boolean listed = point.isPresent() && prepared.isListed(point.get());
        boolean unfinished = point.isPresent() && !listed && luks.isUnfinished();
        LuksHeader header = LuksHeader.read(host, device.file());
        LuksDisk.Inside inside = new LuksDisk.Inside(List.of(), Optional.empty());
        if (header.hasKeyslot()) {
            Optional<String> why = luks.whyLocked(device.file());
            if (why.isPresent() && (header.token().isPresent() || listed)) {
                throw luks.locked(device.file(), why.get());
            } else if (why.isPresent()) {
                return Optional.empty();
            }
            inside = luks.look(device);
        } else if (!unfinished) {
            return Optional.empty();
        }
        Action action;
        if (inside.hasFileSystem()) {
            action = listed || inside.owner().isEmpty() ? Action.KEEP : Action.ADOPT;
        } else if (unfinished && inside.signatures().isEmpty()) {
            action = Action.FINISH;
        } else {
            throw neverFormatted(
                    device,
                    "has no ext4 that can be read",
                    "open it with its key file " + luks.keyFile() + ", and run e2fsck");
        }
        if (wipe && action == Action.ADOPT) {
            throw neverFormatted(
                    device,
                    "holds " + inside.owner().orElseThrow().content(),
                    "to keep the data, leave out --wipe");
        }
        Path dataDir = point.isPresent() ? point.get() : freePoint(host, taken);
        if (luks.isOpenOn(device)) {
            requireMountable(BlockDevice.at(luks.mapped()), dataDir);
        } else {
            requireMountable(device, dataDir);
        }
        return Optional.of(
                new PlannedDevice(
                        device,
                        dataDir,
                        luks.uuid(),
                        true,
                        action,
                        Optional.empty(),
                        inside.owner()));
    }

    private static MirachException neverFormatted(BlockDevice device, String state, String advice) {
        return new MirachException(
                        ErrorCode.CONFLICT,
                        device.file() + " is encrypted and " + state + ", so it is not formatted")
                .withRemedy(
                        advice
                                + ". If you are sure that nobody needs it, run 'mirach disk erase "
                                + device.file()
                                + "', and then add --wipe");
    }

    private static PlannedDevice checkPlain(
            NodeHost host, BlockDevice device, List<Path> taken, boolean wipe, boolean encrypt)
            throws IOException, InterruptedException {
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
            boolean listed = point.isPresent() && prepared.isListed(point.get());
            boolean keep = listed || (point.isPresent() && found.isEmpty() && !encrypt);
            if (keep && encrypt && found.isEmpty()) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                device.file() + " was prepared without encryption")
                        .withRemedy(
                                "if this machine is no member of a cluster yet, run 'mirach reset node --wipe'. Otherwise unmount the device, take it out of /etc/fstab, and add --wipe");
            }
            if (keep || (found.isPresent() && !wipe && isUuid(uuid))) {
                Path dataDir = point.isPresent() ? point.get() : freePoint(host, taken);
                requireMountable(device, dataDir);
                return new PlannedDevice(
                        device,
                        dataDir,
                        uuid,
                        false,
                        keep ? Action.KEEP : Action.ADOPT,
                        Optional.empty(),
                        found);
            }
        }
        Optional<String> content = device.content(host);
        if (content.isPresent() && !wipe) {
            throw notBlank(device, content.get());
        }
        if (encrypt) {
            requireEncryptable(host, device);
        }
        return new PlannedDevice(
                device,
                freePoint(host, taken),
                UUID.randomUUID().toString(),
                encrypt,
                Action.FORMAT,
                content,
                found);
    }

    private static void requireEncryptable(NodeHost host, BlockDevice device) throws IOException {
        LuksDisk.requirePrograms(host);
        Path keys = host.file(LuksDisk.KEYS);
        if (Underlay.shareDisk(device.file(), keys) && !Underlay.isEncrypted(keys)) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            device.file()
                                    + " is on the same disk as "
                                    + keys
                                    + ", so whoever takes that disk would also have its key")
                    .withRemedy("name another disk, or encrypt the system's partition");
        }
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
    public void prepare(NodeHost host, Optional<RecoveryKey> key)
            throws IOException, InterruptedException {
        requireUnchanged();
        if (action == Action.FORMAT) {
            clear(host);
        }
        BlockDevice bearer = device;
        String source = "UUID=" + uuid;
        if (encrypted) {
            LuksDisk luks = new LuksDisk(host, uuid);
            encrypt(luks, key);
            bearer = BlockDevice.at(luks.mapped());
            source = luks.source();
        } else {
            record(host);
            if (action == Action.FORMAT) {
                makeFileSystem(host, device.file(), uuid);
            }
        }
        if (!new PreparedDevices(host).isListed(dataDir)) {
            host.append(
                    host.file(Mount.FSTAB),
                    "%s %s ext4 %s,%s 0 2".formatted(source, dataDir, OPTIONS, BOOT_OPTIONS));
        }
        if (!bearer.holds(dataDir)) {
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
                    bearer.file().toString(),
                    dataDir.toString());
        }
        host.giveDataToNode(dataDir);
        new Sandbox(host).allow(host.file(MOUNT_POINTS));
    }

    /** Encrypting leaves what it does not write. Returns the plan for the device, now blank. */
    PlannedDevice overwrite(NodeHost host) throws IOException, InterruptedException {
        requireUnchanged();
        clear(host);
        String file = device.file().toString();
        // The start goes last: after an interruption, the device must not pass for a blank one.
        host.run("blkdiscard", "--zeroout", "--step=1GiB", "--offset=1MiB", file);
        host.run("blkdiscard", "--zeroout", "--length=1MiB", file);
        return new PlannedDevice(
                device, dataDir, uuid, encrypted, action, Optional.empty(), Optional.empty());
    }

    /** Leaves the device unlocked, with a file system, and in crypttab. */
    private void encrypt(LuksDisk luks, Optional<RecoveryKey> key)
            throws IOException, InterruptedException {
        NodeHost host = luks.host();
        Path file = device.file();
        if (action == Action.FORMAT) {
            luks.begin();
        }
        record(host);
        if (action == Action.FORMAT) {
            luks.format(file);
        } else if (!LuksDisk.on(host, file).equals(Optional.of(luks))) {
            throw changed();
        } else if (luks.isUnfinished() && !LuksHeader.read(host, file).hasKeyslot()) {
            luks.format(file);
        }
        // No file system is made that only the key file would open.
        if (luks.isUnfinished() && key.isPresent()) {
            luks.wrap(file, key.get());
        } else if (luks.isUnfinished() && LuksHeader.read(host, file).token().isEmpty()) {
            throw DiskPreparation.lacksRecoveryKey();
        }
        luks.open(device);
        if (action != Action.KEEP && action != Action.ADOPT && luks.isUnfinished()) {
            makeFileSystem(host, luks.mapped(), UUID.randomUUID().toString());
        }
        luks.finish();
        luks.note(file, dataDir);
        luks.list();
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

    private void clear(NodeHost host) throws IOException, InterruptedException {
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
    }

    private static void makeFileSystem(NodeHost host, Path file, String uuid)
            throws IOException, InterruptedException {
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
                file.toString());
    }
}
