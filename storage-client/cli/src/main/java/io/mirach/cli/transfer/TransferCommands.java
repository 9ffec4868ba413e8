package io.mirach.cli.transfer;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/** Contributes {@code mirach volume import} and {@code mirach volume export}. */
public final class TransferCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new Volume());
    }

    @Command(
            name = "volume",
            description = "Create, show and delete volumes.",
            synopsisSubcommandLabel = "COMMAND",
            subcommands = {ImportCommand.class, ExportCommand.class})
    static final class Volume {}
}
