package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMove.Phase;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeStep;
import io.mirach.server.placement.WaitingSteps;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The volume lies in one group, and has a snapshot. The pool "other" has one group. */
class MoveChangesTest {
    private static final VolumeId DB = new VolumeId(1);
    private static final VolumeId CLONE = new VolumeId(2);
    private static final long SNAPSHOT = 1;
    private static final PlacementGroupId SOURCE = new PlacementGroupId(1);
    private static final PlacementGroupId TARGET = new PlacementGroupId(2);

    private MetaState state = MetaFixtures.ready(MetaFixtures.CLUSTER);
    private PlacementGroupId inOtherPool;

    @BeforeEach
    void create() {
        Pool other = MetaFixtures.pool("other", Optional.empty());
        log(new LayoutCommand.SetPool(Optional.empty(), other));
        log(
                MetaFixtures.addGroup(
                        Layout.of(image()).pool(Pool.DEFAULT).orElseThrow(),
                        image().placementGroups().size()));
        log(MetaFixtures.addGroup(other, image().placementGroups().size()));
        inOtherPool = Collections.max(image().placementGroups().keySet());
        image().placementGroups()
                .keySet()
                .forEach(group -> log(new GroupCommand.ActivateGroup(group)));
        log(
                TestRecords.createVolume(
                        "db",
                        1L << 30,
                        Volume.DEFAULT_EXTENT_BYTES,
                        Collections.nCopies(Slot.COUNT, SOURCE),
                        0,
                        false));
        log(new VolumeCommand.VolumeOpened(DB));
        log(new SnapshotCommand.CreateSnapshot(DB, "one", 0, false));
        log(new SnapshotCommand.LayerSealed(DB, SNAPSHOT));
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    private Volume volume(VolumeId id) {
        return image().volumes().get(id);
    }

    private void log(MetaCommand command) {
        MetaTransition done = MetaTransition.apply(state, command);
        done.reply().orThrow();
        state = done.next();
    }

    private void assertRefused(MetaCommand command, String why) {
        assertThat(MetaTransition.apply(state, command).reply().detail()).contains(why);
    }

    private static MetaCommand beginning(
            PlacementGroupId source, PlacementGroupId target, long slotBits) {
        return new MoveCommand.BeginMove(
                DB, source, target, slotBits, SlotMove.Reason.REBALANCE, 0);
    }

    private SlotMove move() {
        return state.moves().underWay().get(DB);
    }

    private void advance(Phase... phases) {
        Stream.of(phases).forEach(phase -> log(MoveCommand.AdvanceMove.of(move(), phase)));
    }

    private void finish() {
        advance(Phase.COPYING, Phase.DECIDED, Phase.ENDING);
        log(MoveCommand.AdvanceMove.ending(move(), Optional.empty()));
    }

    private void makeClone() {
        log(
                new VolumeCommand.CloneVolume(
                        DB, SNAPSHOT, false, "clone", 1L << 30, 0, Optional.empty()));
        log(new VolumeCommand.VolumeOpened(CLONE));
    }

    private UUID recover(PlacementGroupId id) {
        PlacementGroup group = image().placementGroups().get(id);
        UUID successor = new UUID(9, 9);
        log(
                new GroupCommand.RecoverGroup(
                        id,
                        group.raftGroupId(),
                        group.replicaSet().version(),
                        group.replicaSet().replicas().get(0),
                        successor,
                        5,
                        1,
                        1));
        log(new GroupCommand.GroupRecovered(id, successor));
        return successor;
    }

    private boolean waits(Step step) {
        return WaitingSteps.waits(step, image(), state.moves());
    }

    @Test
    void noMoveBeginsWhileGroupsAreToldToForgetASnapshot() {
        log(new SnapshotCommand.DeleteSnapshot(DB, SNAPSHOT, 0));
        assertRefused(beginning(SOURCE, TARGET, 1), "being changed");

        log(new SnapshotCommand.SnapshotsForgotten(DB, List.of(SNAPSHOT)));
        log(beginning(SOURCE, TARGET, 1));
    }

    @Test
    void aFenceWaitsForTheJoinAndThenReachesBothGroups() {
        Step fence = new VolumeStep.Admit(volume(DB), image().accessTo(DB));
        Step forget = new VolumeStep.ForgetSnapshots(volume(DB), List.of(SNAPSHOT));
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        assertThat(waits(fence)).isTrue();

        for (Phase phase : List.of(Phase.COPYING, Phase.DECIDED)) {
            advance(phase);
            assertThat(List.of(waits(fence), waits(forget))).containsExactly(false, true);
            assertThat(state.moves().groupsOf(image(), volume(DB)))
                    .containsExactlyInAnyOrder(SOURCE, TARGET);
        }
        advance(Phase.ENDING);
        assertThat(waits(forget)).isFalse();
        assertThat(state.moves().groupsOf(image(), volume(DB))).containsExactly(TARGET);
    }

    @Test
    void aShrinkWaitsAndKeepsTheMoveFromBeingDecided() {
        log(beginning(SOURCE, TARGET, 1));
        advance(Phase.COPYING);
        log(new VolumeCommand.ResizeVolume(DB, 1L << 20, true, false));

        assertThat(waits(new VolumeStep.ResizeVolume(volume(DB)))).isTrue();
        assertRefused(MoveCommand.AdvanceMove.of(move(), Phase.DECIDED), "shrunk");
    }

    @Test
    void aCloneThatIsMadeAndFlattenedDuringAMoveIsPartOfIt() {
        log(beginning(SOURCE, TARGET, 0b10));
        advance(Phase.COPYING);
        makeClone();
        log(new VolumeCommand.FlattenVolume(CLONE));

        assertThat(
                        waits(
                                new VolumeStep.Flatten(
                                        volume(CLONE), volume(CLONE).origin().orElseThrow())))
                .isTrue();
        advance(Phase.DECIDED);
        assertThat(SlotBits.in(volume(CLONE), TARGET)).isEqualTo(0b10);
    }

    @Test
    void aCloneThatIsFlattenedBetweenTwoPoolsGoesOn() {
        makeClone();
        log(new MoveCommand.ChangePool(DB, "other", false, true, 0, 0));
        log(beginning(SOURCE, inOtherPool, 0b10));
        finish();
        log(new VolumeCommand.FlattenVolume(CLONE));
        log(new VolumeCommand.VolumeFlattened(CLONE, SNAPSHOT));

        assertThat(state.moves().poolChanges().get(CLONE).bitsLeft(image())).isEqualTo(~0b10L);
    }

    @Test
    void aCancelledPoolChangeMovesBackAndDecidesNothingMore() {
        log(new MoveCommand.ChangePool(DB, "other", false, false, 0, 0));
        assertRefused(beginning(SOURCE, inOtherPool, 1), "slot 0");
        log(beginning(SOURCE, inOtherPool, 0b10));
        finish();
        log(beginning(SOURCE, inOtherPool, 0b100));
        advance(Phase.COPYING);
        log(new MoveCommand.ChangePool(DB, Pool.DEFAULT, false, false, 0, 0));

        assertRefused(MoveCommand.AdvanceMove.of(move(), Phase.DECIDED), "not to be in pool other");
        advance(Phase.ENDING);
        log(MoveCommand.AdvanceMove.ending(move(), Optional.empty()));
        log(beginning(inOtherPool, SOURCE, 0b10));
        finish();
        assertThat(state.moves().poolChanges()).isEmpty();
    }

    @Test
    void aRecoveryOfTheSourceHoldsAVolumeThatHasNoSlotsThereAnyMore() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        advance(Phase.COPYING, Phase.DECIDED);
        SlotMove decided = move();
        UUID successor = recover(SOURCE);

        assertRefused(MoveCommand.AdvanceMove.of(decided, Phase.ENDING), "has gone on");
        assertThat(waits(new VolumeStep.OpenVolume(volume(DB)))).isTrue();
        log(MoveCommand.AdvanceMove.ending(move(), Optional.of(TARGET)));
        log(new VolumeCommand.VolumeOpened(DB));
        assertThat(RecoveryHold.of(state).covers(volume(DB))).isTrue();
        assertRefused(beginning(TARGET, inOtherPool, 1), "recovery");

        log(new GroupCommand.DiscardReplaced(SOURCE, successor));
        assertThat(state.moves().interrupted()).isEmpty();
    }

    @Test
    void theTargetOfACancelledMoveIsAskedWhenItsSourceIsRecovered() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        advance(Phase.COPYING, Phase.ENDING);
        recover(SOURCE);

        assertThat(move().phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void aCancelledMoveOutlastsTheRecoveryOfAnotherGroupOfItsVolume() {
        log(beginning(SOURCE, TARGET, 0b10));
        finish();
        log(new MoveCommand.ChangePool(DB, "other", false, false, 0, 0));
        log(beginning(SOURCE, inOtherPool, 0b100));
        advance(Phase.COPYING, Phase.CONFIRMING);
        recover(TARGET);

        assertThat(move().phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void aTargetThatIsRecoveredBeforeItHasConfirmedMayLoseTheSlotsAgain() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        advance(Phase.COPYING, Phase.DECIDED, Phase.CONFIRMING);
        recover(TARGET);
        log(MoveCommand.AdvanceMove.ending(move(), Optional.of(SOURCE)));

        assertThat(volume(DB).slots()).containsOnly(SOURCE);
        assertThat(RecoveryHold.of(state).covers(volume(DB))).isTrue();
    }

    @Test
    void theRecoveryOfAReleasedSourceKeepsItsCopyInReachAndDetachesNobody() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        advance(Phase.COPYING, Phase.DECIDED, Phase.CONFIRMING);
        recover(SOURCE);

        assertThat(move().phase()).isEqualTo(Phase.STOPPING);
        assertThat(volume(DB).state()).isEqualTo(Volume.State.AVAILABLE);
        assertThat(RecoveryHold.of(state).covers(volume(DB))).isFalse();
    }

    @Test
    void noMoveAwaitsAConfirmationBelowLevel7() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));

        assertThat(Phase.afterCopying(new ClusterLevel(6, 7))).isEqualTo(Phase.ENDING);
        assertThat(MoveCommand.AdvanceMove.of(move(), Phase.CONFIRMING).level()).isEqualTo(7);
    }

    @Test
    void aCopyThatDifferedOutlastsARecovery() {
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        advance(Phase.COPYING, Phase.DECIDED, Phase.DIFFERS);
        log(new GroupCommand.DiscardReplaced(TARGET, recover(TARGET)));

        assertThat(move().phase()).isEqualTo(Phase.DIFFERS);
    }

    @Test
    void aRetiringGroupTakesNoSlotsAndGoesOnlyWhenItIsEmpty() {
        MetaCommand removal =
                new MoveCommand.RemoveGroup(
                        SOURCE, image().placementGroups().get(SOURCE).raftGroupId());
        log(new MoveCommand.RetireGroups(List.of(SOURCE)));

        assertRefused(
                TestRecords.createVolume(
                        "new",
                        1L << 30,
                        Volume.DEFAULT_EXTENT_BYTES,
                        Collections.nCopies(Slot.COUNT, SOURCE),
                        0,
                        false),
                "being retired");
        assertRefused(removal, "still needed");
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        finish();
        log(removal);
        assertThat(image().placementGroups()).doesNotContainKey(SOURCE);
    }

    @Test
    void aSurvivorThatHasMissedTheRaiseAndAGroupsRemovalAdoptsTheMovedSlots() {
        MetaState survivor = state.with(new ClusterLevel(5, 5));
        log(new MoveCommand.RetireGroups(List.of(SOURCE)));
        log(beginning(SOURCE, TARGET, SlotBits.ALL));
        finish();
        log(
                new MoveCommand.RemoveGroup(
                        SOURCE, image().placementGroups().get(SOURCE).raftGroupId()));
        state =
                new MetaRebuild(
                                MetaGeneration.next(image().metaGroupId(), image().version(), 0),
                                image().metaReplicas().replicas().get(0),
                                image().topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.local("root", "node-1"), "", "", "", 0),
                                Optional.of(ClusterLevel.MOVES))
                        .applyTo(survivor, Assertions::fail);
        Volume known = volume(DB);
        HeldVolume held =
                new HeldVolume(
                        known.extentBytes(),
                        known.sizeBytes(),
                        0,
                        known.head(),
                        Map.of(SNAPSHOT, HeldVolume.NOTHING, known.head().value(), SNAPSHOT),
                        Optional.empty(),
                        Optional.empty());
        log(
                new RecoveryCommand.AdoptVolume(
                        DB, Map.of(TARGET, ~0b10L, inOtherPool, 0b10L), List.of(held)));

        assertThat(state.level().inForce()).isEqualTo(ClusterLevel.MOVES);
        assertThat(SlotBits.in(volume(DB), inOtherPool)).isEqualTo(0b10);
        assertThat(state.moves().poolChanges().get(DB).to()).isEqualTo(Pool.DEFAULT);
    }
}
