package io.mirach.ops.csi;

import io.mirach.command.CommandProvider;
import io.mirach.ops.csi.backup.ClaimBackupsCommand;
import io.mirach.ops.csi.backup.ClaimBindCommand;
import io.mirach.ops.csi.backup.ClaimRestoreCommand;
import io.mirach.ops.storagepod.AgentCommand;
import io.mirach.ops.storagepod.BackupJoinCommand;
import io.mirach.ops.storagepod.PreStopCommand;
import java.util.List;
import picocli.CommandLine.Command;

/** Contributes {@code mirach csi}. */
public final class CsiCommands implements CommandProvider {
    @Command(
            name = "csi",
            description = "Run the Kubernetes CSI driver, and restore claims.",
            synopsisSubcommandLabel = "COMMAND",
            subcommands = {
                CsiControllerCommand.class,
                CsiNodeCommand.class,
                CsiGatewayCommand.class,
                AgentCommand.class,
                PreStopCommand.class,
                BackupJoinCommand.class,
                ClaimBackupsCommand.class,
                ClaimRestoreCommand.class,
                ClaimBindCommand.class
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
