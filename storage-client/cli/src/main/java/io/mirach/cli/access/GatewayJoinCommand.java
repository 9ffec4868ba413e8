package io.mirach.cli.access;

import io.mirach.cli.Secrets;
import io.mirach.command.ExitCode;
import io.mirach.gateway.GatewayConfig;
import io.mirach.gateway.GatewayConfigFile;
import io.mirach.gateway.GatewayJoin;
import io.mirach.model.trust.Role;
import io.mirach.tls.JoinCode;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach gateway join}. */
@NullMarked
@Command(
        name = "join",
        description = {
            "Join this host's configured gateway to a cluster with a join token.",
            "A running gateway keeps serving, and switches to TLS within seconds."
                    + " The command is safe to retry."
        },
        footer = {"", "Example:", "  mirach gateway join"})
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class GatewayJoinCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "TOKEN",
            arity = "0..1",
            description =
                    "The join token from 'mirach gateway add'. Default: ask for it, or read standard input.")
    Optional<String> text = Optional.empty();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            defaultValue = "/etc/mirach/gateway.yaml",
            description = "The gateway's configuration file. Default: ${DEFAULT-VALUE}.")
    Path config;

    @Override
    public Integer call() {
        JoinCode code =
                JoinCode.parse(
                        Role.GATEWAY.kind(), text.orElseGet(() -> Secrets.ask(spec, "join token")));
        GatewayConfig read = GatewayConfigFile.read(config);
        GatewayJoin.Joined joined = GatewayJoin.redeem(code, read);
        spec.commandLine()
                .getOut()
                .println("gateway " + read.name() + " has joined cluster " + joined.clusterId());
        if (joined.newKey()) {
            spec.commandLine()
                    .getOut()
                    .println(
                            "its key was revoked, so it has a new one; if the gateway runs, restart it");
        }
        spec.commandLine().getOut().flush();
        return ExitCode.OK.number();
    }
}
