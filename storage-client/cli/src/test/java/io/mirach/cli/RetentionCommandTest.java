package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ExpiringView;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.cli.backup.BackupCommandProvider;
import io.mirach.command.CommandProvider;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionCommandTest extends CliOnFakeServer {
    @Override
    protected List<CommandProvider> commands() {
        return List.of(new BackupCommandProvider());
    }

    @ParameterizedTest
    @CsvSource({
        "true, no, '', false",
        "true, yes, '', true",
        "true, '', --yes, true",
        "false, '', '', true",
        "true, yes, --dry-run, false"
    })
    void itSaysWhatExpiresAndAsksOnlyAtATerminal(
            boolean terminal, String answer, String option, boolean changes) {
        var preview =
                new SchedulePreview(
                        List.of(new ExpiringView("db", 3, 5, 1000, 2000)),
                        Optional.of(3000L),
                        List.of("db", "log"),
                        List.of(),
                        List.of("the old command"));
        server.on("POST " + BackupPaths.SCHEDULE_PREVIEW, preview)
                .on("POST " + BackupPaths.SCHEDULES, List.of())
                .on("POST /v1/dry-run", List.of());
        var context =
                new CliContext(
                        Map.of("MIRACH_ENDPOINT", server.endpoint().toString()),
                        Path.of("/nonexistent"),
                        terminal,
                        clock,
                        new ByteArrayInputStream(answer.getBytes(StandardCharsets.UTF_8)));

        CliRun run =
                CliRun.of(
                        context,
                        commands(),
                        ("backup schedule db --to paris --every 1d --keep 7d " + option)
                                .split(" "));

        assertThat(run.out() + run.err())
                .contains("3 of 5 backups of db will expire", "consistency group", "grace period");
        assertThat(server.calls().contains("POST " + BackupPaths.SCHEDULES)).isEqualTo(changes);
        assertThat(run.out().contains("to undo: the old command")).isEqualTo(changes);
    }
}
