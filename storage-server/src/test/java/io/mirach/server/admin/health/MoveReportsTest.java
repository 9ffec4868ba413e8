package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.StatusView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.server.admin.pool.MoveReport;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.move.MoveNotes;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What events, health and recoveries say of moves. */
class MoveReportsTest {
    private static final PlacementGroupId FIRST = new PlacementGroupId(1);
    private static final PlacementGroupId OTHER = new PlacementGroupId(9);

    private final MetaState state =
            MetaTransition.apply(HeardCluster.activeGroups(), MetaFixtures.create("db")).next();
    private final ClusterImage image = state.image().orElseThrow();
    private final Volume db = image.volumes().values().iterator().next();
    private EventLog log = EventLog.EMPTY;

    private List<String> events(SlotMoves moves) {
        List<String> codes = new ArrayList<>();
        for (EventLog.Change change : new MoveEvents(log, image, 0).in(moves)) {
            log = log.with(change, 0);
            change.notice().ifPresent(notice -> codes.add(notice.code() + " " + notice.subject()));
        }
        return codes;
    }

    private SlotMoves changing(String from, String to, boolean returns) {
        return SlotMoves.NONE.with(new PoolChange(db.id(), from, to, 0, 64, 0, returns));
    }

    private SlotMoves moving(SlotMove.Phase phase) {
        return SlotMoves.NONE.with(
                new SlotMove(
                        1,
                        db.id(),
                        FIRST,
                        OTHER,
                        1,
                        SlotMove.Reason.REBALANCE,
                        new UUID(1, 1),
                        2,
                        0,
                        phase,
                        1));
    }

    @Test
    void eachTurnOfAPoolChangeIsOneEvent() {
        assertThat(events(changing("default", "fast", false)))
                .containsExactly("VOLUME_MOVE_STARTED db");
        assertThat(events(changing("default", "fast", false))).isEmpty();
        assertThat(events(changing("fast", "default", true)))
                .containsExactly("VOLUME_MOVE_CANCELLED db");
        assertThat(events(SlotMoves.NONE)).containsExactly("VOLUME_MOVE_ENDED db");

        events(changing("default", "fast", false));
        assertThat(events(SlotMoves.NONE)).containsExactly("VOLUME_MOVE_CANCELLED db");
        assertThat(log.states()).isEmpty();
    }

    @Test
    void onlyAGroupThatHasLeftTheMapCountsAsRemoved() {
        assertThat(
                        events(
                                SlotMoves.NONE.with(
                                        Retirement.NONE.with(
                                                List.of(FIRST, OTHER), List.of("old")))))
                .containsExactly("POOL_REMOVED old", "PG_RETIRING pg1", "PG_RETIRING pg9");
        assertThat(events(SlotMoves.NONE)).containsExactly("PG_REMOVED pg9");
        assertThat(log.states()).isEmpty();
    }

    @Test
    void aKeptCopyIsAWarningWithItsRemedy() {
        assertThat(
                        new MoveReport(
                                        MetaFixtures.with(state, moving(SlotMove.Phase.COPYING)),
                                        new MoveNotes())
                                .reasons())
                .isEmpty();
        assertThat(
                        new MoveReport(
                                        MetaFixtures.with(state, moving(SlotMove.Phase.DIFFERS)),
                                        new MoveNotes())
                                .reasons())
                .extracting(StatusView.Reason::remedy)
                .containsExactly("mirach volume move db --discard-old");
    }

    @Test
    void aLossInAMovesTargetAffectsTheVolume() {
        assertThat(LostWrites.affectedBy(OTHER, image, SlotMoves.NONE)).rejects(db);
        assertThat(LostWrites.affectedBy(OTHER, image, moving(SlotMove.Phase.COPYING))).accepts(db);
    }
}
