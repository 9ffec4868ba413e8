package io.mirach.ops.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With loop devices and the real programs. A temporary directory holds /etc and /srv. */
class DiskPreparationIT {
    private static final String FSTAB = "# without a final newline\n/dev/root / ext4 defaults 0 1";
    private static final String AS_NODE = "setpriv --reuid=nobody --regid=65534 --clear-groups ";
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final PrintWriter QUIET = new PrintWriter(Writer.nullWriter());

    @TempDir Path root;
    private final List<Path> devices = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private NodeHost host;
    private Path device;

    @BeforeEach
    void makeHost() throws Exception {
        assumeTrue(
                NodeHost.isRoot() && Files.exists(Path.of("/dev/loop-control")),
                "needs root and loop devices");
        host = new NodeHost(root, "nobody");
        sh("chmod 755 . && mkdir etc mnt");
        Files.writeString(host.file(Mount.FSTAB), FSTAB);
        device = newDevice("320M");
    }

    @AfterEach
    void detach() throws Exception {
        for (Path each : devices) {
            sh("umount -qA " + each + "; losetup -d " + each);
        }
    }

    private String sh(String script) throws IOException, InterruptedException {
        return host.run(
                "sh",
                "-c",
                "cd \"$0\" || exit; dev=$1; " + script,
                root.toString(),
                String.valueOf(device));
    }

    /** Also in the mount namespaces that other processes have made meanwhile. */
    private void unmount(Path point) throws Exception {
        sh("umount %1$s && rmdir %1$s && mkdir -m 755 %1$s".formatted(point));
    }

    private Path newDevice(String size) throws Exception {
        Path made =
                Path.of(
                        sh(
                                "f=$(mktemp -p .) && truncate -s "
                                        + size
                                        + " $f && flock /dev/loop-control losetup -fP --show $f"));
        devices.add(made);
        return made;
    }

    private List<Path> prepare(Path... disks) throws InterruptedException {
        return DiskPreparation.check(host, List.of(disks), false).prepare(warnings::add, QUIET);
    }

    /** As ZFS claims a disk: here a descriptor that only waits in a socket does. */
    @Test
    void aDeviceThatOnlyTheKernelHoldsIsRefused() throws Exception {
        Process holder =
                new ProcessBuilder(
                                "python3",
                                "-uc",
                                """
                                import os, socket, sys
                                ends, claim = socket.socketpair(), os.open(sys.argv[1], os.O_EXCL)
                                socket.send_fds(ends[0], [b"x"], [claim])
                                os.close(claim)
                                print()
                                sys.stdin.read()
                                """,
                                device.toString())
                        .start();
        try {
            assertThat(holder.getInputStream().read()).isEqualTo('\n');
            assertRefused(ErrorCode.CONFLICT, "held by the kernel", device);
        } finally {
            holder.getOutputStream().close();
            holder.waitFor();
        }
    }

    private String checksums() throws Exception {
        return sh("cksum " + String.join(" ", devices.stream().map(Path::toString).toList()));
    }

    private void assertRefused(ErrorCode code, String reason, Path... disks) throws Exception {
        String before = checksums();
        assertThatThrownBy(() -> prepare(disks))
                .hasMessageContaining(reason)
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.code()).isEqualTo(code));
        assertThat(warnings).isEmpty();
        assertUnchanged(before);
    }

    private void assertUnchanged(String checksums) throws Exception {
        assertThat(checksums()).isEqualTo(checksums);
        assertThat(host.file(Mount.FSTAB)).hasContent(FSTAB);
        assertThat(host.file("/srv")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource(
            textBlock =
                    """
                    mkfs.ext4, of ext4,    mkfs.ext4 -qL mirach $dev
                    mkfs.xfs,  of xfs,     mkfs.xfs -q $dev
                    mkswap,    of swap,    mkswap $dev
                    sfdisk,    of dos,     echo label: dos | sfdisk $dev
                    sfdisk,    of gpt,     echo label: gpt | sfdisk $dev
                    sfdisk,    of gpt,     echo label: gpt | sfdisk $dev && dd if=/dev/zero of=$dev bs=1M count=1
                    addpart,   partitions, addpart $dev 1 2048 2048
                    pvcreate,  of LVM2,    pvcreate --devices $dev $dev
                    qemu-img,  unknown,    qemu-img create -q -f qcow2 $dev 64M
                    dd,        unknown,    echo x | dd of=$dev bs=1 seek=4000000
                    dd,        unknown,    yes | head -c 1M | dd of=$dev bs=1M seek=77
                    dd,        unknown,    echo x | dd of=$dev bs=1 seek=335544000
                    mkfs.ext4, mounted at, mkfs.ext4 -q $dev && mount -r $dev mnt
                    """)
    void aDeviceWithContentIsRefusedAndKeepsItsBytes(String program, String reason, String script)
            throws Exception {
        assumeTrue(!sh("command -v " + program + " || true").isEmpty(), "needs " + program);
        sh(script);

        assertRefused(ErrorCode.CONFLICT, reason, device);
    }

    @Test
    void aLeftoverPartitionInsideAFileSystemIsRefused() throws Exception {
        sh("mkfs.ext4 -q $dev");

        assertRefused(ErrorCode.CONFLICT, device + " has the signature of ext4", addPartition());
    }

    @ParameterizedTest
    @ValueSource(strings = {"dos", "gpt"})
    void aBlankPartitionIsFormatted(String table) throws Exception {
        assumeTrue(!sh("command -v sfdisk || true").isEmpty(), "needs sfdisk");
        sh("echo 2048,614400 | sfdisk --label " + table + " $dev");

        Path dir = prepare(addPartition()).get(0);

        sh("umount " + dir);
    }

    /** A container's /dev gets no file for a new partition. */
    private Path addPartition() throws Exception {
        sh(
                "p=/sys/class/block/${dev##*/}p1; [ -e $p ] || addpart $dev 1 2048 614400;"
                        + " mknod part b $(tr : ' ' <$p/dev)");
        return root.resolve("part");
    }

    @Test
    void aLinkOfTheNodesUserDoesNotChooseWhatRootHandsOver() throws Exception {
        sh("mkdir state etc/jobs.d && chown nobody state");
        sh(AS_NODE + "ln -s ../etc/jobs.d ../etc $dev state");

        for (String name : List.of("jobs.d", "etc/new.d", device.getFileName().toString())) {
            assertRefused(
                    ErrorCode.INVALID_ARGUMENT, "symbolic link", root.resolve("state/" + name));
        }
    }

    @Test
    void aBlankDeviceThatAProgramHasOpenIsRefused() throws Exception {
        try (RandomAccessFile guest = new RandomAccessFile(device.toFile(), "r")) {
            assertRefused(
                    ErrorCode.CONFLICT, "open in process " + ProcessHandle.current().pid(), device);
        }
    }

    @Test
    void oneBadArgumentLeavesAllDevicesUnchanged() throws Exception {
        Path alias = Files.createSymbolicLink(root.resolve("by-id"), device);

        assertRefused(ErrorCode.INVALID_ARGUMENT, "named twice", device, alias);
        assertRefused(ErrorCode.INVALID_ARGUMENT, "too small", device, newDevice("1M"));
        assertRefused(ErrorCode.INVALID_ARGUMENT, "no block device", device, Path.of(device + "x"));
    }

    @Test
    void nothingChangesWithoutTheConfirmation() throws Exception {
        String before = checksums();
        DiskPreparation plan = DiskPreparation.check(host, List.of(device), false);
        Consumer<String> refusal =
                warning -> {
                    throw new CancellationException(warning);
                };

        assertThatThrownBy(() -> plan.prepare(refusal, QUIET))
                .hasMessageContaining(device + " (320");
        assertUnchanged(before);
    }

    @Test
    void aDeviceThatGetsContentDuringTheConfirmationIsRefused() throws Exception {
        DiskPreparation plan = DiskPreparation.check(host, List.of(device), false);
        sh("mkswap $dev");
        String before = checksums();

        assertThatThrownBy(() -> plan.prepare(warnings::add, QUIET)).hasMessageContaining("swap");
        assertUnchanged(before);
    }

    @Test
    void fstabMountsEachDiskByUuidAndToleratesAMissingOne() throws Exception {
        List<Path> dirs = prepare(newDevice("320M"), device);
        sh(AS_NODE + "touch srv/mirach/disk-2/block");
        unmount(dirs.get(0));
        unmount(dirs.get(1));
        sh("wipefs -af " + devices.get(1));

        sh("grep ^UUID= etc/fstab >added && BLKID_FILE=/dev/null mount --all --fstab added");

        assertThat(warnings).hasSize(1);
        assertThat(dirs.get(1).resolve("block")).exists();
        for (String attempt : List.of("touch %s/lock", "rmdir %s")) {
            assertThatThrownBy(() -> sh(AS_NODE + attempt.formatted(dirs.get(0))))
                    .hasMessageContaining("Permission denied");
        }
    }

    @Test
    void aNodeThatRunsAsRootCannotWriteInPlaceOfItsDiskEither() throws Exception {
        host = new NodeHost(root, "root");
        Path dir = prepare(device).get(0);
        try {
            Files.createFile(dir.resolve("lock"));
            sh("umount $dev");
            assertThatThrownBy(() -> Files.createFile(dir.resolve("lock")))
                    .hasMessageContaining("not permitted");
        } finally {
            sh("umount -q $dev; chattr -i srv/mirach/disk-1");
        }
    }

    @Test
    void aSecondRunKeepsTheDataAndAsksNothing() throws Exception {
        Path dir = prepare(device).get(0);
        Files.writeString(dir.resolve("block"), "data");
        String fstab = Files.readString(host.file(Mount.FSTAB));

        assertThat(prepare(device)).containsExactly(dir);
        unmount(dir);
        assertThat(prepare(device)).containsExactly(dir);

        assertThat(dir.resolve("block")).hasContent("data");
        assertThat(host.file(Mount.FSTAB)).hasContent(fstab);
        assertThat(warnings).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"disk-1.uuid", "mkfs.ext4", "fstab", "mount", "disks.conf", "systemctl"})
    void aSecondRunFinishesWhatWasInterruptedBefore(String step) throws Exception {
        InterruptedHost interrupted = new InterruptedHost(root, "nobody", step);
        host = interrupted;
        assertThatThrownBy(() -> prepare(device))
                .hasMessageContaining("interrupted before " + step);

        Path dir = prepare(device).get(0);

        sh(AS_NODE + "touch " + dir + "/block");
        assertThat(sh("findmnt -no TARGET $dev")).isEqualTo(dir.toString());
        assertThat(host.file(Mount.FSTAB))
                .content()
                .hasLineCount(3)
                .startsWith(
                        FSTAB + "\nUUID=" + sh("blkid -po value -s UUID $dev") + " " + dir + " ");
        assertThat(host.file(Sandbox.DROP_IN))
                .hasContent("[Service]\nReadWritePaths=\"-" + dir.getParent() + "\"");
        assertThat(interrupted.done).containsOnlyOnce("mkfs.ext4").contains("systemctl");
    }

    @Test
    void aDirectoryIsGivenToTheNodeIfTheNodeCanReachIt() throws Exception {
        sh("chmod 700 mnt");
        assertRefused(ErrorCode.INVALID_ARGUMENT, "cannot enter", root.resolve("mnt/new"));

        prepare(root.resolve("mnt"));

        sh(AS_NODE + "touch mnt/block");
    }

    private DiskPreparation wiping(Path... disks) throws InterruptedException {
        return DiskPreparation.check(host, List.of(disks), true);
    }

    /** As another installation has left it, whose user had the id 4711. */
    private void makeDataDisk(Path disk, UUID cluster, String node, int id) throws Exception {
        Files.writeString(
                root.resolve("identity"),
                "{\"clusterId\":\"%s\",\"node\":\"%s\",\"dirId\":\"%s\"}"
                        .formatted(cluster, node, new UUID(2, id)));
        // A mount namespace that another process makes meanwhile would keep the disk mounted.
        sh(
                ("mkfs.ext4 -q %1$s && unshare -m sh -c 'mount %1$s mnt"
                                + " && mv identity mnt/mirach-dir.json"
                                + " && mkdir -m 700 mnt/store && echo data >mnt/store/block"
                                + " && ln -s $PWD/etc mnt/store/link && chown -hR 4711 mnt"
                                + " && touch mnt/others && chown 4712 mnt/others && umount mnt'")
                        .formatted(disk));
    }

    @Test
    void wipeFormatsADeviceWithContentUnlessItIsInUse() throws Exception {
        sh("mkfs.ext4 -q $dev && mount -r $dev mnt");
        assertThatThrownBy(() -> wiping(device)).hasMessageContaining("mounted at");
        unmount(root.resolve("mnt"));

        DiskPreparation plan = wiping(device);
        Path dir = plan.prepare(warnings::add, QUIET).get(0);
        Files.writeString(dir.resolve("block"), "data");
        wiping(device).prepare(warnings::add, QUIET);

        assertThat(plan.erasedClusters()).isEmpty();
        assertThat(warnings).singleElement().asString().contains("has the signature of ext4");
        assertThat(dir.resolve("block")).hasContent("data");
    }

    @Test
    void wipingANodesDataNamesItsClusterAndErasesOnlyWhatWasConfirmed() throws Exception {
        makeDataDisk(device, CLUSTER, "n1", 1);
        DiskPreparation plan = wiping(device);
        assertThat(plan.erasedClusters()).contains(CLUSTER.toString());
        assertThat(plan.owners()).isEmpty();

        makeDataDisk(device, new UUID(1, 2), "n1", 1);
        String before = checksums();
        assertThatThrownBy(() -> plan.prepare(warnings::add, QUIET))
                .hasMessageContaining("changed");
        assertUnchanged(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {"disk-1.uuid", "fstab", "mount", "chown"})
    void aDataDiskIsAdoptedWithoutFollowingItsLinks(String interruptedStep) throws Exception {
        makeDataDisk(device, CLUSTER, "n1", 1);
        String uuid = sh("blkid -po value -s UUID $dev");
        String before = checksums();
        assertThat(DiskPreparation.check(host, List.of(device), false).adopted())
                .containsExactly(new DiskOwner(device, CLUSTER, "n1", new UUID(2, 1)));
        assertUnchanged(before);

        host = new InterruptedHost(root, "nobody", interruptedStep);
        assertThatThrownBy(() -> prepare(device)).hasMessageContaining("interrupted");
        Path dir = prepare(device).get(0);

        assertThat(warnings).isEmpty();
        assertThat(sh(AS_NODE + "cat " + dir + "/store/block")).isEqualTo("data");
        assertThat(sh("find etc ! -user root")).isEmpty();
        assertThat(sh("find " + dir + " ! -user nobody")).isEqualTo(dir + "/others");
        assertThat(Mount.atBoot(host)).containsOnlyOnce(new Mount("UUID=" + uuid, dir));
        assertThat(Path.of(dir + ".uuid")).hasContent(uuid);
    }

    @Test
    void disksOfTwoClustersOrNodesAndCopiesAreRefusedWithTheirOwners() throws Exception {
        Path other = newDevice("320M");
        makeDataDisk(device, CLUSTER, "n1", 1);

        makeDataDisk(other, new UUID(1, 2), "n1", 2);
        assertRefused(
                ErrorCode.CONFLICT,
                other + " holds data of node n1 of cluster " + new UUID(1, 2),
                device,
                other);
        makeDataDisk(other, CLUSTER, "n2", 2);
        assertRefused(ErrorCode.CONFLICT, device + " holds data of node n1", device, other);
        makeDataDisk(other, CLUSTER, "n1", 1);
        assertRefused(ErrorCode.CONFLICT, device + " and " + other + " are copies", device, other);
    }

    @Test
    void anEncryptedDiskMustBeUnlockedFirst() throws Exception {
        sh("printf 'LUKS\\272\\276\\0\\1' | dd of=$dev");

        assertThatThrownBy(() -> prepare(device))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.remedy()).contains("cryptsetup open"));
    }

    @Test
    void aReleasedDiskKeepsItsDataAndAnErasedOneIsBlank() throws Exception {
        makeDataDisk(device, CLUSTER, "n1", 1);
        Path dir = prepare(device).get(0);
        PreparedDevices prepared = new PreparedDevices(host);

        assertThat(prepared.release(Path.of("/"))).isFalse();
        assertThat(prepared.release(dir)).isTrue();
        assertThat(prepared.inUse()).isEmpty();
        assertThat(host.file(Mount.FSTAB)).hasContent(FSTAB);
        assertThat(prepared.erase(dir)).as("it is not mounted").isEmpty();
        assertThat(prepare(device).get(0).resolve("store/block")).hasContent("data");

        assertThat(prepared.erase(dir)).contains(device);
        assertThat(host.file(Mount.FSTAB)).hasContent(FSTAB);
        assertThat(DiskPreparation.describeDevice(host, device)).endsWith("is blank and unused");
    }

    @Test
    void aDiskIsErasedThoughAnotherMountNamespaceHasCopiedItsMount() throws Exception {
        Path dir = prepare(device).get(0);
        Process other = new ProcessBuilder("unshare", "-m", "sh", "-c", "echo; read _").start();
        try {
            assertThat(other.getInputStream().read()).isEqualTo('\n');

            assertThat(new PreparedDevices(host).erase(dir)).contains(device);
        } finally {
            other.destroy();
        }
        assertThat(DiskPreparation.describeDevice(host, device)).endsWith("is blank and unused");
    }
}
