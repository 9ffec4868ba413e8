package io.mirach.server.node;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/** Adds {@code mirach node start} and {@code migrate}. */
public final class NodeCommandProvider implements CommandProvider {
    @Command(
            name = "node",
            subcommands = {NodeStartCommand.class, NodeMigrateCommand.class})
    private static final class NodeGroup {}

    @Override
    public List<Object> commands() {
        return List.of(new NodeGroup());
    }
}
