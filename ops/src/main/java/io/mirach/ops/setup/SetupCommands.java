package io.mirach.ops.setup;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/** Contributes the commands that configure and start this machine's services. */
public final class SetupCommands implements CommandProvider {
    @Command(name = "backup", subcommands = BackupSetupCommand.class)
    private static final class BackupGroup {}

    @Command(name = "cluster", subcommands = ClusterEncryptCommand.class)
    private static final class ClusterGroup {}

    @Command(
            name = "disk",
            subcommands = {
                EncryptedDiskCommands.Unlock.class,
                EncryptedDiskCommands.Rewrap.class,
                EncryptedDiskCommands.Erase.class
            })
    private static final class DiskGroup {}

    @Override
    public List<Object> commands() {
        return List.of(
                new SetupCommand(),
                new JoinCommand(),
                new ResetCommand(),
                new BackupGroup(),
                new ClusterGroup(),
                new DiskGroup());
    }

    @Override
    public int place() {
        return 105;
    }
}
