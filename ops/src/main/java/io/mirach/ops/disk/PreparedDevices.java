package io.mirach.ops.disk;

import io.mirach.server.node.dir.DirEncryption;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The devices that Mirach has mounted on this machine, each known by its mount point. What the
 * administrator has mounted is never touched. Every method blocks, and is safe to repeat.
 */
public record PreparedDevices(NodeHost host) {
    private static final String RECORD = ".uuid";

    static Path recordOf(Path point) {
        return Path.of(point + RECORD);
    }

    List<Path> recorded() throws IOException {
        Path points = host.file(PlannedDevice.MOUNT_POINTS);
        if (!Files.isDirectory(points)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(points)) {
            return entries.filter(point -> Files.exists(recordOf(point))).sorted().toList();
        }
    }

    /** The mount points of those that are mounted, or listed in fstab. */
    public List<Path> inUse() throws IOException {
        List<Path> points = new ArrayList<>();
        for (Path point : recorded()) {
            if (isListed(point) || Mount.isActiveAt(point)) {
                points.add(point);
            }
        }
        return points;
    }

    /** Empty unless Mirach has encrypted the disk of that mount point, and not erased it. */
    Optional<LuksDisk> encryptedAt(Path point) throws IOException {
        if (!recorded().contains(point)) {
            return Optional.empty();
        }
        return NodeHost.lines(recordOf(point)).stream()
                .filter(LuksDisk.UUID.asMatchPredicate())
                .map(uuid -> new LuksDisk(host, uuid))
                .filter(
                        disk ->
                                Stream.of(
                                                disk.keyFile(),
                                                disk.mapped(),
                                                DirEncryption.noteOf(point))
                                        .anyMatch(Files::exists))
                .findFirst();
    }

    /**
     * Where a file system or LUKS header belongs: by its record, or by an fstab that was restored
     * without it.
     */
    Optional<Path> pointOf(String uuid) throws IOException {
        for (Path point : recorded()) {
            if (NodeHost.lines(recordOf(point)).contains(uuid)) {
                return Optional.of(point);
            }
        }
        return Mount.atBoot(host).stream()
                .filter(
                        mount ->
                                List.of("UUID=" + uuid, LuksDisk.MAPPED + uuid)
                                        .contains(mount.source()))
                .map(Mount::point)
                .filter(point -> host.file(PlannedDevice.MOUNT_POINTS).equals(point.getParent()))
                .findFirst();
    }

    boolean isListed(Path point) throws IOException {
        return Mount.atBoot(host).stream().anyMatch(mount -> mount.point().equals(point));
    }

    /**
     * Takes a device out of fstab and crypttab, where a missing one delays each boot.
     *
     * @return false if Mirach has mounted no device there
     */
    boolean unlist(Path point) throws IOException, InterruptedException {
        if (!recorded().contains(point)) {
            return false;
        }
        try (FileChannel lock = host.openLock()) {
            lock.lock();
            host.removeLines(
                    host.file(Mount.FSTAB),
                    line -> Mount.parse(line).filter(own -> own.point().equals(point)).isPresent());
            Optional<LuksDisk> luks = encryptedAt(point);
            if (luks.isPresent()) {
                luks.get().unlist();
            }
        }
        new Sandbox(host).reload();
        return true;
    }

    /**
     * Also unmounts and locks it, so no node may use it. Its data, its record and its key stay.
     *
     * @return false if Mirach has mounted no device there
     */
    public boolean release(Path point) throws IOException, InterruptedException {
        if (recorded().contains(point)) {
            unmount(point);
        }
        boolean known = unlist(point);
        Optional<LuksDisk> luks = encryptedAt(point);
        if (luks.isPresent()) {
            luks.get().close();
        }
        return known;
    }

    /**
     * A mount namespace that was made meanwhile has a copy of the mount, which keeps the device
     * busy. Linux drops the copies when their mount point is replaced.
     */
    private void unmount(Path point) throws IOException, InterruptedException {
        if (Mount.isActiveAt(point)) {
            host.run("umount", point.toString());
        }
        Path replacement = Path.of(point + ".new");
        NodeHost.createDirectory(replacement);
        try {
            Files.move(replacement, point, StandardCopyOption.ATOMIC_MOVE);
        } catch (FileSystemException notEmptyOrImmutable) {
            Files.delete(replacement);
        }
    }

    /**
     * Releases a device, and erases its file system. That is a secure erasure only if it is
     * encrypted.
     *
     * @return the device; empty if the recorded one was not mounted there, and so was not erased
     */
    public Optional<Path> erase(Path point) throws IOException, InterruptedException {
        Optional<LuksDisk> luks = encryptedAt(point);
        Optional<Path> source;
        boolean own;
        if (luks.isPresent()) {
            source = luks.get().openOn();
            own = source.isPresent() && BlockDevice.at(luks.get().mapped()).holds(point);
        } else {
            source = Mount.activeAt(point).map(mount -> Path.of(mount.source()));
            own = source.isPresent() && isRecorded(source.get(), point);
        }
        if (!release(point) || !own) {
            return Optional.empty();
        }
        String device = source.orElseThrow().toString();
        if (luks.isPresent()) {
            luks.get().destroyKeyslots(source.orElseThrow());
            luks.get().deleteKey();
            Files.deleteIfExists(DirEncryption.noteOf(point));
        }
        host.run("wipefs", "--all", device);
        Files.delete(recordOf(point));
        try {
            host.run("blkdiscard", device);
            Files.delete(point);
        } catch (IOException notSupported) {
            // Hard disks keep their blocks, and the mount point stays retired.
        }
        return source;
    }

    private boolean isRecorded(Path device, Path point) throws IOException, InterruptedException {
        if (!BlockDevice.isAt(device) || !BlockDevice.at(device).holds(point)) {
            return false;
        }
        List<String> uuids =
                BlockDevice.at(device).signatures(host).stream()
                        .map(BlockDevice.Signature::uuid)
                        .toList();
        return uuids.equals(NodeHost.lines(recordOf(point)));
    }

    /** Removes the service's permission to write to its disks. */
    public void removeDropIn() throws IOException {
        Files.deleteIfExists(host.file(Sandbox.DROP_IN));
    }
}
