package io.mirach.cli.host;

import io.mirach.command.CommandProvider;
import io.mirach.host.Machine;
import java.nio.file.Path;
import java.util.List;

/** {@code mirach map} and {@code mirach unmap}. */
public record HostCommandProvider(Machine machine) implements CommandProvider {
    public HostCommandProvider() {
        this(new Machine(Path.of("/")));
    }

    @Override
    public List<Object> commands() {
        return List.of(new MapCommand(machine), new UnmapCommand(machine));
    }

    @Override
    public int place() {
        return 1;
    }
}
