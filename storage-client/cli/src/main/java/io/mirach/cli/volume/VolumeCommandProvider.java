package io.mirach.cli.volume;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Commands for volumes and who uses them. */
public final class VolumeCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(
                new VolumeCommands(),
                new SnapshotCommands(),
                new TrashCommands(),
                new ProjectCommands(),
                new AttachCommand(),
                new DetachCommand(),
                new AttachmentCommands());
    }

    @Override
    public int place() {
        return 1;
    }
}
