package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.protocol.HttpEndpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach csi storage-agent}. */
@Command(
        name = "storage-agent",
        description = {
            "Run the sidecar of a storage pod until SIGTERM.",
            "The Helm chart starts it. It forms or joins the cluster, publishes the driver's token and CA, and answers the readiness probe on port 7479."
        },
        footer = {"", "Example:", "  mirach csi storage-agent"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
public final class AgentCommand implements Callable<Integer> {
    private static final int PROBE_PORT = 7479;
    private static final int HTTP_PORT = 7480;

    @Spec CommandSpec spec;

    @Option(
            names = "--placement-groups",
            paramLabel = "N",
            description =
                    "A fixed number for the default pool of a new cluster. By default the number grows with the disks.")
    int placementGroups;

    @Override
    public Integer call() throws IOException, InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        Kubernetes kubernetes = new Kubernetes(context.environment());
        Path socket = new ClusterChoice(context, Optional.empty()).socket();
        Agent agent = new Agent(socket, placementGroups, kubernetes::secret, kubernetes::configMap);
        Ports.answerProbes(PROBE_PORT, agent::isReady);
        Ports.relayLoopback(
                HTTP_PORT,
                () -> HttpEndpoint.parse(AdminClient.ofSocket(socket).node().httpAddress()));
        while (true) {
            agent.round();
            context.clock().pause(Duration.ofSeconds(agent.isReady() ? 5 : 2));
        }
    }
}
