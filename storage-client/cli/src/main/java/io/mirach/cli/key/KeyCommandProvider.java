package io.mirach.cli.key;

import io.mirach.command.CommandProvider;
import java.util.List;
import picocli.CommandLine.Command;

/**
 * {@code mirach key}, {@code mirach master-key}, {@code mirach volume shred} and {@code mirach
 * project shred}.
 */
public final class KeyCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new KeyCommands(), new MasterKeyCommands(), new Volume(), new Project());
    }

    @Command(name = "volume", subcommands = ShredCommand.OfVolume.class)
    static final class Volume {}

    @Command(name = "project", subcommands = ShredCommand.OfProject.class)
    static final class Project {}
}
