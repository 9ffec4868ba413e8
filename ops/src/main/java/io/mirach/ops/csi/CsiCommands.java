package io.mirach.ops.csi;

import io.mirach.cli.CommandProvider;
import io.mirach.ops.storagepod.AgentCommand;
import io.mirach.ops.storagepod.PreStopCommand;
import java.util.List;
import picocli.CommandLine.Command;

/** Contributes {@code mirach csi}. */
public final class CsiCommands implements CommandProvider {
    @Command(
            name = "csi",
            description = "Run the components of the Kubernetes CSI driver.",
            synopsisSubcommandLabel = "COMMAND",
            subcommands = {
                CsiControllerCommand.class,
                CsiNodeCommand.class,
                CsiGatewayCommand.class,
                AgentCommand.class,
                PreStopCommand.class
            })
    static final class Csi {}

    @Override
    public List<Object> commands() {
        return List.of(new Csi());
    }

    @Override
    public int place() {
        return 105;
    }
}
