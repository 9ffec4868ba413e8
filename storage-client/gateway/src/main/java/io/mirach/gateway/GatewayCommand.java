package io.mirach.gateway;

import io.mirach.client.transport.OwnAddresses;
import io.mirach.command.ExitCode;
import io.mirach.nbd.NbdAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach gateway start}, below the {@code gateway} of the CLI. */
@Command(
        name = "gateway",
        description = "Manage gateways, which export volumes by NBD and NVMe/TCP.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {GatewayCommand.Start.class, GatewayKeyCommand.class})
final class GatewayCommand {
    @Command(
            name = "start",
            description = {
                "Run this host's gateway in the foreground until SIGTERM.",
                "The gateway exports the volumes that 'mirach attach' and 'mirach"
                        + " map' assign to it and, with auto-attach, every volume by name. If no"
                        + " node responds, it waits."
            },
            footer = {"", "Example:", "  mirach gateway start --config /etc/mirach/gateway.yaml"})
    static final class Start implements Callable<Integer> {
        @Spec CommandSpec spec;

        @Option(
                names = "--config",
                required = true,
                paramLabel = "FILE",
                description = "The YAML configuration file; see docs/configuration.md.")
        Path config;

        private final ClusterConnector connector;

        Start() {
            this(new PatientConnector(ClusterConnections::connect));
        }

        Start(ClusterConnector connector) {
            this.connector = connector;
        }

        @Override
        public Integer call() throws InterruptedException {
            GatewayConfig read = GatewayConfigFile.read(config);
            makeSocketFolders(read);
            OwnAddresses.await(tcpHosts(read), OwnAddresses.LIMIT);
            IoFlusher.warning(read.listenNvme(), Path.of("/proc/thread-self/stat"))
                    .ifPresent(LoggerFactory.getLogger(GatewayCommand.class)::warn);
            GatewayProcess gateway = GatewayProcess.start(read, connector);
            Runtime.getRuntime().addShutdownHook(new Thread(() -> endProcess(gateway), "shutdown"));
            spec.commandLine()
                    .getOut()
                    .println(
                            gateway.uris().isEmpty()
                                    ? "serving as a backup worker"
                                    : "serving " + String.join(" and ", gateway.uris()));
            spec.commandLine().getOut().flush();
            gateway.showByJmx();
            gateway.awaitClosed();
            return exitCode(gateway).number();
        }

        /** What lies in /run is gone after each boot. */
        private static void makeSocketFolders(GatewayConfig config) {
            for (NbdAddress address : config.listen()) {
                if (address instanceof NbdAddress.Unix unix) {
                    Path folder = unix.path().toAbsolutePath().getParent();
                    try {
                        if (!Files.isDirectory(folder)) {
                            Files.createDirectories(folder);
                        }
                    } catch (IOException failure) {
                        throw new MirachException(
                                        ErrorCode.INVALID_CONFIG,
                                        "cannot make " + folder + " for " + unix + ": " + failure,
                                        failure)
                                .withRemedy("make that folder, writable for this user");
                    }
                }
            }
        }

        private static List<String> tcpHosts(GatewayConfig config) {
            return Stream.concat(
                            config.listen().stream()
                                    .filter(NbdAddress.Tcp.class::isInstance)
                                    .map(address -> ((NbdAddress.Tcp) address).host()),
                            config.listenNvme().stream()
                                    .map(address -> address.ip().getHostAddress()))
                    .toList();
        }

        private static ExitCode exitCode(GatewayProcess gateway) {
            return gateway.closedCleanly() ? ExitCode.OK : ExitCode.FAILED;
        }

        /** A JVM that a signal ends would exit with the signal's number, however clean the end. */
        private static void endProcess(GatewayProcess gateway) {
            gateway.close();
            Runtime.getRuntime().halt(exitCode(gateway).number());
        }
    }
}
