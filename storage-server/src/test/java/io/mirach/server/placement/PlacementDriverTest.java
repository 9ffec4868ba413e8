package io.mirach.server.placement;

import static io.mirach.server.metadata.MetaFixtures.attach;
import static io.mirach.server.metadata.MetaFixtures.create;
import static io.mirach.server.metadata.MetaFixtures.dir;
import static io.mirach.server.metadata.MetaFixtures.form;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.MirachException;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.Ranks;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PlacementDriverTest {
    private static Ranks ranks;

    @BeforeEach
    void allDisksAreWell() {
        ranks = Ranks.ALL_SOUND;
    }

    private static final VolumeId VOLUME = new VolumeId(1);

    private static ClusterImage image(MetaCommand... further) {
        List<MetaCommand> commands = new ArrayList<>();
        commands.add(form());
        for (int group = 1; group <= 3; group++) {
            commands.add(new GroupCommand.ActivateGroup(new PlacementGroupId(group)));
        }
        Collections.addAll(commands, further);
        return MetaFixtures.after(commands.toArray(MetaCommand[]::new)).image().orElseThrow();
    }

    private static List<Step> plan(ClusterImage image, Map<PlacementGroupId, LeaderView> leaders) {
        return WholePlan.of(image, sight(leaders));
    }

    /** All three nodes are up. */
    private static ClusterSight sight(Map<PlacementGroupId, LeaderView> leaders) {
        return sight(leaders, Optional.empty());
    }

    private static ClusterSight sight(
            Map<PlacementGroupId, LeaderView> leaders, Optional<LeaderView> meta) {
        return new ClusterSight(
                leaders,
                meta,
                Set.of("node-1", "node-2", "node-3"),
                Set.of(),
                Set.of(),
                List.of(),
                Map.of(),
                ranks,
                DiskSight.NONE,
                0);
    }

    private static List<String> plan(ClusterImage image) {
        return plan(image, Map.of()).stream().map(Step::key).toList();
    }

    @Test
    void newGroupsAreCreated() {
        ClusterImage image = MetaFixtures.after(form()).image().orElseThrow();
        assertThat(plan(image)).containsExactly("create pg1", "create pg2", "create pg3");
    }

    @Test
    void aQuietClusterNeedsNothing() {
        assertThat(plan(image())).isEmpty();
        assertThat(plan(image(create("vm1"), new VolumeCommand.VolumeOpened(VOLUME)))).isEmpty();
    }

    @Test
    void volumesAreOpenedAndDropped() {
        assertThat(plan(image(create("vm1")))).containsExactly("open v1");
        assertThat(plan(image(create("vm1"), new VolumeCommand.DeleteVolume(VOLUME))))
                .containsExactly("drop v1");
    }

    @Test
    void snapshotsThatNothingNeedsAreForgotten() {
        MetaCommand[] taken = {
            create("vm1"),
            new VolumeCommand.VolumeOpened(VOLUME),
            new SnapshotCommand.CreateSnapshot(VOLUME, "one", 0, false),
            new SnapshotCommand.LayerSealed(VOLUME, 1),
            new SnapshotCommand.DeleteSnapshot(VOLUME, 1, 0)
        };
        assertThat(plan(image(taken))).containsExactly("forget snapshots [1] of v1");
    }

    @Test
    void theHeadsOfASnapshotSetAreSealedTogetherUnlessItIsGivenUp() {
        VolumeId other = new VolumeId(2);
        MetaCommand[] taken = {
            create("vm1"),
            create("vm2"),
            new VolumeCommand.VolumeOpened(VOLUME),
            new VolumeCommand.VolumeOpened(other),
            new SnapshotCommand.CreateSnapshotSet(
                    List.of(
                            new SnapshotCommand.NewSnapshot(VOLUME, "one"),
                            new SnapshotCommand.NewSnapshot(other, "one")),
                    0)
        };
        assertThat(plan(image(taken))).containsExactly("seal the heads of snapshot set 1");
        MetaCommand[] givenUp = Arrays.copyOf(taken, taken.length + 1);
        givenUp[5] = new SnapshotCommand.AbortSnapshot(other, 2);
        assertThat(plan(image(givenUp))).containsExactly("seal l1 of v1", "seal l2 of v2");
    }

    @Test
    void aCloneIsOpenedOnceItsParentIsKnownEverywhere() {
        MetaCommand[] cloned = {
            create("vm1"),
            new VolumeCommand.VolumeOpened(VOLUME),
            new SnapshotCommand.CreateSnapshot(VOLUME, "one", 0, false),
            new SnapshotCommand.LayerSealed(VOLUME, 1),
            TestRecords.cloneVolume(VOLUME, 1, false, "vm2", 1 << 30, 0)
        };
        assertThat(plan(image(cloned))).containsExactly("open v2");
        MetaCommand[] flattened = Arrays.copyOf(cloned, cloned.length + 2);
        flattened[5] = new VolumeCommand.VolumeOpened(new VolumeId(2));
        flattened[6] = new VolumeCommand.FlattenVolume(new VolumeId(2));
        assertThat(plan(image(flattened))).containsExactly("flatten v2");
        MetaCommand[] recovered = Arrays.copyOf(cloned, cloned.length + 2);
        recovered[5] = new VolumeCommand.VolumeOpened(new VolumeId(2));
        recovered[6] =
                new GroupCommand.RecoverGroup(
                        new PlacementGroupId(1),
                        new UUID(3, 1),
                        1,
                        form().placementGroups().get(0).replicas().get(0),
                        new UUID(4, 1),
                        0,
                        0,
                        0);
        assertThat(plan(image(recovered))).contains("open v1").doesNotContain("open v2");
    }

    @Test
    void attachmentsAreAdmittedAndEvictedWhoeverLogsThemFirst() {
        MetaCommand[] pending = {
            create("vm1"), new VolumeCommand.VolumeOpened(VOLUME), attach(1, "gw1", "p")
        };
        // The plan rests on the map alone: a new meta leader goes on with it.
        assertThat(plan(image(pending))).containsExactly("admit v1 version 1");
        assertThat(plan(image(pending[0], pending[1], pending[2], MetaFixtures.admitted(1, 1))))
                .isEmpty();
        assertThat(plan(image(pending[0], pending[1], pending[2], MetaFixtures.release(1, 1))))
                .containsExactly("admit v1 version 2");
    }

    private static LeaderView view(int leader, long stableMs, Integer... caughtUp) {
        return new LeaderView(
                dir(leader),
                dirs(caughtUp),
                stableMs,
                members(dirs(1, 2, 3), Set.of(), Set.of(), dirs(1, 2, 3)));
    }

    private static LeaderView.Members members(
            Set<UUID> voters, Set<UUID> learners, Set<UUID> lost, Set<UUID> up) {
        return new LeaderView.Members(voters, learners, lost, Set.of(), up, 1);
    }

    private static LeaderView.Members spoiled(Integer... dirs) {
        return new LeaderView.Members(
                dirs(1, 2, 3), Set.of(), Set.of(), dirs(dirs), dirs(1, 2, 3), 1);
    }

    private static Set<UUID> dirs(Integer... numbers) {
        return Stream.of(numbers).map(MetaFixtures::dir).collect(Collectors.toSet());
    }

    /** The group that node 1 leads, with its members as given. */
    private static List<Step> planMembers(LeaderView.Members members, Integer... caughtUp) {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        return plan(image(), Map.of(pg1, new LeaderView(dir(1), dirs(caughtUp), 0, members)));
    }

    @Test
    void lostReplicaIsRebuiltOnceItsNodeIsUp() {
        LeaderView.Members lost = members(dirs(1, 2, 3), Set.of(), dirs(3), dirs(1, 2, 3));
        assertThat(planMembers(lost, 2))
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupStep.RebuildReplica.class,
                        step -> {
                            assertThat(step.dataDir()).isEqualTo(dir(3));
                            assertThat(step.leader()).isEqualTo(dir(1));
                            assertThat(step.members().voters()).isEqualTo(dirs(1, 2, 3));
                        });
        assertThat(planMembers(members(dirs(1, 2, 3), Set.of(), dirs(3), dirs(1, 2)), 2)).isEmpty();
    }

    @Test
    void rebuildingGoesOnWhereAnEarlierMetaLeaderLeftIt() {
        // Taken out of the group, and not yet in it again; whether made anew or not.
        LeaderView.Members without = members(dirs(1, 2), Set.of(), Set.of(), dirs(1, 2, 3));
        assertThat(planMembers(without, 2))
                .extracting(Step::key)
                .containsExactly("rebuild pg1 in " + dir(3));
        // Follows, and is not there yet; then it is.
        LeaderView.Members learns = members(dirs(1, 2), dirs(3), Set.of(), dirs(1, 2, 3));
        assertThat(planMembers(learns, 2)).isEmpty();
        assertThat(planMembers(learns, 2, 3))
                .extracting(Step::key)
                .containsExactly("promote pg1 in " + dir(3));
    }

    @Test
    void spoiledReplicaIsMadeAnewOnlyIfTheOthersAreWhole() {
        assertThat(planMembers(spoiled(3), 2))
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupStep.RebuildReplica.class,
                        step -> assertThat(step.members().spoiled()).isEqualTo(dirs(3)));
        assertThat(planMembers(spoiled(3))).isEmpty();
        assertThat(planMembers(spoiled(2, 3), 2, 3)).isEmpty();
    }

    @Test
    void spoiledLeaderHandsOverFirst() {
        assertThat(planMembers(spoiled(1), 2, 3))
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupStep.MoveLeader.class,
                        step -> assertThat(dirs(2, 3)).contains(step.to()));
    }

    @Test
    void spoiledLearnerIsMadeAnewAndGetsNoVote() {
        LeaderView.Members learns =
                new LeaderView.Members(dirs(1, 2), dirs(3), Set.of(), dirs(3), dirs(1, 2, 3), 1);
        assertThat(planMembers(learns, 2, 3))
                .extracting(Step::key)
                .containsExactly("rebuild pg1 in " + dir(3));
    }

    @Test
    void membersThatAreNotKnownAreLeftAlone() {
        LeaderView.Members unknown = members(Set.of(), Set.of(), dirs(3), dirs(1, 2, 3));
        assertThat(planMembers(unknown, 2)).isEmpty();
    }

    @Test
    void replicasOfOneGroupAreRebuiltOneAfterTheOther() {
        LeaderView.Members two = members(dirs(1, 2, 3), Set.of(), dirs(2, 3), dirs(1, 2, 3));
        assertThat(planMembers(two)).hasSize(1);
    }

    @Test
    void leadershipGoesToThePreferredOneWhenItIsUpToDateAndTheLeaderHasRested() {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        long rested = PlacementDriver.LEADER_REST_MS;
        assertThat(plan(image(), Map.of(pg1, view(2, rested, 1, 3))))
                .containsExactly(
                        new GroupStep.MoveLeader(
                                GroupStep.Group.of(image().placementGroups().get(pg1)),
                                dir(2),
                                dir(1)));
        assertThat(plan(image(), Map.of(pg1, view(2, rested - 1, 1, 3)))).isEmpty();
        assertThat(plan(image(), Map.of(pg1, view(2, rested, 3)))).isEmpty();
        assertThat(plan(image(), Map.of(pg1, view(1, rested, 2, 3)))).isEmpty();
    }

    @Test
    void slowDiskLosesItsLeadershipToOneThatIsNotAndGetsItBack() {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        ranks = TestRecords.slow(dirs(1));
        assertThat(plan(image(), Map.of(pg1, view(1, 1_000, 2, 3))))
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupStep.MoveLeader.class,
                        step -> assertThat(dirs(2, 3)).contains(step.to()));
        assertThat(plan(image(), Map.of(pg1, view(2, 60_000, 1, 3)))).isEmpty();
        // Nobody else can.
        assertThat(plan(image(), Map.of(pg1, view(1, 60_000)))).isEmpty();
        ranks = TestRecords.slow(dirs(1, 2, 3));
        assertThat(plan(image(), Map.of(pg1, view(1, 60_000, 2, 3)))).isEmpty();
        ranks = Ranks.ALL_SOUND;
        assertThat(plan(image(), Map.of(pg1, view(2, 60_000, 1, 3))))
                .extracting(Step::key)
                .containsExactly("lead pg1");
    }

    @Test
    void aFormerReplicaThatIsElectedHandsOverEvenToASlowDisk() {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        // The preferred leader is away, so the fourth voter cannot be dismissed yet.
        LeaderView elected =
                new LeaderView(
                        dir(4),
                        dirs(2),
                        1_000,
                        members(dirs(1, 2, 3, 4), Set.of(), Set.of(), dirs(2, 3, 4)));
        ranks = Ranks.of(List.of(Finding.of(dir(2), Cause.SLOW_DISK, "", 1)));
        assertThat(plan(image(), Map.of(pg1, elected)))
                .containsExactly(
                        new GroupStep.MoveLeader(
                                GroupStep.Group.of(image().placementGroups().get(pg1)),
                                dir(4),
                                dir(2)));
    }

    @Test
    void leadersMoveOnlyToABetterRankAndOnlyInTheGroupsOfAFinding() {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        UUID first = MetaFixtures.dir(1);
        List<Finding> findings =
                List.of(
                        new Finding(first, Cause.GATEWAY_CUT, "", 1, 1, Optional.of(List.of(pg1))),
                        Finding.of(MetaFixtures.dir(2), Cause.CUT_OFF, "", 1),
                        Finding.of(MetaFixtures.dir(3), Cause.RESTARTED, "", 1));
        ranks = Ranks.of(findings);

        assertThat(plan(image(), Map.of(pg1, view(1, 1_000, 2, 3))))
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupStep.MoveLeader.class,
                        step -> assertThat(step.to()).isEqualTo(MetaFixtures.dir(3)));
        assertThat(plan(image(), Map.of(pg1, view(1, 60_000, 2)))).isEmpty();
        assertThat(plan(image(), Map.of(new PlacementGroupId(2), view(1, 60_000, 2, 3)))).isEmpty();
    }

    @Test
    void theMetaGroupIsLeftToTheDirThatIsOnProbation() {
        ranks = Ranks.of(List.of(Finding.of(dir(1), Cause.SLOW_DISK, "", 1)));
        assertThat(WholePlan.of(image(), sight(Map.of(), Optional.of(view(1, 60_000, 2, 3)))))
                .isEmpty();
    }

    @Test
    void leadersAreMovedOneAtATime() {
        Map<PlacementGroupId, LeaderView> allAtThird =
                Map.of(
                        new PlacementGroupId(1), view(3, 60_000, 1, 2),
                        new PlacementGroupId(2), view(3, 60_000, 1, 2),
                        new PlacementGroupId(3), view(3, 60_000, 1, 2));
        assertThat(plan(image(), allAtThird)).extracting(Step::key).containsExactly("lead pg1");
    }

    private static List<PlacementGroupId> slots(
            ClusterImage image, ToLongFunction<PlacementGroup> unledMs) {
        return SimulatedCluster.wideSlots(
                image, 0, group -> new SlotAssignment.Seen(unledMs.applyAsLong(group), 0, 0.5));
    }

    @Test
    void slotsAreSpreadEvenlyOverActiveGroupsBeginningWithTheEmptiest() {
        List<PlacementGroupId> slots = slots(image(), group -> 0);
        assertThat(slots).hasSize(64);
        for (int group = 1; group <= 3; group++) {
            assertThat(Collections.frequency(slots, new PlacementGroupId(group))).isBetween(21, 22);
        }
        // vm1 lies in pg1 alone.
        List<PlacementGroupId> next = slots(image(create("vm1")), group -> 0);
        assertThat(Collections.frequency(next, new PlacementGroupId(2))).isEqualTo(22);
        assertThat(Collections.frequency(next, new PlacementGroupId(1))).isEqualTo(21);
        assertThatThrownBy(
                        () -> slots(MetaFixtures.after(form()).image().orElseThrow(), group -> 0))
                .isInstanceOf(MirachException.class);
    }

    @Test
    void newVolumesStayAwayFromGroupsThatNobodyLeads() {
        PlacementGroupId lost = new PlacementGroupId(2);
        List<PlacementGroupId> slots =
                slots(
                        image(),
                        group -> group.id().equals(lost) ? SlotAssignment.UNLED_MS + 1 : 5_000);
        assertThat(slots)
                .hasSize(64)
                .containsOnly(new PlacementGroupId(1), new PlacementGroupId(3));
        assertThatThrownBy(() -> slots(image(), group -> Long.MAX_VALUE))
                .isInstanceOf(MirachException.class);
    }

    @Test
    void aDiskThatIsBehindInOneGroupGetsNoLeaderBackButKeepsWhatItLeads() {
        PlacementGroupId pg1 = new PlacementGroupId(1);
        PlacementGroupId pg2 = new PlacementGroupId(2);
        LeaderView withoutFirst = view(2, 60_000, 3);

        assertThat(plan(image(), Map.of(pg1, view(2, 60_000, 1, 3), pg2, view(2, 60_000, 1, 3))))
                .extracting(Step::key)
                .containsExactly("lead pg1");
        assertThat(plan(image(), Map.of(pg1, view(2, 60_000, 1, 3), pg2, withoutFirst))).isEmpty();
        assertThat(plan(image(), Map.of(pg1, view(1, 60_000, 2, 3), pg2, withoutFirst))).isEmpty();
    }
}
