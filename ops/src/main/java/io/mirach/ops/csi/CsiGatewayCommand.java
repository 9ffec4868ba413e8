package io.mirach.ops.csi;

import io.mirach.cli.CliContext;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.MirachCli;
import io.mirach.cli.MirachCommand;
import io.mirach.model.NvmeAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach csi gateway}: writes a configuration, and is {@code mirach gateway start} then. */
@Command(
        name = "gateway",
        description = {
            "Run the gateway of a Kubernetes node until SIGTERM.",
            "The gateway's name is derived from the node's name and the gateway's"
                    + " key. It joins the cluster once the controller has enrolled that key."
        },
        footer = {
            "",
            "Example:",
            "  mirach csi gateway --node-name worker-1 --state-dir /var/lib/mirach/csi --endpoint node1:7480 --ca ca.pem"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class CsiGatewayCommand implements Callable<Integer> {
    @Spec CommandSpec spec;
    @Mixin NodeOptions node;

    @Option(
            names = "--endpoint",
            paramLabel = "NODES",
            description =
                    "HTTP addresses of nodes, HOST:PORT[,HOST:PORT...]. Default: MIRACH_ENDPOINT.")
    Optional<String> endpoint = Optional.empty();

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description =
                    "The cluster's CA certificate, in PEM. A cluster without"
                            + " authentication needs none. Default: MIRACH_CA.")
    Optional<String> authority = Optional.empty();

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "The port on 127.0.0.1 to which this node's kernel connects. Default:"
                            + " ${DEFAULT-VALUE}.")
    int port = NvmeAddress.DEFAULT_PORT;

    @Option(
            names = "--http-address",
            paramLabel = "HOST:PORT",
            description = "The address on which to serve metrics. Default: none.")
    Optional<String> httpAddress = Optional.empty();

    @Override
    public Integer call() {
        CliContext context = MirachCommand.contextOf(spec);
        if (port < 1 || port > 65_535) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "not a port: " + port)
                    .withRemedy("give --port a number from 1 to 65535");
        }
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put(
                "endpoints",
                new ClusterChoice(context, endpoint)
                        .endpoints().stream().map(HttpEndpoint::toString).toList());
        settings.put("name", node.id().gateway());
        settings.put("listen", List.of("nvme://127.0.0.1:" + port));
        settings.put("state-dir", node.stateDir.toAbsolutePath().toString());
        authority
                .or(() -> Optional.ofNullable(context.environment().get("MIRACH_CA")))
                .filter(file -> !file.isEmpty())
                .ifPresent(file -> settings.put("ca", Path.of(file).toAbsolutePath().toString()));
        httpAddress.ifPresent(address -> settings.put("http-address", address));
        Path file = node.stateDir.resolve("gateway.yaml");
        try {
            // JSON is YAML, and keeps every value a text.
            PrivateFiles.replace(file, Json.mapper().writeValueAsString(settings) + "\n");
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG, "cannot write " + file + ": " + e, e)
                    .withRemedy("make that folder writable for this user");
        }
        String[] words = {"gateway", "start", "--config", file.toString()};
        return MirachCli.commandLineFor(words, context, MirachCli.installed())
                .setOut(spec.commandLine().getOut())
                .setErr(spec.commandLine().getErr())
                .execute(words);
    }
}
