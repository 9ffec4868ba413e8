package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * QEMU's block layer, told to reconnect, sees a pause when its gateway is killed and comes back.
 */
abstract class GatewayRestartCases {
    private static final Duration SOON = Duration.ofSeconds(90);

    @TempDir Path folder;

    /** qemu-io, which takes a command only once the one before it is done. */
    private static final class QemuIo implements AutoCloseable {
        private static final String PROMPT = "qemu-io> ";

        private final Path output;
        private final Process process;
        private final Writer commands;

        QemuIo(Clients clients, Path folder, String options) throws IOException {
            output = folder.resolve("qemu-io.out");
            process =
                    new ProcessBuilder(
                                    clients.words(
                                            List.of(
                                                    "qemu-io",
                                                    "-t",
                                                    "none",
                                                    "--image-opts",
                                                    options)))
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile())
                            .start();
            commands = process.outputWriter(StandardCharsets.US_ASCII);
        }

        void begin(String command) throws IOException {
            commands.write(command + "\n");
            commands.flush();
        }

        String output() throws IOException {
            return Files.readString(output);
        }

        void awaitDone(int count) {
            Awaitility.await()
                    .atMost(SOON)
                    .until(
                            () ->
                                    !process.isAlive()
                                            || output().split("65536/65536 bytes", -1).length
                                                    > count);
        }

        /** For a command that says nothing but the next prompt. */
        void runSilently(String command) throws IOException {
            Awaitility.await().atMost(SOON).until(() -> output().endsWith(PROMPT));
            int prompts = output().split(PROMPT, -1).length;
            begin(command);
            Awaitility.await()
                    .atMost(SOON)
                    .until(() -> output().split(PROMPT, -1).length > prompts);
        }

        @Override
        public void close() {
            process.destroyForcibly();
        }
    }

    /** Also when the gateway hangs up, so that the client learns of another size. */
    @ParameterizedTest
    @EnumSource
    void requestsWaitForTheGatewayToComeBack(Clients clients) throws Exception {
        RealClient.require("qemu-io");
        TestCluster cluster = SharedCluster.get();
        String volume = clients.own("restarted");
        cluster.mirach("volume", "create", volume, "--size", "10GiB");
        String image =
                "driver=nbd,server.type=unix,server.path="
                        + cluster.dir().resolve("nbd.sock")
                        + ",reconnect-delay=120,export="
                        + volume;
        try (QemuIo client = new QemuIo(clients, folder, image)) {
            client.begin("write -P 0x11 0 64k");
            client.awaitDone(1);
            cluster.gateway().kill();
            client.begin("write -P 0x22 64k 64k");
            cluster.gateway().start();
            client.awaitDone(2);
            client.begin("read -P 0x11 0 64k");
            client.awaitDone(3);
            client.begin("read -P 0x22 64k 64k");
            client.awaitDone(4);
            cluster.mirach("volume", "resize", volume, "11GiB", "--reconnect");
            Path log = cluster.gateway().log();
            Awaitility.await()
                    .atMost(SOON)
                    .until(
                            () ->
                                    Files.readString(log)
                                            .matches(
                                                    "(?s).*hanging up [^\\n]* on "
                                                            + volume
                                                            + ":.*"));
            client.begin("read -P 0x11 0 64k");
            client.awaitDone(5);
            client.runSilently("truncate 11G");
            client.begin("write -P 0x33 10G 64k");
            client.awaitDone(6);
            client.begin("quit");
            assertThat(client.process.waitFor(30, TimeUnit.SECONDS)).isTrue();
            assertThat(client.output())
                    .doesNotContainIgnoringCase("error")
                    .doesNotContain("failed");
            assertThat(client.output().split("65536/65536 bytes", -1)).hasSize(7);
            assertThat(client.process.exitValue()).isZero();
        }
    }
}
