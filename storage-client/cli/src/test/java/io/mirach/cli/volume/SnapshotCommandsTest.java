package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ChangesView;
import io.mirach.admin.SnapshotView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SnapshotCommandsTest extends CliOnFakeServer {
    private static SnapshotView monday(Snapshot.State state) {
        return monday(state, Protection.NONE, List.of());
    }

    private static SnapshotView monday(
            Snapshot.State state, Protection protection, List<String> clones) {
        return new SnapshotView(
                "vm1",
                "monday",
                7,
                10L << 30,
                state,
                1_795_000_000_000L,
                protection,
                clones,
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                false);
    }

    @Test
    void createWaitsUntilTheSnapshotCanBeRead() {
        server.on("POST /v1/volumes/vm1/snapshots", monday(Snapshot.State.SEALING))
                .on("GET /v1/volumes/vm1/snapshots/monday", monday(Snapshot.State.SEALING))
                .on("GET /v1/volumes/vm1/snapshots/monday", monday(Snapshot.State.READY));
        assertThat(run("snapshot", "create", "vm1@monday"))
                .isEqualTo(
                        new CliRun(
                                0,
                                "took snapshot vm1@monday\n",
                                "waiting for the placement groups of vm1\n"));
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo("{\"name\":\"monday\"}");
    }

    private static SnapshotView nightly(String volume, long id, Snapshot.State state) {
        return new SnapshotView(
                volume,
                "nightly",
                id,
                10L << 30,
                state,
                1_795_000_000_000L,
                Protection.NONE,
                List.of(),
                false,
                Optional.empty(),
                Optional.of(7L),
                false,
                false);
    }

    @Test
    void severalAreTakenByOneRequest() {
        server.on(
                        "POST /v1/snapshots",
                        List.of(
                                nightly("data", 7, Snapshot.State.SEALING),
                                nightly("log", 8, Snapshot.State.SEALING)))
                .on(
                        "GET /v1/volumes/data/snapshots/nightly",
                        nightly("data", 7, Snapshot.State.READY));
        assertThat(run("snapshot", "create", "data@nightly", "log@nightly").out())
                .isEqualTo("took snapshot data@nightly\ntook snapshot log@nightly\n");
        assertThat(server.received().get(0).body().orElseThrow().toString())
                .isEqualTo("{\"snapshots\":[\"data@nightly\",\"log@nightly\"]}");
        server.on(
                "GET /v1/snapshots",
                List.of(nightly("data", 7, Snapshot.State.READY), monday(Snapshot.State.READY)));
        assertThat(run("snapshot", "ls").out().lines().map(line -> line.replaceAll(".* ", "")))
                .containsExactly("SET", "7", "-");
        CliRun twice = run("snapshot", "create", "data@a", "data@b");
        assertThat(twice.exitCode()).isEqualTo(2);
        assertThat(twice.err()).contains("volume data is named twice");
    }

    @Test
    void namesThatNameNoSnapshotAreRefusedBeforeAnythingIsSent() {
        for (String name : List.of("vm1", "vm1@", "@monday", "vm1@a@b", "vm1@A")) {
            CliRun run = run("snapshot", "create", name);
            assertThat(run.exitCode()).as(name).isEqualTo(2);
            assertThat(run.err())
                    .contains(
                            "'" + name + "' does not name a snapshot", "remedy: write VOLUME@NAME");
        }
        assertThat(server.received()).isEmpty();
    }

    @Test
    void curlAndDryRunChangeNothing() {
        assertThat(run("snapshot", "create", "vm1@monday", "--curl").out())
                .contains("/v1/volumes/vm1/snapshots", "{\"name\":\"monday\"}", "POST");
        assertThat(run("snapshot", "ls", "--curl").out()).contains("/v1/snapshots");
        assertThat(server.received()).isEmpty();
        server.on("GET /v1/volumes/vm1/snapshots", List.of());
        assertThat(run("snapshot", "create", "vm1@monday", "--dry-run").out())
                .isEqualTo("would take snapshot vm1@monday; nothing is changed (--dry-run)\n");
    }

    @Test
    void aSnapshotThatWasGivenUpSaysWhatToDo() {
        server.refuse("POST /v1/volumes/vm1/snapshots", "SNAPSHOT_ABORTED", "not in time", "");
        assertThat(run("snapshot", "create", "vm1@monday"))
                .isEqualTo(
                        new CliRun(
                                4,
                                "",
                                "error: SNAPSHOT_ABORTED: not in time\n"
                                        + "remedy: see 'mirach status' for placement groups that do"
                                        + " not answer, and repeat the command\n"));
    }

    @Test
    void lsShowsOneVolumesOrAll() {
        server.on("GET /v1/snapshots", List.of(monday(Snapshot.State.READY)));
        assertThat(run("snapshot", "ls").out())
                .isEqualTo(
                        "VOLUME  NAME      SIZE  STATE  CREATED               PROTECTED  CLONES\n"
                                + "vm1     monday  10 GiB  READY  2026-11-18T11:06:40Z  -          -\n");
        server.on("GET /v1/volumes/vm1/snapshots", List.of(monday(Snapshot.State.READY)));
        assertThat(run("snapshot", "ls", "vm1", "-o", "json").out())
                .contains("\"volume\" : \"vm1\"", "\"state\" : \"READY\"", "\"id\" : 7");
        server.on("GET /v1/volumes/vm1/snapshots", List.of(monday(Snapshot.State.READY)));
        assertThat(run("snapshot", "ls", "vm1", "-o", "yaml").out()).contains("name: monday");
    }

    private static ChangesView changes(
            Optional<String> to, long endBytes, ChangesView.Range... ranges) {
        long sum = Stream.of(ranges).mapToLong(ChangesView.Range::lengthBytes).sum();
        return new ChangesView("vm1", "sunday", to, 1 << 20, endBytes, sum, List.of(ranges));
    }

    @Test
    void diffShowsAllPagesAsOne() {
        server.on("GET /v1/volumes/vm1/snapshots", List.of(monday(Snapshot.State.READY)))
                .on("GET /v1/volumes/vm1/snapshots/monday", monday(Snapshot.State.READY));
        server.on(
                        "GET /v1/volumes/vm1/snapshots/sunday/changes?offset=0",
                        changes(Optional.empty(), 8192, new ChangesView.Range(4096, 4096)))
                .on(
                        "GET /v1/volumes/vm1/snapshots/sunday/changes?offset=8192",
                        changes(
                                Optional.empty(),
                                1 << 20,
                                new ChangesView.Range(8192, 4096),
                                new ChangesView.Range(40960, 8192)));
        assertThat(run("snapshot", "diff", "vm1@sunday"))
                .isEqualTo(
                        new CliRun(
                                0,
                                """
                                OFFSET  LENGTH
                                  4096    8192
                                 40960    8192

                                16 KiB (16384 bytes) of 1 MiB changed from vm1@sunday to now, in 2 ranges
                                """,
                                ""));
        server.on(
                "GET /v1/volumes/vm1/snapshots/sunday/changes?offset=0&to=monday",
                changes(Optional.of("monday"), 1 << 20, new ChangesView.Range(0, 4096)));
        assertThat(run("snapshot", "diff", "vm1@sunday", "monday", "-o", "json").out())
                .contains("\"changedBytes\" : 4096", "\"to\" : \"monday\"");
    }

    @Test
    void volumesAreDeletedWithTheirSnapshotsOnlyIfThatIsSaid() {
        server.on("DELETE /v1/volumes/vm1?with-snapshots=true", "");
        assertThat(run("volume", "rm", "vm1", "--with-snapshots"))
                .isEqualTo(
                        new CliRun(
                                0, "deleted volume vm1; to undo: mirach trash restore vm1\n", ""));
        server.refuse("DELETE /v1/volumes/vm1", "HAS_SNAPSHOTS", "volume vm1 has a snapshot", "");
        CliRun run = run("volume", "rm", "vm1");
        assertThat(run.exitCode()).isEqualTo(4);
        assertThat(run.err()).endsWith("remedy: see them with 'mirach snapshot ls VOLUME'\n");
    }

    @Test
    void rmDeletesSeveral() {
        server.on("DELETE /v1/volumes/vm1/snapshots/monday", "")
                .on("DELETE /v1/volumes/vm2/snapshots/a", "");
        assertThat(run("snapshot", "rm", "vm1@monday", "vm2@a"))
                .isEqualTo(
                        new CliRun(0, "deleted snapshot vm1@monday\ndeleted snapshot vm2@a\n", ""));
    }

    @Test
    void protectSendsADateATimeOrNeither() {
        String path = "POST /v1/volumes/vm1/snapshots/monday/protection";
        long date = 1_801_353_600_000L;
        server.on(path, monday(Snapshot.State.READY, new Protection(false, date), List.of()));
        assertThat(run("snapshot", "protect", "vm1@monday", "--until", "2027-01-31").out())
                .isEqualTo("snapshot vm1@monday is locked until 2027-01-31T00:00:00Z\n");
        server.on(path, monday(Snapshot.State.READY, new Protection(false, date), List.of()));
        run("snapshot", "protect", "vm1@monday", "--for", "30d");
        server.on(path, monday(Snapshot.State.READY));
        assertThat(run("snapshot", "protect", "vm1@monday", "--off").out())
                .isEqualTo("snapshot vm1@monday is protected no longer\n");
        assertThat(server.received())
                .extracting(call -> call.body().orElseThrow().toString())
                .containsExactly(
                        "{\"on\":true,\"untilMs\":" + date + ",\"forMs\":null}",
                        "{\"on\":true,\"untilMs\":null,\"forMs\":2592000000}",
                        "{\"on\":false,\"untilMs\":null,\"forMs\":null}");
        for (String wrong : List.of("31.1.2027", "2027-13-01", "tomorrow")) {
            assertThat(run("snapshot", "protect", "vm1@monday", "--until", wrong).err())
                    .contains("--until: not a date: '" + wrong + "'", "remedy: write e.g.");
        }
        assertThat(run("snapshot", "protect", "vm1@a", "--off", "--for", "1h").exitCode())
                .isEqualTo(2);
    }
}
