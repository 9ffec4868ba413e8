package io.mirach.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.StandbyView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.command.CommandProvider;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StandbyCommandsTest extends CliOnFakeServer {
    @Override
    protected List<CommandProvider> commands() {
        return List.of(new BackupCommandProvider());
    }

    private String stop(StandbyView.State state) {
        var member = new StandbyView.Member("db", "default", new UUID(0, 1), Optional.empty());
        var standby =
                new StandbyView(
                        7,
                        "paris",
                        state,
                        List.of(member),
                        false,
                        Optional.empty(),
                        Optional.empty(),
                        List.of());
        server.on("GET /v1/standbys", List.of(standby))
                .on("GET /v1/standbys", List.of())
                .on("DELETE /v1/standbys/7", "");
        return run("standby", "stop", "db", "--yes").out();
    }

    @Test
    void stoppingASuspendedStandbyWarnsAboutItsContent() {
        assertThat(stop(StandbyView.State.SUSPENDED))
                .contains("is stopped", "partially applied backup");
    }

    @Test
    void stoppingAnotherStandbyDoesNot() {
        assertThat(stop(StandbyView.State.FOLLOWING))
                .contains("is stopped")
                .doesNotContain("partially");
    }
}
