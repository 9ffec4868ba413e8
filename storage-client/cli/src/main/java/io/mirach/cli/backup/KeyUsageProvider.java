package io.mirach.cli.backup;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/** Adds {@code mirach key usage}, which reads stores as the backup commands do. */
public final class KeyUsageProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new Key());
    }

    /** After the group's own provider, which describes it. */
    @Override
    public int place() {
        return CommandProvider.super.place() + 1;
    }

    @Command(name = "key", subcommands = KeyUsageCommand.class)
    static final class Key {}
}
