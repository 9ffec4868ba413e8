package io.mirach.ops.csi;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.ops.clients.Command;
import io.mirach.raft.LoopbackPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A node in QEMU. The plug-in runs in it with a mount namespace of its own, as in a container. Its
 * gateway runs outside, and socat brings that to the guest's loopback.
 */
final class CsiGuest implements AutoCloseable {
    private static final String EXIT = "MIRACH-GUEST exit ";

    final int plugInPort = LoopbackPorts.findFree(1);
    private final Process qemu;
    private final BufferedReader answers;

    /** Begins to boot, with the key of node {@code a}. */
    CsiGuest(Path folder, String kernel) throws IOException {
        String initramfs = folder.resolve("guest.cpio").toString();
        Command.of(
                        "sh",
                        "src/test/resources/csi-guest.sh",
                        kernel,
                        initramfs,
                        System.getProperty("java.home"),
                        System.getProperty("mirach.home"),
                        folder.resolve("a").toString())
                .run(CsiCluster.LIMIT);
        qemu =
                new ProcessBuilder(
                                "qemu-system-x86_64",
                                "-accel",
                                "tcg",
                                "-m",
                                "1536",
                                "-no-reboot",
                                "-display",
                                "none",
                                "-kernel",
                                kernel,
                                "-initrd",
                                initramfs,
                                "-append",
                                "console=ttyS0 panic=-1 no_timer_check mitigations=off mirach.step=obey",
                                "-serial",
                                "file:" + folder.resolve("console"),
                                "-serial",
                                "stdio",
                                "-nic",
                                "user,model=virtio-net-pci,net=10.0.0.0/24,hostfwd=tcp:127.0.0.1:"
                                        + plugInPort
                                        + "-:9000")
                        .redirectErrorStream(true)
                        .start();
        answers = qemu.inputReader(StandardCharsets.UTF_8);
    }

    void prepare(int gatewayPort) throws IOException {
        answer("boot");
        run(
                "ip link set lo up; insmod /loop.ko; mkdir -p /k /run/udev; mount -t tmpfs none /k; /opt/bin/mount --make-shared /k");
        inBackground(
                "/opt/bin/socat TCP-LISTEN:9000,fork,reuseaddr,nodelay UNIX:/csi.sock 2>/dev/null");
        inBackground(
                "/opt/bin/socat TCP-LISTEN:%d,fork,reuseaddr,nodelay TCP:10.0.0.2:%<d,nodelay 2>/dev/null"
                        .formatted(gatewayPort));
        startPlugIn();
    }

    private void inBackground(String line) throws IOException {
        run(line + " >>/log & true");
    }

    /** After kill -9 of the one before, if there is one. */
    void startPlugIn() throws IOException {
        run(
                "if [ -f /pid ]; then kill -9 $(cat /pid); fi; : >/out;"
                        + " PATH=/opt/bin:/bin JAVA_HOME=/opt/java /opt/bin/unshare --mount --propagation unchanged /opt/mirach/bin/mirach csi node --socket /csi.sock --node-name a --state-dir /state >/out 2>>/log &"
                        + " echo $! >/pid; until [ -s /out ]; do kill -0 $! || { cat /log; false; }; sleep 1; done");
    }

    /** Runs a line in {@code sh -e}, which must succeed, and returns what it printed. */
    String run(String line) throws IOException {
        qemu.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        qemu.getOutputStream().flush();
        return answer(line);
    }

    private String answer(String what) throws IOException {
        // A read cannot be interrupted, so a guest that hangs is ended.
        CompletableFuture<Void> done = new CompletableFuture<>();
        done.orTimeout(2 * CsiCluster.LIMIT.toSeconds(), TimeUnit.SECONDS)
                .exceptionally(
                        late -> {
                            close();
                            return null;
                        });
        StringBuilder output = new StringBuilder();
        String line;
        for (line = answers.readLine();
                line != null && !line.startsWith(EXIT);
                line = answers.readLine()) {
            output.append(line).append('\n');
        }
        done.complete(null);
        assertThat(line).as("%s%n%s", what, output).isEqualTo(EXIT + 0);
        return output.toString().strip();
    }

    @Override
    public void close() {
        qemu.destroyForcibly().onExit().join();
    }
}
