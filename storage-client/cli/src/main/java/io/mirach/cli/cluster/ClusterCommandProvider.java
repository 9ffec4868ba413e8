package io.mirach.cli.cluster;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Commands for the cluster itself. */
public final class ClusterCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(
                new StatusCommand(),
                new DfCommand(),
                new ClusterCommands(),
                new NodeCommands(),
                new DiskCommands(),
                new PoolCommands(),
                new RebalanceCommands(),
                new CanLoseCommand(),
                new AdviseCommand(),
                new EventsCommand(),
                new AlertCommands(),
                new PgCommands(),
                new GatewayCommands());
    }

    @Override
    public int place() {
        return 0;
    }
}
