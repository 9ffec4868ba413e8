package io.mirach.server.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.store.space.FreeSpace;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The real plans and map. Slots move at once, and all slots of a volume hold the same. */
@Tag("slow")
class SlotPlanTest {
    private static final long TIB = 1L << 40;

    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final List<String> added = new ArrayList<>();
    private long slotBytes;
    private int moves;

    @BeforeEach
    void form() {
        IntStream.range(0, 3).forEach(i -> cluster.add("", "", Pool.DEFAULT_CLASS, TIB));
        cluster.form(Optional.empty());
        cluster.raise(ClusterLevel.OLDEST_SERVING);
        cluster.settle();
        for (int i = 1; i <= 8; i++) {
            cluster.log(
                    TestRecords.createVolume(
                            "v" + i,
                            TIB,
                            Volume.DEFAULT_EXTENT_BYTES,
                            SimulatedCluster.wideSlots(
                                    cluster.image(), i, any -> new SlotAssignment.Seen(0, 0, 1)),
                            0,
                            false));
            cluster.log(new VolumeCommand.VolumeOpened(new VolumeId(i)));
        }
        fill(TIB / 2);
    }

    private void fill(long bytes) {
        slotBytes = bytes / 8 / Slot.COUNT;
        weigh();
    }

    private void weigh() {
        cluster.image()
                .placementGroups()
                .values()
                .forEach(
                        group ->
                                cluster.bytesOfGroup.put(group.raftGroupId(), bytesOf(group.id())));
    }

    private long bytesOf(PlacementGroupId group) {
        return slotBytes * cluster.image().volumes().slotsIn(group);
    }

    private SlotPlan plan() {
        return new SlotPlan(cluster.state(), cluster.sight(), root -> true);
    }

    private void settle() {
        Set<PlacementGroupId> settled = new HashSet<>();
        for (int round = 0; ; round++) {
            assertThat(round).isLessThan(2000);
            cluster.settle();
            weigh();
            List<PlacementGroupId> surplus = plan().surplus();
            if (!surplus.isEmpty()) {
                cluster.log(new MoveCommand.RetireGroups(surplus));
            }
            List<SlotChoice> choices = plan().choices(settled::contains);
            choices.stream()
                    .filter(choice -> !move(choice))
                    .forEach(choice -> settled.add(choice.source()));
            weigh();
            cluster.state().moves().retirement().groups().stream()
                    .filter(group -> bytesOf(group) == 0)
                    .forEach(
                            group ->
                                    cluster.log(
                                            new MoveCommand.RemoveGroup(
                                                    group,
                                                    cluster.image()
                                                            .placementGroups()
                                                            .get(group)
                                                            .raftGroupId())));
            if (choices.isEmpty()) {
                return;
            }
        }
    }

    private boolean move(SlotChoice choice) {
        List<SlotChoice.Family> families =
                cluster.image().volumes().keySet().stream()
                        .filter(id -> choice.root().orElse(id).equals(id))
                        .map(
                                id ->
                                        new SlotChoice.Family(
                                                id,
                                                Collections.nCopies(Slot.COUNT, slotBytes),
                                                false))
                        .toList();
        List<SlotChoice.Pick> picks =
                choice.picks(
                        cluster.state(),
                        families,
                        bytesOf(choice.source()),
                        bytesOf(choice.target()),
                        0);
        if (!picks.isEmpty()) {
            cluster.move(choice, picks.get(0));
            moves++;
        }
        return !picks.isEmpty();
    }

    private void grow() {
        IntStream.range(0, 27)
                .forEach(i -> added.add(cluster.add("", "", Pool.DEFAULT_CLASS, TIB).name()));
    }

    @Test
    void nothingMovesInAClusterThatStaysAsItIs() {
        settle();
        assertThat(moves).isZero();
    }

    @Test
    void oldVolumesFillATenTimesLargerClusterAndFitTheFirstOneAgain() {
        grow();
        long usable = 30 * TIB / 3 * FreeSpace.MAX_LIVE_PERCENT / 100;
        for (int percent = 10; percent <= 80; percent += 10) {
            settle();
            fill(usable * percent / 100);
            assertThat(cluster.bytesOfDirs().values())
                    .as("at %d %%", percent)
                    .allMatch(bytes -> bytes < TIB);
        }
        settle();
        assertThat(cluster.bytesOfDirs().values())
                .hasSize(30)
                .allMatch(bytes -> bytes < TIB * FreeSpace.MAX_LIVE_PERCENT / 100);

        fill(TIB / 2);
        added.forEach(cluster::drain);
        settle();
        assertThat(cluster.image().placementGroups().size()).isBetween(8, 12);
        assertThat(added).allMatch(node -> cluster.image().replicasOn(node) == 0);

        int highest = cluster.state().moves().retirement().lastGroup(cluster.image());
        Set<PlacementGroupId> kept = cluster.image().placementGroups().keySet();
        grow();
        cluster.settle();
        assertThat(cluster.image().placementGroups().keySet())
                .hasSizeGreaterThan(70)
                .allMatch(group -> kept.contains(group) || group.value() > highest);
    }

    @Test
    void aMoveGivesWayBeforeGuestsFindItsTargetFull() {
        Volume volume = cluster.image().volumes().get(new VolumeId(1));
        PlacementGroupId source = volume.slots().get(0);
        cluster.log(
                new MoveCommand.BeginMove(
                        volume.id(),
                        source,
                        volume.slots().get(1),
                        SlotBits.in(volume, source),
                        SlotMove.Reason.REBALANCE,
                        0));

        fill(TIB / 100 * 86);
        assertThat(plan().overfilling()).isEmpty();
        fill(TIB / 100 * 89);
        assertThat(plan().overfilling()).extracting(SlotMove::root).containsExactly(volume.id());
    }

    @Test
    void aMoveLeavesGuestsSomeOfWhatItsTargetHolds() {
        cluster.setPool("other", 3, Pool.Domain.NODE);
        cluster.settle();
        cluster.log(new MoveCommand.ChangePool(new VolumeId(1), "other", false, false, 0, 0));
        long holds = FreeSpace.maxLiveBytes(TIB);

        fill(holds - (512 << 20));
        assertThat(plan().choices(group -> false))
                .singleElement()
                .extracting(SlotChoice::spaceBytes)
                .matches(bytes -> bytes < 300 << 20);
        fill(holds - (128 << 20));
        assertThat(plan().choices(group -> false)).isEmpty();
    }

    @Test
    void thePauseOfRebalancingAndRepairsHoldMovesBack() {
        grow();
        cluster.settle();
        fill(TIB * 3 / 2);
        assertThat(plan().choices(group -> false)).isNotEmpty();

        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.PAUSED));
        assertThat(plan().choices(group -> false)).isEmpty();

        cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.ON));
        cluster.drain(added.get(0));
        cluster.step();
        assertThat(plan().choices(group -> false)).isEmpty();
    }

    @Test
    void aVolumeSpreadsOverItsNewPoolAndCountsInBothUntilTheEnd() {
        VolumeId volume = new VolumeId(1);
        cluster.setPool("other", 3, Pool.Domain.NODE);
        Pool other = Layout.of(cluster.image()).pool("other").orElseThrow();
        cluster.log(
                new LayoutCommand.SetPool(
                        Optional.of(other),
                        new Pool(
                                "other",
                                other.deviceClass(),
                                3,
                                other.domain(),
                                other.leadingZone(),
                                other.fixedGroups(),
                                Optional.of(TIB),
                                Optional.empty())));
        cluster.settle();
        cluster.log(new MoveCommand.ChangePool(volume, "other", false, false, 0, 0));

        assertThatThrownBy(
                        () ->
                                cluster.log(
                                        new MoveCommand.ChangePool(
                                                new VolumeId(2), "other", false, false, 0, 0)))
                .hasMessageContaining("would exceed its quota");
        assertThatThrownBy(() -> cluster.log(new MoveCommand.RemovePool("other")))
                .hasMessageContaining("has volumes");
        while (!cluster.state().moves().poolChanges().isEmpty()) {
            assertThat(cluster.image().poolOf(cluster.image().volumes().get(volume)))
                    .isEqualTo(Pool.DEFAULT);
            weigh();
            assertThat(move(plan().choices(group -> true).get(0))).isTrue();
        }
        assertThat(cluster.image().bytesByPool()).containsEntry("other", TIB);
        assertThat(
                        cluster.image().volumes().get(volume).slots().stream()
                                .collect(
                                        Collectors.groupingBy(
                                                group -> group, Collectors.counting()))
                                .values())
                .containsExactly(16L, 16L, 16L, 16L);
    }

    @Test
    void noGroupIsRetiredWhileANodeIsOnlyAway() {
        grow();
        settle();
        cluster.down.addAll(added);

        assertThat(plan().surplus()).isEmpty();
    }
}
