package io.mirach.gateway;

import io.mirach.command.ExitCode;
import io.mirach.model.trust.Sha256;
import io.mirach.tls.Keyring;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach gateway key}. */
@Command(
        name = "key",
        description = {
            "Print the SHA-256 fingerprint of the local gateway's key.",
            "A driver uses the fingerprint to enrol the gateway. It is not"
                    + " secret. The key is created if it does not exist."
        },
        footer = {"", "Example:", "  mirach gateway key --config /etc/mirach/gateway.yaml"})
final class GatewayKeyCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            defaultValue = "/etc/mirach/gateway.yaml",
            description = "The gateway's configuration file. Default: ${DEFAULT-VALUE}.")
    Path config;

    @Override
    public Integer call() {
        Keyring keyring = Keyring.open(GatewayConfigFile.read(config).stateDir());
        PrintWriter out = spec.commandLine().getOut();
        out.println(Sha256.ofKey(keyring.makeKey().getPublic()));
        out.flush();
        return ExitCode.OK.number();
    }
}
