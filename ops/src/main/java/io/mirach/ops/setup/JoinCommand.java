package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.cli.ClusterChoice;
import io.mirach.cli.Secrets;
import io.mirach.command.ExitCode;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.JoinCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mirach join}. */
@Command(
        name = "join",
        description = {
            "Set up this machine as a node or gateway of a cluster.",
            "Run it as root. It checks the machine, writes the configuration, starts the service and waits until it is ready. It is safe to run it again.",
            "With a token from 'mirach node invite NAME --replace', it brings that node back: disks with its data are kept, and blank ones replace those that are lost."
        },
        sortOptions = false,
        footer = {
            "",
            "Examples:",
            "  mirach join --disk /dev/nvme1n1    # a node",
            "  mirach join                        # a gateway"
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields
final class JoinCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Parameters(
            paramLabel = "TOKEN",
            arity = "0..1",
            description =
                    "The join token from 'mirach setup', 'mirach node invite' or 'mirach gateway add'. Default: ask for it, or read standard input.")
    Optional<String> given = Optional.empty();

    @Mixin NodeOptions options = new NodeOptions();

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "Only join the gateway that has this configuration; do not configure or start it.")
    Optional<Path> config = Optional.empty();

    @Override
    public Integer call() throws IOException, InterruptedException {
        String text = given.orElseGet(() -> Secrets.ask(spec, "join token"));
        boolean gateway = text.matches("(?s)\\W*MG1-.*");
        JoinCode token = JoinCode.parse((gateway ? Role.GATEWAY : Role.NODE).kind(), text);
        if (gateway ? options.describeNode() : config.isPresent()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            gateway
                                    ? "this token is for a gateway, and the options describe a node"
                                    : "this token is for a node, and --config is for gateways")
                    .withRemedy(
                            gateway
                                    ? "leave out the options"
                                    : "to join a node that you run yourself, use 'mirach node join'");
        }
        Machine machine = Machine.of(spec);
        if (config.isPresent()) {
            print(new GatewaySetup(machine, token).joinOnly(config.get()));
            return ExitCode.OK.number();
        }
        ClusterChoice local = new ClusterChoice(machine.context(), Optional.empty()).ofThisNode();
        if (!gateway && !options.describeNode() && runsByHand(machine, local.socket())) {
            AdminClient node = local.client();
            print(
                    result(
                            node.node().name(),
                            new AccessClient(node).joinNode(new NodeJoinRequest(token.text()))));
            return ExitCode.OK.number();
        }
        return machine.change(
                () ->
                        print(
                                gateway
                                        ? new GatewaySetup(machine, token).run()
                                        : joinNode(machine, token)));
    }

    /** Such a node only joins, as with {@code mirach node join}. */
    private static boolean runsByHand(Machine machine, Path socket)
            throws IOException, InterruptedException {
        Service service = new Service(machine, "node");
        return Files.exists(socket)
                && !(socket.startsWith(service.stateDir()) && service.isInstalled());
    }

    private String joinNode(Machine machine, JoinCode token)
            throws IOException, InterruptedException {
        RunningNode node = new NodeSetup(machine, options).start(Optional.of(token));
        machine.tell("joining the cluster");
        FoundingView view = node.join(token);
        return result(node.config().name(), view);
    }

    private static String result(String node, FoundingView view) {
        return "node "
                + node
                + " has joined cluster "
                + view.clusterId()
                + (view.missingNodes() == 0
                        ? ", which is ready"
                        : ", which waits for " + view.missingNodes() + " more");
    }

    private void print(String result) {
        spec.commandLine().getOut().println(result);
        spec.commandLine().getOut().flush();
    }
}
