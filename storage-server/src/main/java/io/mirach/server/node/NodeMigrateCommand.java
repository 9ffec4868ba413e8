package io.mirach.server.node;

import io.mirach.command.ExitCode;
import io.mirach.server.node.config.NodeConfigFile;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code mirach node migrate}. */
@NullMarked
@SuppressWarnings("NullAway.Init") // picocli sets the fields
@Command(
        name = "migrate",
        description = {
            "Prepare a stopped node whose data is below feature level 6.",
            "Stop all nodes and gateways first. Afterwards, releases before 0.6.0 cannot open"
                    + " the data. The cluster serves again once all its nodes are migrated and"
                    + " started. It is safe to repeat. See docs/upgrade.md."
        },
        footer = {"", "Example:", "  mirach node migrate --config /etc/mirach/node.yaml"})
final class NodeMigrateCommand implements Callable<Integer> {
    @Spec CommandSpec spec;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "FILE",
            required = true,
            description = "The node's YAML configuration file, as for 'mirach node start'.")
    Path config;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        NodeMigration.run(NodeConfigFile.read(config), out::println);
        out.flush();
        return ExitCode.OK.number();
    }
}
