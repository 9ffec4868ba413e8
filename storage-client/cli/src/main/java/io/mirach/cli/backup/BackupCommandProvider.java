package io.mirach.cli.backup;

import io.mirach.command.CommandProvider;
import java.util.List;

/** {@code mirach backup-store}, {@code mirach backup} and {@code mirach standby}. */
public final class BackupCommandProvider implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new StoreCommands(), new BackupCommands(), new StandbyCommands());
    }

    @Override
    public int place() {
        return 2;
    }
}
