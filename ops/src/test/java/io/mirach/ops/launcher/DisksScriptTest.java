package io.mirach.ops.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.host.HostIdentity;
import io.mirach.host.KeptDisks;
import io.mirach.host.Machine;
import io.mirach.host.NvmeHost;
import io.mirach.model.NvmeAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/mirach-disks} on a made-up host, whose programs only tell. */
@EnabledOnOs(OS.LINUX)
class DisksScriptTest {
    @TempDir Path root;

    private Path put(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        return Files.writeString(root.resolve(file), text);
    }

    private void program(String name, String text) throws IOException {
        assertThat(put("bin/" + name, "#!/bin/sh\n" + text).toFile().setExecutable(true)).isTrue();
    }

    private String run(String action) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder("bin/mirach-disks", action).redirectErrorStream(true);
        builder.environment().put("MIRACH_ROOT", root.toString());
        builder.environment().put("PATH", root.resolve("bin") + ":" + System.getenv("PATH"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }

    private static String path(String subsystem, int port) {
        return NvmeHost.options(
                new HostIdentity("nqn.host", new UUID(0, 1)),
                subsystem,
                NvmeAddress.parse("nvme://127.0.0.1:" + port));
    }

    @Test
    void itAddsThePathsThatTheKernelLacks() throws Exception {
        KeptDisks kept = new KeptDisks(new Machine(root));
        UUID cluster = new UUID(0, 2);
        kept.keep(
                cluster,
                "a",
                new UUID(0, 3),
                List.of(path("nqn.a", 442), path("nqn.a", 4420)),
                true);
        kept.keep(cluster, "b", new UUID(0, 4), List.of(path("nqn.b", 4420)), false);
        put("etc/nvme/hostnqn", "nqn.host\r\n");
        put("sys/class/nvme/nvme0/subsysnqn", "nqn.a\n");
        put("sys/class/nvme/nvme0/address", "traddr=127.0.0.1,trsvcid=4420,src_addr=127.0.0.1\n");
        program("sleep", "echo pause $1; exit 1");
        program("modprobe", "exit 1");
        program("date", "echo 0");
        assertThat(run("keep")).contains("cannot connect nqn=nqn.b", "pause 2");

        Path fabrics = put("dev/nvme-fabrics", "");
        assertThat(run("keep")).contains("pause 10");
        assertThat(Files.readAllLines(fabrics))
                .containsExactly(path("nqn.a", 442), path("nqn.b", 4420));
    }

    @Test
    void aSilentGatewayGetsOneAttemptARoundAndItsDisksTakeTurns() throws Exception {
        KeptDisks kept = new KeptDisks(new Machine(root));
        for (int i = 0; i < 2; i++) {
            List<String> paths = List.of(path("nqn." + i, 4420), path("nqn." + i, 442));
            kept.keep(new UUID(0, 2), "v" + i, new UUID(0, i), paths, true);
        }
        put("etc/nvme/hostnqn", "nqn.host\n");
        program("modprobe", "echo attempt");
        program("date", "cd $MIRACH_ROOT; echo 123456789 >>clock; wc -c <clock");
        program("sleep", "cd $MIRACH_ROOT; echo pause; echo >>rounds; [ $(wc -l <rounds) -lt 4 ]");

        assertThat(run("keep").replaceAll("cannot connect nqn=([^,]+).*", "$1"))
                .isEqualToNormalizingWhitespace(
                        """
                        attempt nqn.0 attempt nqn.0 pause
                        attempt nqn.1 attempt nqn.1 pause
                        pause
                        attempt attempt pause
                        """);
    }

    @Test
    void guestsStopBeforeTheirDisksAndWhatServesThem() throws IOException {
        for (String unit : List.of("disks", "gateway", "node")) {
            assertThat(Files.readAllLines(Path.of("packaging/systemd/mirach-" + unit + ".service")))
                    .filteredOn(line -> line.startsWith("Before="))
                    .flatMap(line -> List.of(line.split("[= ]")))
                    .contains("libvirt-guests.service", "pve-guests.service", "pve-ha-lrm.service");
        }
    }

    @Test
    void onlyAtShutdownItUnmountsAndThenDisconnectsOurDisksAlone() throws Exception {
        List<String> models = List.of("Samsung SSD", "Mirach db");
        for (int i = 0; i < models.size(); i++) {
            put("sys/class/nvme/nvme" + i + "/model", models.get(i));
            put("sys/block/nvme" + i + "n1/device/model", models.get(i));
            put("dev/nvme" + i + "n1", "");
        }
        program("sleep", "exec /bin/sleep 0.1");
        program("lsblk", "echo $3 $3p1");
        program("findmnt", "case $2 in *p1) ;; *) exit 1 ;; esac");
        program("umount", "echo unmounted $4");
        program("systemctl", "echo running");
        assertThat(run("shutdown")).isEmpty();

        program("systemctl", "echo stopping");
        assertThat(run("shutdown")).isEqualTo("unmounted /dev/nvme1n1p1\ndisconnected nvme1\n");
        assertThat(root.resolve("sys/class/nvme/nvme1/delete_controller")).hasContent("1");
    }

    @Test
    void aSecretGoesOnlyToAKernelThatUsesItAndIsHidden() throws Exception {
        String line = path("nqn.a", 4420) + ",dhchap_secret=DHHC";
        put("etc/mirach/disks/a.conf", line + "\n");
        put("etc/nvme/hostnqn", "nqn.host\n");
        program("sleep", "exit 1");
        Path controllers = put("sys/class/nvme-fabrics/ctl/uevent", "").getParent();
        Path fabrics = put("dev/nvme-fabrics", "");
        assertThat(run("keep")).contains("NVMe authentication").doesNotContain("DHHC");
        assertThat(fabrics).isEmptyFile();

        put("sys/bus/workqueue/devices/nvme-auth-wq/uevent", "");
        assertThat(run("keep")).doesNotContain("DHHC");
        assertThat(fabrics).hasContent(line);
        assertThat(Files.getPosixFilePermissions(controllers))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));
    }

    @Test
    void aCopyWithAnotherNqnDoesNotConnectAsTheOriginal() throws Exception {
        new KeptDisks(new Machine(root))
                .keep(new UUID(0, 2), "a", new UUID(0, 3), List.of(path("nqn.a", 4420)), true);
        put("etc/nvme/hostnqn", "nqn.copy\n");
        program("sleep", "exit 1");
        Path fabrics = put("dev/nvme-fabrics", "");
        run("keep");
        assertThat(Files.readAllLines(fabrics)).isEmpty();
    }
}
