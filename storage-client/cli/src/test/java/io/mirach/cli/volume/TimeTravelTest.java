package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.SnapshotView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class TimeTravelTest extends CliOnFakeServer {

    private static SnapshotView at(long atMs, Snapshot.State state) {
        return new SnapshotView(
                "vm1",
                "s" + atMs,
                atMs,
                1 << 20,
                state,
                atMs,
                Protection.NONE,
                List.of(),
                true,
                Optional.empty(),
                Optional.empty(),
                false,
                false);
    }

    @Test
    void theNewestThatIsNotFromAfterTheMomentIsChosen() {
        List<SnapshotView> snapshots =
                List.of(
                        at(10, Snapshot.State.READY),
                        at(20, Snapshot.State.READY),
                        at(25, Snapshot.State.SEALING),
                        at(30, Snapshot.State.READY));
        assertThat(TimeTravel.newestAt("vm1", snapshots, 29))
                .isEqualTo(new SnapshotName("vm1", "s20"));
        assertThat(TimeTravel.newestAt("vm1", snapshots, 30).name()).isEqualTo("s30");
        assertThatThrownBy(() -> TimeTravel.newestAt("vm1", snapshots, 9))
                .isInstanceOf(MirachException.class)
                .satisfies(
                        e ->
                                assertThat(((MirachException) e).code())
                                        .isEqualTo(ErrorCode.NO_SUCH_SNAPSHOT));
    }

    @Test
    void aScheduleIsMadeOfRulesAndShown() {
        server.on("GET /v1/volumes/vm1", "{}");
        CliRun many = run("snapshot", "schedule", "vm1", "--every=10s", "--keep=1d", "--curl");
        assertThat(many.exitCode()).isEqualTo(2);
        assertThat(many.err()).contains("this would keep 8641 snapshots");
        assertThat(
                        run(
                                        "snapshot",
                                        "schedule",
                                        "vm1",
                                        "--every",
                                        "10s",
                                        "--keep",
                                        "1h",
                                        "--every",
                                        "1d",
                                        "--keep",
                                        "30d",
                                        "--curl")
                                .out())
                .contains(
                        "{\"everyMs\":10000,\"keepMs\":3600000}",
                        "{\"everyMs\":86400000,\"keepMs\":2592000000}");
        assertThat(run("snapshot", "schedule", "vm1").exitCode()).isEqualTo(2);
    }
}
