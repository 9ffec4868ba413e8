package io.mirach.cli.volume;

import static io.mirach.cli.volume.VolumeViews.free;
import static io.mirach.cli.volume.VolumeViews.held;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.SnapshotView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Attachment;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** {@code mirach snapshot rollback}. */
class SnapshotRollbackCommandTest extends CliOnFakeServer {
    private static SnapshotView snapshot() {
        return new SnapshotView(
                "vm1",
                "s",
                7,
                10L << 30,
                Snapshot.State.READY,
                0,
                Protection.NONE,
                List.of(),
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                false);
    }

    @Test
    void rollbackAsksBeforeThePresentStateIsLost() {
        for (int i = 0; i < 3; i++) {
            server.on("GET /v1/volumes/vm1/snapshots/s", snapshot())
                    .on("GET /v1/volumes/vm1", free());
        }
        CliRun asked = run("snapshot", "rollback", "vm1@s");
        assertThat(asked.exitCode()).isEqualTo(2);
        assertThat(asked.err())
                .startsWith(
                        "This will make volume vm1 what it was at vm1@s, and lose what it holds now."
                                + " Type vm1 to go on: ");
        server.on("POST /v1/volumes/vm1/snapshots/s/rollback", free());
        assertThat(run("snapshot", "rollback", "vm1@s", "--yes").out())
                .isEqualTo("volume vm1 is what it was at vm1@s\n");
        server.on("GET /v1/volumes/vm1/snapshots", List.of(snapshot()));
        server.on("POST /v1/volumes/vm1/snapshots/s/rollback", free());
        assertThat(run("snapshot", "rollback", "vm1@s", "--keep-as", "now").out())
                .as("nothing is lost")
                .isEqualTo("volume vm1 is what it was at vm1@s; what it was before is vm1@now\n");
    }

    @Test
    void aViewerSeesWhichSnapshotATimeSelects() {
        server.refuse("POST /v1/dry-run", "FORBIDDEN", "not for viewers", "")
                .on("GET /v1/volumes/vm1/snapshots", List.of(snapshot()))
                .on("GET /v1/volumes/vm1/snapshots/s", snapshot())
                .on("GET /v1/volumes/vm1", free());
        CliRun run = run("snapshot", "rollback", "vm1", "--to", "15m", "--dry-run");
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains("what it was at vm1@s");
        assertThat(run("snapshot", "rollback", "vm1@s", "--dry-run").err()).contains("FORBIDDEN");
    }

    @Test
    void aRollbackThatTheClusterRefusesAsksNothing() {
        server.on("GET /v1/volumes/vm1/snapshots/s", snapshot())
                .on("GET /v1/volumes/vm1", held("gw", Attachment.State.LIVE))
                .refuse("POST /v1/dry-run", "VOLUME_IN_USE", "it is attached", "mirach detach vm1");
        CliRun run = run("snapshot", "rollback", "vm1@s");
        assertThat(run.exitCode()).isEqualTo(4);
        assertThat(run.err())
                .contains("VOLUME_IN_USE", "remedy: mirach detach vm1")
                .doesNotContain("Type vm1");
    }
}
