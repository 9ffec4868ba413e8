package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.PgView;
import io.mirach.admin.ReservationsView;
import io.mirach.admin.ReservationsView.RegistrantView;
import io.mirach.admin.VolumeView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.model.Reservations;
import io.mirach.model.VolumeOption;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens what a release has stored. {@code ops/stored-sample} makes a sample; it never changes. */
class ReleasedDataIT {
    private static final String HOSTS = "nqn.2026-01.com.example:";

    @TempDir Path folder;
    private String endpoints;

    @ParameterizedTest
    @CsvSource({"d098770d, 4", "63907989, 5"})
    void dataDirsExportFilesAndBackupsGiveWhatWasWritten(String release, int level)
            throws Exception {
        String sample = "src/test/resources/released/" + release + ".tar.gz";
        assertThat(new ProcessBuilder("tar", "-xzf", sample, "-C", path("")).start().waitFor())
                .isZero();
        Instant end = endOfSample();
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
            if (level >= 5) {
                assertWhatLevelFiveAdded(cluster.admin(), end);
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

    private void assertWhatLevelFiveAdded(AdminClient admin, Instant end) throws IOException {
        mirach("volume", "export", "twin", path("read.raw"));
        assertRead("twin");

        VolumeView shared = admin.volume("shared");
        assertThat(shared.options().get(VolumeOption.STRICT_READS)).isTrue();
        // The second registration is only in the log.
        assertThat(shared.reservations())
                .contains(
                        new ReservationsView(
                                Optional.of(Reservations.Type.WRITE_EXCLUSIVE_ALL_REGISTRANTS),
                                List.of(
                                        new RegistrantView(HOSTS + "a", "0xa", true),
                                        new RegistrantView(HOSTS + "b", "0xb", true))));
        assertThat(shared.hosts())
                .filteredOn(HostOrderView::authenticated)
                .extracting(HostOrderView::host)
                .containsExactly(HOSTS + "secret");
        assertThat(mirach("backup", "policy", "ls")).contains("tag backup=gold", "every 1d for 7d");
        assertThat(mirach("events", "--until", end.toString())).contains("NODE_RESTARTED");
    }

    /** Events after this time are the test's own. Tar keeps whole seconds. */
    private Instant endOfSample() throws IOException {
        try (Stream<Path> files = Files.walk(folder).filter(Files::isRegularFile)) {
            long lastMs = files.mapToLong(file -> file.toFile().lastModified()).max().orElseThrow();
            return Instant.ofEpochMilli(lastMs).plusSeconds(1);
        }
    }

    private void assertRead(String image) throws IOException {
        Path read = folder.resolve("read.raw");
        assertThat(Files.mismatch(read, folder.resolve("images/" + image))).as(image).isEqualTo(-1);
        Files.delete(read);
    }

    private String path(String name) {
        return folder.resolve(name).toString();
    }

    private String mirach(String... arguments) {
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
        return said.toString();
    }
}
