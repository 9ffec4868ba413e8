package io.mirach.bench.command;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Contributes {@code mirach bench}. */
public final class BenchCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new BenchCommand());
    }
}
