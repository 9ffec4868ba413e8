package io.mirach.cli.load;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Commands that tell what the cluster is busy with. */
public final class LoadCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new TopCommand(), new ExplainCommand());
    }

    @Override
    public int place() {
        return 2;
    }
}
