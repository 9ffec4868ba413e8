package io.mirach.ops.doctor;

import io.mirach.cli.ByteSize;
import io.mirach.ops.disk.DiskPreparation;
import io.mirach.ops.disk.NodeHost;
import io.mirach.ops.doctor.Finding.Check;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.dir.NodeDir;
import io.mirach.server.store.space.FreeSpace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/** Checks the file system, the size and the fsync latency of data directories. */
final class DiskChecks {
    private static final long SMALL_BYTES = 10L << 30;
    private static final long MIN_RESERVE_BYTES = 256L << 20;

    private static final int NEAR_FULL_PERCENT = 15;
    private static final int BLOCK_BYTES = 4096;
    private static final int SYNCS = 50;
    private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final double SLOW_SYNC_MS = 10;
    private static final String OWN_DISK = "mount a dedicated local disk with ext4 or XFS there";
    private static final String LOOK = "check the mount, and look for disk errors with 'dmesg'";

    private DiskChecks() {}

    /** Checks a block device as setup does, and a directory as {@link #checkIfMounted} does. */
    static List<Finding> checkDisks(NodeHost host, List<Path> disks) {
        List<Finding> findings = new ArrayList<>();
        List<Path> dirs = new ArrayList<>();
        for (Path disk : disks) {
            if (DiskPreparation.isDevice(disk)) {
                findings.add(Probes.bounded(() -> device(host, disk), hangs(disk)).join());
            } else if (disk.startsWith("/dev")
                    && Files.notExists(disk)
                    && !disk.startsWith("/dev/shm")) {
                findings.add(
                        Check.DEVICE.error(
                                disk, "there is no such device", "'lsblk -p' lists the devices"));
            } else {
                dirs.add(disk);
            }
        }
        findings.addAll(checkIfMounted(host, dirs));
        return findings;
    }

    private static Finding device(NodeHost host, Path device) {
        try {
            return Check.DEVICE.ok(device, DiskPreparation.describeDevice(host, device));
        } catch (MirachException refusal) {
            return Check.DEVICE
                    .warn(
                            device,
                            String.valueOf(refusal.getMessage()),
                            refusal.remedy()
                                    .replace("add --wipe", "give setup or join the option --wipe"))
                    .errorIf(refusal.code() != ErrorCode.FORBIDDEN);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return hangs(device);
        }
    }

    /** A bare mount point says nothing about its disk. */
    static List<Finding> checkIfMounted(NodeHost host, List<Path> dataDirs) {
        List<Finding> findings = new ArrayList<>();
        List<Path> mounted = new ArrayList<>();
        for (Path dir : dataDirs) {
            Optional<Path> point = unmountedAbove(host, dir);
            if (point.isEmpty()) {
                mounted.add(dir);
            } else {
                findings.add(
                        Check.FILE_SYSTEM.error(
                                dir,
                                point.get() + " is listed in /etc/fstab, but is not mounted",
                                "run 'mount "
                                        + point.get()
                                        + "'. If the disk is lost, replace it: see docs/nodes.md"));
            }
        }
        findings.addAll(check(mounted));
        return findings;
    }

    /** Empty also if the disk hangs. */
    static Optional<Path> unmountedAbove(NodeHost host, Path dir) {
        return Probes.bounded(() -> lookAbove(host, dir), Optional.<Path>empty()).join();
    }

    private static Optional<Path> lookAbove(NodeHost host, Path dir) {
        try {
            return host.unmountedAbove(Files.exists(dir) ? dir.toRealPath() : dir.toAbsolutePath());
        } catch (IOException leftToTheOtherChecks) {
            return Optional.empty();
        }
    }

    private static Finding hangs(Path disk) {
        return Check.FSYNC.error(
                disk, "the disk did not answer within " + Probes.TIMEOUT_SECONDS + " s", LOOK);
    }

    static List<Finding> check(List<Path> dataDirs) {
        Map<Object, Path> devices = new ConcurrentHashMap<>();
        List<Finding> findings = new ArrayList<>();
        // One at a time: directories on the same disk would slow each other's syncs.
        for (Path dir : dataDirs) {
            findings.addAll(Probes.bounded(() -> check(dir, devices), List.of(hangs(dir))).join());
        }
        return findings;
    }

    private static List<Finding> check(Path dir, Map<Object, Path> devices) {
        Path existing = dir.toAbsolutePath();
        List<Finding> findings = new ArrayList<>();
        try {
            while (Files.notExists(existing, LinkOption.NOFOLLOW_LINKS)) {
                existing = Objects.requireNonNull(existing.getParent());
            }
            if (!Files.readAttributes(existing, BasicFileAttributes.class).isDirectory()) {
                return List.of(
                        Check.FILE_SYSTEM.error(
                                dir,
                                "this is not a directory",
                                "name the directory where the disk is mounted"));
            }
            if (Files.notExists(dir)) {
                findings.add(
                        Check.FILE_SYSTEM.warn(
                                dir,
                                "the directory does not exist, so " + existing + " was checked",
                                "check the path, and that the disk is mounted"));
            }
            FileStore store = Files.getFileStore(existing);
            findings.add(type(dir, store.type()));
            Object device = Files.getAttribute(existing, "unix:dev");
            Path other = devices.putIfAbsent(device, dir);
            if (other != null || device.equals(Files.getAttribute(Path.of("/"), "unix:dev"))) {
                findings.add(
                        Check.FILE_SYSTEM.warn(
                                dir,
                                "it shares its file system with "
                                        + (other == null ? "the operating system" : other),
                                OWN_DISK));
            }
            long free = store.getUsableSpace();
            // As in df, the blocks that are reserved for root do not count.
            long total = store.getTotalSpace() - store.getUnallocatedSpace() + free;
            findings.add(size(dir, total, free, NodeDir.idAt(dir).isPresent()));
            findings.add(latency(dir, syncNanos(existing)));
        } catch (AccessDeniedException denied) {
            findings.add(
                    Check.FSYNC.warn(
                            dir,
                            "the disk was not tested, because this user may not write there",
                            "run the command as root"));
        } catch (IOException failure) {
            String reason =
                    failure instanceof FileSystemException known
                            ? Objects.requireNonNullElse(
                                    known.getReason(), "No such file or directory")
                            : failure.getMessage();
            findings.add(Check.FILE_SYSTEM.error(dir, "it cannot be written: " + reason, LOOK));
        }
        return findings;
    }

    static Finding type(Path dir, String type) {
        String detail = "the file system is " + type;
        return switch (type) {
            case "ext4", "xfs" -> Check.FILE_SYSTEM.ok(dir, detail);
            case "tmpfs", "ramfs" ->
                    Check.FILE_SYSTEM.warn(
                            dir, detail + ", which loses all data at a reboot", OWN_DISK);
            default ->
                    Check.FILE_SYSTEM.warn(
                            dir, detail + ", which is not recommended for data", OWN_DISK);
        };
    }

    /**
     * @param inUse whether a node stores data there. Its garbage may fill the disk, and its cleaner
     *     works within the reserve
     */
    static Finding size(Path dir, long totalBytes, long freeBytes, boolean inUse) {
        String detail =
                ByteSize.format(freeBytes) + " of " + ByteSize.format(totalBytes) + " are free";
        String remedy = "free some space, or use a larger disk";
        long reserveBytes =
                Math.min(
                        totalBytes / 2,
                        Math.max(MIN_RESERVE_BYTES, FreeSpace.leastReserveBytes(totalBytes)));
        if (freeBytes < (inUse ? reserveBytes / 2 : reserveBytes)) {
            return Check.DISK_SIZE.error(
                    dir, detail + "; the reserve is " + ByteSize.format(reserveBytes), remedy);
        }

        if (!inUse && freeBytes < totalBytes / 100 * NEAR_FULL_PERCENT) {
            return Check.DISK_SIZE.warn(
                    dir, detail + ", which is less than " + NEAR_FULL_PERCENT + " %", remedy);
        }
        return totalBytes < SMALL_BYTES
                ? Check.DISK_SIZE.warn(
                        dir,
                        detail + ", which is only enough for a trial",
                        "use a disk of more than " + ByteSize.format(SMALL_BYTES))
                : Check.DISK_SIZE.ok(dir, detail);
    }

    static Finding latency(Path dir, List<Long> syncNanos) {
        double[] ms = syncNanos.stream().mapToDouble(nanos -> nanos / 1e6).sorted().toArray();
        double median = ms[ms.length / 2];
        String detail =
                String.format(
                        Locale.ROOT,
                        "the median fsync latency is %.2f ms, and the maximum %.2f ms",
                        median,
                        ms[ms.length - 1]);
        return median <= SLOW_SYNC_MS
                ? Check.FSYNC.ok(dir, detail)
                : Check.FSYNC.warn(
                        dir,
                        detail,
                        "every write waits for an fsync: use an SSD with power-loss protection, and keep other load off it");
    }

    /** Overwrites allocated blocks, as the Raft log does. Appending would also sync the journal. */
    private static List<Long> syncNanos(Path dir) throws IOException {
        // Java unlinks the file when it opens it, so an interrupted check leaves nothing behind.
        try (FileChannel file =
                FileChannel.open(
                        dir.resolve(".mirach-doctor-" + UUID.randomUUID()),
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE)) {
            file.write(ByteBuffer.allocate(SYNCS * BLOCK_BYTES));
            file.force(true);
            byte[] block = new byte[BLOCK_BYTES];
            ThreadLocalRandom.current().nextBytes(block);
            List<Long> nanos = new ArrayList<>();
            long begin = System.nanoTime();
            do {
                long before = System.nanoTime();
                file.write(ByteBuffer.wrap(block), (long) nanos.size() * BLOCK_BYTES);
                file.force(false);
                nanos.add(System.nanoTime() - before);
            } while (nanos.size() < SYNCS && System.nanoTime() - begin < MEASURE_NANOS);
            return nanos;
        }
    }
}
