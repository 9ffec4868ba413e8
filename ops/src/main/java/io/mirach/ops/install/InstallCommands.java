package io.mirach.ops.install;

import io.mirach.command.CommandProvider;
import java.util.List;

/** Contributes {@code mirach verify-install}. */
public final class InstallCommands implements CommandProvider {
    @Override
    public List<Object> commands() {
        return List.of(new VerifyInstallCommand());
    }

    @Override
    public int place() {
        return 110;
    }
}
