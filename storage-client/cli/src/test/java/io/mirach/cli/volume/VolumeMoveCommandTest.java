package io.mirach.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.move.SlotMovesView;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.admin.move.VolumeMoveView.State;
import io.mirach.admin.pool.LevellingView;
import io.mirach.cli.CliOnFakeServer;
import io.mirach.cli.CliRun;
import io.mirach.model.Layout;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class VolumeMoveCommandTest extends CliOnFakeServer {
    private static final String PATH = " /v1/volumes/vm1/move";
    private static final long GIB = 1L << 30;

    private static VolumeMoveView move(State state, String from, String to, int movedGib) {
        return new VolumeMoveView(
                1,
                "vm1",
                from,
                to,
                state,
                1,
                64,
                0,
                4 * GIB,
                movedGib * GIB,
                Optional.of(300L).filter(any -> movedGib > 0),
                Optional.empty());
    }

    private CliRun waitingFor(VolumeMoveView end) {
        server.on("GET /v1/volumes/vm1", VolumeViews.free())
                .on("POST" + PATH, move(State.MOVING, "a", "b", 0))
                .refuse("GET" + PATH, "NOT_READY", "an election", "")
                .on("GET" + PATH, move(State.MOVING, "a", "b", 1))
                .on("GET" + PATH, end);
        return run("volume", "move", "vm1", "--pool", "b", "--wait");
    }

    @Test
    void waitingOutlastsAnElectionAndTellsTheTimeLeft() {
        CliRun run = waitingFor(move(State.DONE, "b", "b", 0));
        assertThat(run.out()).isEqualTo("volume vm1 is in pool b\n");
        assertThat(run.err()).contains("an election", "25 % of 4 GiB, about 5 min left");
    }

    @Test
    void waitingFailsIfSomebodyCancelsTheMove() {
        CliRun run = waitingFor(move(State.DONE, "a", "a", 0));
        assertThat(run.exitCode()).isNotZero();
        assertThat(run.err()).contains("the move to pool b was cancelled");
    }

    @Test
    void optionsThatDoNotFitAreNotSent() {
        for (String words :
                List.of(
                        "vm1 --pool b --cancel",
                        "vm1 --flatten",
                        "vm1 --dry-run",
                        "--cancel",
                        "--wait")) {
            assertThat(run(("volume move " + words).split(" ")).err()).contains("INVALID_ARGUMENT");
        }
        assertThat(server.calls()).isEmpty();
    }

    @Test
    void rebalancingShowsSlotsBesideItsReleasedFields() {
        var slots =
                new SlotMovesView.Slots(
                        "vm1",
                        SlotMovesView.Reason.RETIREMENT,
                        SlotMovesView.Stage.COPYING,
                        7,
                        2,
                        8,
                        2 * GIB,
                        GIB);
        server.on(
                        "GET /v1/levelling",
                        new LevellingView(Layout.Levelling.ON, List.of(), 0, 0, Optional.empty()))
                .on("GET /v1/slot-moves", new SlotMovesView(List.of(slots), 0, List.of(7)));
        assertThat(run("rebalance", "show").out())
                .contains(
                        "1 placement group retiring",
                        "8 slots of vm1 from pg7 to pg2 (retirement): 1 GiB of 2 GiB left");
        assertThat(run("rebalance", "show", "-o", "yaml").out())
                .startsWith("state: ")
                .contains("\nslotMoves:");
    }
}
