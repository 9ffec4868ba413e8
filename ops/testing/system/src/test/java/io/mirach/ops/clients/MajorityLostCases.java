package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.ops.chaos.cluster.Gateway;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Two of three nodes are gone: one gateway waits, as it does by default, and another one was told
 * to give requests up. Real processes, and QEMU's own NBD client.
 */
abstract class MajorityLostCases {
    private static final Duration SOON = Duration.ofMinutes(2);

    @Test
    void requestsWaitForTheMajorityOrFailWithEioAfterTheirTime() throws Exception {
        RealClient.require("qemu-io");
        TestCluster cluster = SharedCluster.get();
        try (Gateway impatient = cluster.startGateway("impatient-gateway", "io-timeout: 4s")) {
            cluster.mirach("volume", "create", "impatient", "--size", "16MiB");
            cluster.mirach("volume", "create", "unopened", "--size", "16MiB");
            // Ordered ones stay attached: without a majority nothing can be attached anew.
            cluster.mirach("attach", "demo", "--gateway", cluster.gateway().name());
            cluster.mirach("attach", "impatient", "--gateway", "impatient-gateway");
            String waiting = cluster.uri("demo");
            String limited = impatient.uriText("impatient");
            qemuIo(Clients.NEWEST, limited, "write -P 1 0 64k").run(SOON);

            cluster.killNode(2);
            cluster.killNode(3);
            try (Command.Running patient =
                            qemuIo(Clients.NEWEST, waiting, "write -P 2 0 64k").start();
                    Command.Running opening =
                            qemuIo(cluster.uri("unopened"), "read 0 4k").start()) {
                for (String request : List.of("write -P 3 0 64k", "read 0 4k")) {
                    List<Command.Running> both =
                            Stream.of(Clients.values())
                                    .map(clients -> qemuIo(clients, limited, request).start())
                                    .toList();
                    for (Command.Running client : both) {
                        Command.Result failed = client.end(SOON);
                        assertThat(failed.output()).contains("Input/output error");
                        assertThat(failed.exitCode()).isNotZero();
                    }
                }
                assertThat(patient.process().isAlive()).as("it still waits").isTrue();
                assertThat(opening.process().isAlive()).as("so does an open").isTrue();

                cluster.startNode(2);
                assertThat(patient.end(SOON).exitCode()).isZero();
                assertThat(opening.end(SOON).exitCode()).isZero();
            }
            qemuIo(waiting, "read -P 2 0 64k").run(SOON);
            // What was given up may have taken effect meanwhile; never after this one.
            qemuIo(limited, "write -P 4 0 64k").run(SOON);
            qemuIo(limited, "read -P 4 0 64k").run(SOON);
            assertThat(impatient.isAlive()).isTrue();
        }
    }

    private static Command qemuIo(String uri, String request) {
        return qemuIo(Clients.INSTALLED, uri, request);
    }

    private static Command qemuIo(Clients clients, String uri, String request) {
        return clients.command("qemu-io", "-f", "raw", "-c", request, uri);
    }
}
