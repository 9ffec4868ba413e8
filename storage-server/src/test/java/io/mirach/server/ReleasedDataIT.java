package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.PgView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Opens what a release has stored. {@code ops/stored-sample} makes a sample; it never changes. */
class ReleasedDataIT {
    @TempDir Path folder;
    private String endpoints;

    @ParameterizedTest
    @ValueSource(strings = "d098770d")
    void dataDirsExportFilesAndBackupsGiveWhatWasWritten(String release) throws Exception {
        String sample = "src/test/resources/released/" + release + ".tar.gz";
        assertThat(new ProcessBuilder("tar", "-xzf", sample, "-C", path("")).start().waitFor())
                .isZero();
        try (InProcessCluster cluster = new InProcessCluster(folder, 3)) {
            cluster.renumber();
            cluster.startAll();
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(
                            () ->
                                    assertThat(cluster.admin().placementGroups())
                                            .hasSize(3)
                                            .allMatch(
                                                    group ->
                                                            group.state()
                                                                    == PgView.Condition.HEALTHY));
            endpoints = String.join(",", cluster.httpAddresses());
            for (String volume : List.of("db", "db@first", "db@second", "clone")) {
                mirach("volume", "export", volume, path("read.raw"));
                assertRead(volume);
            }
            mirach("pg", "verify", "all");

            mirach("volume", "import", path("first.mbk"), "copy");
            mirach("volume", "import", path("second.mbk"), "copy");
            mirach("volume", "export", "copy", path("read.raw"));
            assertRead("db@second");
            assertThat(cluster.failures).isEmpty();
        }
        mirach(
                "backup",
                "restore",
                "db",
                "--from",
                path("store"),
                "--keys",
                path("keys"),
                "--file",
                path("read.raw"));
        assertRead("db@second");
    }

    private void assertRead(String image) throws IOException {
        Path read = folder.resolve("read.raw");
        assertThat(Files.mismatch(read, folder.resolve("images/" + image))).as(image).isEqualTo(-1);
        Files.delete(read);
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }

    private void mirach(String... arguments) {
        StringWriter said = new StringWriter();
        CliContext context =
                new CliContext(
                        Map.of(CliContext.ENDPOINT_VARIABLE, endpoints),
                        folder,
                        false,
                        CliClock.system(),
                        InputStream.nullInputStream());
        int exitCode =
                MirachCli.commandLine(context, MirachCli.installed())
                        .setOut(new PrintWriter(said))
                        .setErr(new PrintWriter(said))
                        .execute(arguments);
        assertThat(exitCode).as("%s: %s", List.of(arguments), said).isZero();
    }
}
