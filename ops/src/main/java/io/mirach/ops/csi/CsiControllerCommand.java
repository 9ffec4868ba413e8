package io.mirach.ops.csi;

import io.mirach.admin.AdminClient;
import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCommand;
import io.mirach.config.ConfigText;
import io.mirach.ops.csi.controller.Cluster;
import io.mirach.ops.csi.controller.ControllerService;
import io.mirach.ops.csi.controller.Upkeep;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.SocketServer;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.NodeNames;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Token;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach csi controller}. */
@Command(
        name = "controller",
        description = {
            "Run the CSI controller service until SIGTERM.",
            "It creates, publishes and deletes volumes for the Kubernetes sidecars."
        },
        footer = {
            "",
            "Example:",
            "  mirach csi controller --socket /csi/csi.sock --endpoint node1:7480 --ca ca.pem --token-file token"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class CsiControllerCommand implements Callable<Integer> {
    private static final int REFRESH_SECONDS = 10;

    @Spec CommandSpec spec;

    @Option(
            names = "--socket",
            required = true,
            paramLabel = "PATH",
            description = "The Unix socket to listen on.")
    Path socket;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description =
                    "HTTP addresses of nodes, HOST:PORT[,HOST:PORT...]. Default: MIRACH_ENDPOINT, else the dev cluster or the login.")
    Optional<String> endpoint = Optional.empty();

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "A file with a service account token (role platform). The file is"
                            + " reloaded when the token is rejected. Default: MIRACH_TOKEN, or else"
                            + " the saved login.")
    Optional<Path> tokenFile = Optional.empty();

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "The cluster's CA, in PEM. Default: MIRACH_CA.")
    Optional<Path> authority = Optional.empty();

    @Override
    public Integer call() throws InterruptedException {
        CliContext context = MirachCommand.contextOf(spec);
        Cluster cluster = new Cluster(() -> connect(context));
        // Storage pods change their addresses, and a fence may be needed while DNS is down.
        Scheduler.timer("names")
                .scheduleWithFixedDelay(
                        NodeNames.SHARED::refresh, 0, REFRESH_SECONDS, TimeUnit.SECONDS);
        SocketServer server =
                new SocketServer(
                        socket, Rpc.identity(), ControllerService.of(cluster, context.clock()));
        return Serving.run(
                spec,
                new Upkeep(cluster, context.clock()),
                Upkeep.INTERVAL,
                new CompletableFuture<>(),
                server);
    }

    private AdminClient connect(CliContext context) {
        Map<String, String> environment = new HashMap<>(context.environment());
        tokenFile.ifPresent(file -> environment.put("MIRACH_TOKEN", token(file)));
        authority.ifPresent(file -> environment.put("MIRACH_CA", file.toString()));
        return new ClusterChoice(
                        new CliContext(
                                environment,
                                context.home(),
                                false,
                                context.clock(),
                                InputStream.nullInputStream()),
                        endpoint)
                .client();
    }

    private static String token(Path file) {
        String text = ConfigText.read(file).strip();
        if (Token.parse(text).isEmpty()) {
            throw new MirachException(ErrorCode.INVALID_CONFIG, file + " holds no token")
                    .withRemedy("mirach token create NAME --role platform --project PROJECT");
        }
        return text;
    }
}
