package io.mirach.server.placement;

import static io.mirach.server.placement.NarrowCluster.DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Project;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.ReplayOnly;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.move.SlotMove;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the plan does to the width of volumes. */
@NullMarked
@Tag("slow")
class NarrowPlanTest {
    private static final long GIB = 1L << 30;

    @ParameterizedTest
    @CsvSource({"9, 1, 200", "3, 3, 200", "9, 1, 8", "3, 3, 8"})
    void twoHundredClonesLoadNoneOfNineDisksTwiceAsMuchAsTheMean(
            int nodes, int disksPerNode, int atOnce) {
        for (int home = 1; home <= 24; home += 8) {
            NarrowCluster nine = new NarrowCluster(home, nodes, disksPerNode, ClusterLevel.NEWEST);
            VolumeId image = nine.createIn(home, GIB);
            nine.cluster.isFilling = true;
            for (int clones = 0; clones < 200; clones += atOnce) {
                nine.addClones(image, atOnce);
                nine.settle();
            }

            double mean = 3.0 * Slot.COUNT / 9;
            assertThat(
                            Collections.max(nine.slotsByDisk(nine.volume(image).slots()).values())
                                    / mean)
                    .as("from pg%d", home)
                    .isLessThan(1.5);
            assertThat(nine.slotsByGroup(image)).hasSizeBetween(3, 6);
        }
    }

    @Test
    void clonesWidenNothingIfTheyAreFewOrShareAllDisksOrTheLevelIs6() {
        List<NarrowCluster> clusters =
                List.of(new NarrowCluster(9), new NarrowCluster(3), new NarrowCluster(1, 9, 1, 6));
        for (NarrowCluster each : clusters) {
            each.addClones(each.createIn(1, GIB), each == clusters.get(0) ? 7 : 20);
            assertThat(each.settle()).isZero();
        }
    }

    @Test
    void stripesWidenAVolumeEvenlyAndNothingNarrowsIt() {
        NarrowCluster three = new NarrowCluster(3);
        // More than one move takes.
        VolumeId id = three.createIn(1, DISK / 2);
        three.setStripes(id, 2);
        three.cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.PAUSED));
        assertThat(three.settle()).isZero();

        three.cluster.log(new LayoutCommand.SetLevelling(Layout.Levelling.ON));
        three.settle();
        assertThat(three.slotsByGroup(id).values()).hasSize(2).allMatch(slots -> slots <= 43);

        three.setStripes(id, Slot.COUNT);
        three.settle();
        assertThat(three.slotsByGroup(id).values()).hasSize(8).allMatch(slots -> slots <= 11);

        three.setStripes(id, 1);
        assertThat(three.settle()).isZero();
    }

    @Test
    void aCloneWidensOnlyAnImageOfItsOwnProject() {
        NarrowCluster three = new NarrowCluster(3);
        VolumeId image = three.createIn(1, GIB);
        three.addClones(image, 1);
        VolumeId clone = three.cluster.image().volumes().holderOf("c1").orElseThrow().id();
        three.cluster.log(
                new ReplayOnly.SetProject(
                        "web",
                        new Project.QuotaChange(
                                Optional.empty(), Optional.empty(), Optional.empty())));
        three.cluster.log(moveTo("web", clone));
        three.setStripes(clone, 2);
        assertThat(three.settle()).isZero();

        three.cluster.log(moveTo("web", image));
        three.settle();
        assertThat(three.slotsByGroup(image)).hasSize(2);
    }

    private static VolumeCommand moveTo(String project, VolumeId volume) {
        return new VolumeCommand.SetLabels(
                volume, new VolumeLabels.Change(Optional.of(project), Map.of(), List.of()));
    }

    @Test
    void rebalancingMovesWholeVolumes() {
        NarrowCluster nine = new NarrowCluster(9);
        List<VolumeId> all =
                IntStream.range(0, 7).mapToObj(i -> nine.createIn(1, (30 + 5 * i) * GIB)).toList();

        assertThat(nine.settle()).isPositive();
        assertThat(all).allMatch(id -> nine.slotsByGroup(id).size() == 1);
        assertThat(nine.cluster.bytesOfGroup.values()).allMatch(bytes -> bytes <= DISK / 8);
    }

    @Test
    void aHugeVolumeIsSplitOnlyOnceThereAreOtherDisksAndBeforeTinyOnesMove() {
        NarrowCluster three = new NarrowCluster(3);
        VolumeId huge = three.createIn(1, DISK / 2);
        VolumeId tiny = three.createIn(1, 1 << 20);
        assertThat(three.settle()).isZero();

        three.add(6, 1);
        three.cluster.settle();
        three.settle();
        assertThat(three.slotsByGroup(huge)).hasSizeGreaterThan(3);
        assertThat(three.slotsByGroup(tiny)).containsOnlyKeys(new PlacementGroupId(1));
    }

    @Test
    void rebalancingKeepsTheStripes() {
        NarrowCluster nine = new NarrowCluster(9);
        PlacementGroupId source = new PlacementGroupId(1);
        PlacementGroupId target = new PlacementGroupId(2);
        VolumeId id =
                nine.create(
                        GIB,
                        GIB,
                        IntStream.range(0, Slot.COUNT)
                                .mapToObj(slot -> slot < 32 ? source : target)
                                .toList());
        var choice =
                new SlotChoice(
                        SlotMove.Reason.REBALANCE,
                        source,
                        target,
                        Optional.empty(),
                        -1L,
                        Slot.COUNT,
                        DISK,
                        DISK);
        var families =
                List.of(
                        new SlotChoice.Family(
                                id, Collections.nCopies(Slot.COUNT, GIB / Slot.COUNT), false));
        assertThat(choice.picks(nine.cluster.state(), families, DISK, 0, 0).get(0).slotBits())
                .isEqualTo(0xffffffffL);

        nine.setStripes(id, 2);
        nine.cluster.move(choice, choice.picks(nine.cluster.state(), families, DISK, 0, 0).get(0));
        assertThat(nine.slotsByGroup(id).values()).containsExactly(21, 43);
        assertThat(choice.picks(nine.cluster.state(), families, DISK, 0, 0)).isEmpty();
        assertThat(nine.settle()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 1", "3, 0, 3", "1, 2, 2", "1, 64, 4"})
    void aVolumeGetsANewOnesWidthInItsNewPool(int ofPool, int ofVolume, int width) {
        NarrowCluster nine = new NarrowCluster(9);
        nine.cluster.setPool("other", 3, Pool.Domain.NODE);
        nine.setStripes("other", ofPool);
        nine.cluster.settle();
        VolumeId id = nine.create(GIB, GIB, nine.slotsFor(GIB, 5, Optional.empty()));
        nine.setStripes(id, ofVolume);
        nine.cluster.log(new MoveCommand.ChangePool(id, "other", false, false, GIB, 0));

        nine.settle();
        assertThat(nine.slotsByGroup(id).keySet())
                .hasSize(width)
                .allMatch(group -> nine.group(group).poolName().equals("other"));
        assertThat(nine.slotsByGroup(id).values())
                .allMatch(slots -> slots <= Slot.COUNT / width + 1);
    }
}
