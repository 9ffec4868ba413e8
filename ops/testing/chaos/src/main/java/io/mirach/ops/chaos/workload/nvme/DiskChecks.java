package io.mirach.ops.chaos.workload.nvme;

import static io.mirach.ops.chaos.workload.nvme.HostDisk.DEVICE;
import static io.mirach.ops.chaos.workload.nvme.HostDisk.VOLUME;
import static io.mirach.ops.chaos.workload.nvme.HostDisk.demand;

import io.mirach.admin.ResizeRequest;
import io.mirach.admin.SpaceView;
import io.mirach.model.Attachment;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.Guest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * What Linux must be able to do with an idle disk while nothing is broken. They overwrite it. For
 * one thread.
 */
public final class DiskChecks {
    private static final long MIB = 1 << 20;
    private static final int FILE_MIB = 16;
    private static final Duration RESIZE_LIMIT = Duration.ofSeconds(2);
    // Linux waits 5 s for a shutdown, and a minute for an answer.
    private static final Duration DISCONNECT_LIMIT = Duration.ofSeconds(4);

    private final HostDisk disk;
    private final Cluster cluster;
    private final Guest guest;
    private int lastPattern;

    public DiskChecks(HostDisk disk) {
        this.disk = disk;
        this.cluster = disk.cluster;
        this.guest = disk.guest;
    }

    /** Returns the times that it took, for people. */
    String all() throws InterruptedException {
        List<Duration> resizes = new ArrayList<>();
        List<Duration> disconnects = new ArrayList<>();
        for (boolean digests : List.of(false, true)) {
            disconnects.add(disconnect());
            disk.takeWarnings();
            disk.useDigests(digests);
            disk.connect(disk.paths().subList(0, 1));
            resizes.add(resize());
            disk.connect(disk.paths().subList(1, 2));
            resizes.add(resize());
            for (String type : List.of("ext4", "xfs")) {
                fileSystem(type);
            }
            discard();
            identity();
            noWarnings();
        }
        disconnects.add(disconnect());
        noWarnings();
        readOnly();
        return "resizes by one and two paths showed after %s ms, disconnects took %s ms"
                .formatted(
                        resizes.stream().map(Duration::toMillis).toList(),
                        disconnects.stream().map(Duration::toMillis).toList());
    }

    /**
     * fio writes a file in pieces of 512 bytes to 3 MiB, which is the same after the next mount.
     * Once it is deleted, fstrim frees its space in the cluster.
     *
     * @param type ext4 or xfs
     */
    public void fileSystem(String type) throws InterruptedException {
        boolean xfs = type.equals("xfs");
        String mount = "mount -t %s %s /mnt".formatted(type, DEVICE);
        String fio =
                String.join(
                        " ",
                        "fio --name=file --filename=/mnt/file --size=" + FILE_MIB + "m --thread",
                        "--direct=1 --ioengine=libaio --iodepth=8 --rw=write --output=/tmp/out",
                        "--bssplit=512/25:4k/25:16k/15:17920/15:128k/12:1m/5:3m/3",
                        "--verify=pattern --verify_fatal=1 --verify_state_save=0",
                        "--verify_pattern=0xf5%06x%%o".formatted(++lastPattern));
        guest.run((xfs ? "mkfs.xfs -qf " : "mkfs.ext4 -qF -E lazy_itable_init=0 ") + DEVICE);
        guest.run(mount + "; " + fio + " --do_verify=0; umount /mnt");
        guest.run((xfs ? "xfs_repair -n " : "e2fsck -fn ") + DEVICE);
        guest.run(mount + "; " + fio + " --verify_only=1");
        long full = awaitSpace("the file to take space", bytes -> bytes >= FILE_MIB * MIB);
        // XFS frees a file's blocks in the background.
        guest.run("rm /mnt/file; umount /mnt; " + mount + "; fstrim /mnt; umount /mnt");
        awaitSpace("fstrim to free space", bytes -> bytes <= full - FILE_MIB * MIB * 3 / 4);
    }

    /** blkdiscard leaves nothing in the cluster, and zeroes on the disk. */
    public void discard() throws InterruptedException {
        guest.run("dd if=/dev/urandom of=%s bs=1M count=1 oflag=direct".formatted(DEVICE));
        awaitSpace("a write to take space", bytes -> bytes >= MIB);
        guest.run("blkdiscard %1$s; cmp -n %2$d %1$s /dev/zero".formatted(DEVICE, MIB));
        awaitSpace("blkdiscard to free all space", bytes -> bytes == 0);
    }

    private long awaitSpace(String what, LongPredicate wanted) throws InterruptedException {
        List<Long> found = new ArrayList<>();
        disk.await(
                what,
                () -> {
                    SpaceView space = cluster.admin().space(VOLUME);
                    long bytes = space.volumes().get(0).totalBytes();
                    return space.complete() && wanted.test(bytes) && found.add(bytes);
                });
        return found.get(0);
    }

    private long volumeBytes() {
        return cluster.admin().volume(VOLUME).sizeBytes();
    }

    /** Returns how long after the cluster's answer the guest had the new size. */
    public Duration resize() throws InterruptedException {
        long sizeBytes = volumeBytes() + 64 * MIB;
        String file =
                guest.run("d=$(readlink %s); echo /sys/block/${d##*/}/size".formatted(DEVICE));
        cluster.admin().resizeVolume(VOLUME, new ResizeRequest(sizeBytes, false, false));
        Duration took =
                timeOf(
                        "until read s <%s && [ $s = %d ]; do usleep 20000; done"
                                .formatted(file, sizeBytes / 512));
        demand(took.compareTo(RESIZE_LIMIT) < 0, "a resize showed after " + took);
        guest.run(
                "dd if=/dev/urandom of=%s bs=4096 count=1 seek=%d oflag=direct conv=notrunc"
                        .formatted(DEVICE, sizeBytes / 4096 - 1));
        return took;
    }

    private Duration timeOf(String line) throws InterruptedException {
        long begunNanos = cluster.clock().nanoTime();
        guest.run(line);
        return Duration.ofNanos(cluster.clock().nanoTime() - begunNanos);
    }

    /** What nvme-cli and sysfs say of a disk that was written and read. */
    public void identity() throws InterruptedException {
        String sectors = "0x" + Long.toHexString(volumeBytes() / 512);
        String listed = guest.run("nvme list");
        demand(listed.contains("Mirach " + VOLUME), "nvme list says " + listed);
        demandFields(
                "nvme id-ctrl " + DEVICE,
                Map.of("subnqn", disk.order().subsystem(), "ver", "0x10400", "nn", "1"));
        demandFields("nvme id-ns " + DEVICE, Map.of("nsze", sectors, "nsattr", "0"));
        demandFields(
                "d=$(readlink %s); cd /sys/block/${d##*/}; grep . uuid ro queue/*_size queue/*cache"
                        .formatted(DEVICE),
                Map.of(
                        "uuid", disk.order().namespace().toString(),
                        "ro", "0",
                        "queue/logical_block_size", "512",
                        "queue/physical_block_size", "4096",
                        "queue/write_cache", "write through"));
        Map<String, String> health =
                demandFields(
                        "nvme smart-log " + DEVICE,
                        Map.of("critical_warning", "0", "media_errors", "0"));
        for (String count : List.of("host_read_commands", "host_write_commands")) {
            demand(!health.getOrDefault(count, "0").equals("0"), "smart-log has no " + count);
        }
    }

    private Map<String, String> demandFields(String command, Map<String, String> expected)
            throws InterruptedException {
        Map<String, String> found = disk.fields(command);
        demand(
                found.entrySet().containsAll(expected.entrySet()),
                "%s says %s, not %s".formatted(command, found, expected));
        return found;
    }

    /** Forgets what the kernel has said so far. */
    public void forgetWarnings() throws InterruptedException {
        disk.takeWarnings();
    }

    public void noWarnings() throws InterruptedException {
        List<String> warnings = disk.takeWarnings();
        demand(warnings.isEmpty(), "the guest's kernel warns: " + warnings);
    }

    private Duration disconnect() throws InterruptedException {
        Duration took = timeOf("nvme disconnect -n " + disk.order().subsystem());
        demand(took.compareTo(DISCONNECT_LIMIT) < 0, "a disconnect took " + took);
        demand(guest.run("ls /sys/block").isEmpty(), "the disk stays after a disconnect");
        return took;
    }

    /** Neither the block layer nor a command that goes past it can write. */
    private void readOnly() throws InterruptedException {
        disk.withdraw();
        disk.order(disk.paths(), Attachment.Mode.READ_ONLY);
        disk.connect(disk.paths());
        String said =
                guest.run(
                        ("blockdev --getro %1$s; dd if=/dev/urandom of=%1$s count=1 oflag=direct &&"
                                        + " echo wrote; nvme write %1$s -s 0 -c 0 -z 512 -d"
                                        + " /dev/urandom && echo wrote; cmp -n 512 %1$s /dev/zero")
                                .formatted(DEVICE));
        demand(
                said.startsWith("1") && said.contains("Write Protected") && !said.contains("wrote"),
                "a read-only disk says " + said);
    }
}
