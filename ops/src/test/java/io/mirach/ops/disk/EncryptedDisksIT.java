package io.mirach.ops.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.server.node.dir.DirEncryption;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With loop devices and cryptsetup. A temporary directory holds /etc and /srv. */
class EncryptedDisksIT {
    private static final PrintWriter QUIET = new PrintWriter(Writer.nullWriter());
    private static final String FOREIGN =
            "# the administrator's\nswap /dev/sda2 /dev/urandom swap\n";

    @TempDir static Path safe;
    private static RecoveryKeyPair key;
    private static RecoveryKeyPair second;

    @TempDir Path root;
    private final List<Path> loops = new ArrayList<>();
    private MapperlessHost host;
    private EncryptedDisks disks;
    private Path device;

    @BeforeAll
    static void makeKeys() throws Exception {
        NodeHost machine = new NodeHost(Path.of("/"), "nobody");
        assumeTrue(
                NodeHost.isRoot()
                        && Files.exists(Path.of("/dev/loop-control"))
                        && !machine.run("sh", "-c", "command -v cryptsetup || true").isEmpty(),
                "needs root, loop devices and cryptsetup");
        String id = new RecoveryKeyFolder(machine, safe).save(QUIET).id();
        key = RecoveryKeyPair.read(safe.resolve("mirach-recovery-" + id + ".pem"));
        Path other = safe.resolve("by-openssl");
        machine.run("openssl", "genrsa", "-out", other.toString(), "4096");
        second = RecoveryKeyPair.read(other);
    }

    @BeforeEach
    void makeHost() throws Exception {
        host = new MapperlessHost(root);
        disks = new EncryptedDisks(host);
        sh("chmod 755 . && mkdir -p etc mnt dev/disk/by-uuid");
        Files.writeString(host.file(LuksDisk.CRYPTTAB), FOREIGN);
        device = newDevice();
    }

    @AfterEach
    void detach() throws Exception {
        sh(
                "umount -q mnt etc srv/mirach/disk-?; for m in dev/mapper/*; do losetup -d $m; done; true");
        for (Path loop : loops) {
            sh("losetup -d " + loop);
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

    private Path newDevice() throws Exception {
        loops.add(
                Path.of(
                        sh(
                                "f=$(mktemp -p .) && truncate -s 320M $f && flock /dev/loop-control losetup -fP --show $f")));
        return loops.get(loops.size() - 1);
    }

    private Path prepare(Path disk, boolean wipe) throws InterruptedException {
        return DiskPreparation.check(host, List.of(disk), wipe, Optional.of(key::publicHalf))
                .prepare(warning -> {}, QUIET)
                .get(0);
    }

    @ParameterizedTest
    @CsvSource({"false, gone", "true, kept"})
    void aUsedDiskLosesItsPlaintextUnlessTheUserSkipsThat(boolean skip, String plaintext)
            throws Exception {
        sh("yes plaintext | dd of=$dev bs=1M seek=290 count=8 iflag=fullblock conv=fsync");
        DiskPreparation plan =
                DiskPreparation.check(host, List.of(device), true, Optional.of(key::publicHalf));
        if (skip) {
            plan.skipOverwrite();
        }
        plan.prepare(warning -> {}, QUIET);
        assertThat(sh("grep -qa plaintext $dev && echo kept || echo gone")).isEqualTo(plaintext);
    }

    private Path prepareWithData() throws Exception {
        Path dir = prepare(device, false);
        Files.writeString(
                dir.resolve(DiskOwner.FILE),
                "{\"clusterId\":\"%1$s\",\"node\":\"n1\",\"dirId\":\"%1$s\"}"
                        .formatted(new UUID(1, 1)));
        Files.writeString(dir.resolve("block"), "data");
        sh("ln -s $dev dev/disk/by-uuid/" + luks().uuid());
        return dir;
    }

    private LuksDisk luks() throws Exception {
        return LuksDisk.on(host, device).orElseThrow();
    }

    private void reinstall(Path dir) throws Exception {
        new PreparedDevices(host).release(dir);
        sh("rm -r etc/mirach srv");
    }

    /** The header and the start of the file system, and all system files, stay as they are. */
    private void assertRefused(String reason, ThrowingCallable command) throws Exception {
        String state =
                "head -c 24M $dev | cksum; find etc srv -xdev -type f -exec cksum {} + 2>&1 | sort; ls dev/mapper";
        sh("sync -f srv/mirach/disk-1 2>/dev/null; true");
        String before = sh(state);
        assertThatThrownBy(command).hasMessageContaining(reason);
        assertThat(sh(state)).isEqualTo(before);
    }

    @Test
    void theManualsCommandsOpenADiskWithOnlyTheRecoveryKey() throws Exception {
        Path dir = prepare(device, false);
        LuksDisk luks = luks();

        assertThat(sh("cryptsetup luksDump $dev"))
                .contains("aes-xts-plain64", "512 bits", "pbkdf2", "sector: 512");
        assertThat(sh("stat -c %a etc/mirach/disk-keys etc/mirach/disk-keys/*"))
                .isEqualTo("700\n600");
        assertThat(host.file(LuksDisk.CRYPTTAB))
                .content()
                .startsWith(FOREIGN + "mirach-%1$s UUID=%1$s ".formatted(luks.uuid()))
                .contains("discard,nofail,headless");
        assertThat(Mount.atBoot(host)).containsExactly(new Mount(luks.source(), dir));
        assertThat(DirEncryption.recoveryKeyOf(dir)).contains(key.publicHalf().id());
        String recipe =
                Files.readString(Path.of("../docs/disk-encryption.md"))
                        .replaceFirst("(?s).*```\n(cryptsetup token export.*?) rescued\n.*", "$1")
                        .replace("/dev/nvme1n1", "$dev")
                        .replace("/media/safe", safe.toString());
        sh("rm -r etc/mirach; " + recipe + " --test-passphrase");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "disk-1.uuid",
                "cryptsetup luksFormat",
                "cryptsetup token",
                "cryptsetup open --allow",
                "mkfs.ext4",
                "disk-1.recovery-key",
                "crypttab",
                "fstab",
                "mount"
            })
    void aSecondRunFinishesWhatWasInterruptedBefore(String step) throws Exception {
        host.failing = step;
        assertThatThrownBy(() -> prepare(device, false)).hasMessageContaining("interrupted");
        sh("for m in dev/mapper/*; do losetup -d $m && rm $m; done; true");

        Path dir = prepare(device, false);

        assertThat(host.done).filteredOn(call -> call.startsWith("mkfs.ext4")).hasSize(1);
        assertThat(host.file(LuksDisk.CRYPTTAB)).content().hasLineCount(3);
        assertThat(Mount.atBoot(host)).hasSize(1);
        Files.writeString(dir.resolve("block"), "data");
        reinstall(dir);
        assertThat(disks.unlock(device, key, QUIET).resolve("block")).hasContent("data");
    }

    @Test
    void aHeaderThatNeverGotItsKeyslotIsMadeAgain() throws Exception {
        host.failing = "cryptsetup token";
        assertThatThrownBy(() -> prepare(device, false)).hasMessageContaining("interrupted");
        assertThatThrownBy(
                        () ->
                                DiskPreparation.check(host, List.of(device), false)
                                        .prepare(warning -> {}, QUIET))
                .hasMessageContaining("no recovery key");
        sh("cryptsetup erase -q $dev");

        assertThat(prepare(device, false)).hasFileName("disk-1");
    }

    @Test
    void aDiskThatMayHoldDataIsNeverFormatted() throws Exception {
        Path dir = prepareWithData();
        assertThat(prepare(device, true).resolve("block")).hasContent("data");
        new PreparedDevices(host).release(dir);
        assertThat(host.file(LuksDisk.CRYPTTAB)).hasContent(FOREIGN);
        assertRefused("holds data of node n1", () -> prepare(device, true));
        assertThat(DiskPreparation.describeDevice(host, device)).contains("data of node n1");

        sh("dd if=/dev/zero of=$dev bs=1M seek=16 count=1 conv=fsync");
        assertRefused("no ext4", () -> prepare(device, true));
        Files.writeString(luks().keyFile(), "damaged");
        assertRefused("cannot unlock", () -> prepare(device, true));
        reinstall(dir);
        assertRefused("cannot unlock", () -> prepare(device, true));
        assertThatThrownBy(() -> disks.unlock(device, key, QUIET)).hasMessageContaining("no ext4");
        assertThat(luks().whyLocked(device)).as("it can be repaired now").isEmpty();
    }

    @Test
    void onlyTheNewestRecoveryKeyRestoresAKeyFile() throws Exception {
        Path dir = prepareWithData();
        disks.rewrap(second.publicHalf(), QUIET);
        assertThat(disks.recoveryKeys()).containsExactly(second.publicHalf().id());
        assertThat(disks.whyLockedAtBoot(dir)).isEmpty();

        Files.writeString(luks().keyFile(), "damaged");
        assertThat(disks.whyLockedAtBoot(dir)).isPresent();
        assertThatThrownBy(() -> disks.rewrap(key.publicHalf(), QUIET))
                .hasMessageContaining("keep their recovery key");
        assertThatThrownBy(() -> disks.unlock(device, second, QUIET))
                .hasMessageContaining("does not open");
        Files.delete(luks().keyFile());
        assertThat(disks.unlock(device, second, QUIET)).as("while it is mounted").isEqualTo(dir);

        reinstall(dir);
        assertRefused(second.publicHalf().id(), () -> disks.unlock(device, key, QUIET));
        assertThat(disks.unlock(device, second, QUIET).resolve("block")).hasContent("data");
        assertThat(DiskPreparation.check(host, List.of(device), false).owners())
                .extracting(DiskOwner::disk)
                .containsExactly(device);
    }

    @Test
    void anErasedDiskStaysShutAndCanBeUsedAgain() throws Exception {
        Path dir = prepareWithData();
        Files.copy(luks().keyFile(), root.resolve("copy"));
        EncryptedDisks.Erasure plan = disks.planErasure(dir);
        assertThat(plan).isEqualTo(disks.planErasure(device));
        assertThat(plan.owner()).isPresent();

        disks.erase(plan);

        assertThat(host.file(LuksDisk.KEYS)).isEmptyDirectory();
        assertThat(host.file(LuksDisk.CRYPTTAB)).hasContent(FOREIGN);
        assertThatThrownBy(() -> sh("cryptsetup open --test-passphrase -d copy $dev"));
        assertRefused("was erased", () -> disks.unlock(device, key, QUIET));
        assertRefused("not blank", () -> prepare(device, false));
        Path next = prepare(device, true);
        assertThat(next).hasFileName("disk-2");

        assertThat(new PreparedDevices(host).erase(next)).contains(device);
        assertThat(host.file(LuksDisk.KEYS)).isEmptyDirectory();
        assertThat(DiskPreparation.describeDevice(host, device)).endsWith("is blank and unused");
    }

    @Test
    void aDeadDiskLosesOnlyItsKeyFile() throws Exception {
        Path dir = prepareWithData();
        new PreparedDevices(host).release(dir);
        sh("rm dev/disk/by-uuid/*");

        disks.erase(disks.planErasure(dir));

        assertThat(host.file(LuksDisk.KEYS)).isEmptyDirectory();
        assertThat(disks.unlock(device, key, QUIET).resolve("block")).hasContent("data");
    }

    @Test
    void nothingUnencryptedIsPreparedBesideEncryptedDisks() throws Exception {
        Path plain = newDevice();
        DiskPreparation.check(host, List.of(plain), false).prepare(warning -> {}, QUIET);
        assertRefused("prepared without encryption", () -> prepare(plain, true));
        assertRefused("no disk that Mirach has encrypted", () -> disks.planErasure(plain));
        sh("mount " + plain + " mnt");
        assertRefused("not on LUKS", () -> prepare(root.resolve("mnt/new"), false));

        prepare(device, false);
        Path blank = newDevice();
        assertThatThrownBy(() -> DiskPreparation.check(host, List.of(blank), false))
                .hasMessageContaining("no recovery key");
    }

    @Test
    void keysAreKeptOffTheDiskThatTheyOpen() throws Exception {
        // A container's /dev gets no file for a new partition.
        sh(
                "addpart $dev 1 2048 40960 && addpart $dev 2 43008 600000 && for n in 1 2; do"
                        + " mknod part$n b $(tr : ' ' </sys/class/block/${dev##*/}p$n/dev); done"
                        + " && mkfs.ext4 -q part1 && mount part1 mnt");
        Path beside = root.resolve("part2");
        Path medium = root.resolve("mnt");
        assertThatThrownBy(() -> RecoveryKeyFolder.check(host, medium, List.of(beside)))
                .hasMessageContaining("same disk");
        assertThatThrownBy(() -> RecoveryKeyFolder.check(host, root, List.of()))
                .hasMessageMatching(".*(system disk|in memory).*");
        assertThatThrownBy(() -> RecoveryKeyFolder.check(host, medium.resolve("x"), List.of()))
                .hasMessageContaining("no directory");

        sh("cp " + safe + "/*.pem mnt");
        assertThat(RecoveryKeyFolder.check(host, medium, List.of()).save(QUIET))
                .isEqualTo(key.publicHalf());
        sh("echo damaged >mnt/mirach-recovery-1.pem");
        assertThatThrownBy(() -> RecoveryKeyFolder.check(host, medium, List.of()))
                .hasMessageContaining("several");

        sh("mount --bind mnt etc");
        assertThatThrownBy(() -> prepare(beside, false)).hasMessageContaining("also have its key");
    }
}
