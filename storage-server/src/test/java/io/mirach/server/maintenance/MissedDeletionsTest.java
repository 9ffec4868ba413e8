package io.mirach.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.DiskSight;
import io.mirach.server.placement.LeaderView;
import io.mirach.server.probation.Ranks;
import io.mirach.server.store.format.SlotState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group holds volumes 1 to 4; the map has volume 1, and has deleted the others. */
class MissedDeletionsTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final UUID RECOVERED = new UUID(9, 9);

    private final List<GroupOrder> orders = new ArrayList<>();
    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private final Map<Long, Long> parents = new HashMap<>();
    private final Map<Long, SlotState> states = new HashMap<>();
    private final List<Long> tidied = new ArrayList<>();
    private long held = 4;
    private boolean refuses;
    private long nanos;
    private final MissedDeletions deletions =
            new MissedDeletions(
                    () -> state,
                    this::answer,
                    this::log,
                    () -> nanos,
                    (known, group, entry) ->
                            CompletableFuture.completedFuture(tidied.add(entry.volume().value())));

    @BeforeEach
    void createAndDelete() {
        change(new GroupCommand.ActivateGroup(PG));
        change(MetaFixtures.create("vm1"));
        change(new VolumeCommand.VolumeOpened(new VolumeId(1)));
        for (int id = 2; id <= 4; id++) {
            change(MetaFixtures.create("vm" + id));
            change(new VolumeCommand.DeleteVolume(new VolumeId(id)));
            change(new VolumeCommand.VolumeDropped(new VolumeId(id)));
        }
    }

    private void recover() {
        PlacementGroup group = image().placementGroups().get(PG);
        change(
                new GroupCommand.RecoverGroup(
                        PG,
                        group.raftGroupId(),
                        group.replicaSet().version(),
                        group.replicaSet().replicas().get(0),
                        RECOVERED,
                        1,
                        1,
                        1));
        change(new GroupCommand.GroupRecovered(PG, RECOVERED));
        change(new VolumeCommand.VolumeOpened(new VolumeId(1)));
    }

    private void change(MetaCommand command) {
        state = MetaTransition.apply(state, command).next();
    }

    private ClusterImage image() {
        return state.image().orElseThrow();
    }

    /** One volume on each page. */
    private CompletableFuture<HeldVolumes> answer(HeldVolumes.Query query) {
        long id = query.after() + 1;
        return CompletableFuture.completedFuture(
                new HeldVolumes(
                        List.of(
                                new HeldVolumes.Entry(
                                        new VolumeId(id),
                                        -1,
                                        null,
                                        Optional.ofNullable(states.get(id)),
                                        Optional.ofNullable(parents.get(id)).map(VolumeId::new))),
                        id < held));
    }

    private CompletableFuture<Void> log(GroupOrder order) {
        orders.add(order);
        return refuses
                ? CompletableFuture.failedFuture(new MirachException(ErrorCode.CONFLICT, "cloned"))
                : CompletableFuture.completedFuture(null);
    }

    private void tend() {
        tendAfter(60);
    }

    private void tendAfter(int seconds) {
        nanos += Duration.ofSeconds(seconds).toNanos();
        LeaderView leader =
                new LeaderView(
                        MetaFixtures.dir(1),
                        Set.of(),
                        0,
                        new LeaderView.Members(
                                Set.of(), Set.of(), Set.of(), Set.of(), Set.of(), 1));
        deletions.tend(
                image(),
                new ClusterSight(
                        Map.of(PG, leader),
                        Optional.empty(),
                        Set.of(),
                        Set.of(),
                        Set.of(),
                        List.of(),
                        Map.of(),
                        Ranks.ALL_SOUND,
                        DiskSight.NONE,
                        0));
    }

    private static GroupOrder drop(long volume) {
        return new GroupOrder.DropVolume(PG, new VolumeId(volume));
    }

    @Test
    void whatTheMapNoLongerHasIsDroppedTheNewestFirstAndThenTheGroupRests() {
        tend();
        assertThat(orders).containsExactly(drop(4), drop(3), drop(2));
        held = 1;
        tend();
        tend();
        held = 2;
        tend();
        assertThat(orders).hasSize(3);
        deletions.begin();
        tend();
        assertThat(orders).hasSize(4).endsWith(drop(2));
    }

    @Test
    void volumesThatALaggingMapHasNotHeardOfStay() {
        held = 6;
        tend();
        assertThat(orders).containsExactly(drop(4), drop(3), drop(2));
    }

    @Test
    void aRecoveredMapDropsNothingBeforeItHasTakenStock() {
        state =
                new MetaState(
                        state.image(),
                        state.counters(),
                        state.level(),
                        state.receipts(),
                        state.security(),
                        state.audit(),
                        Optional.of(
                                new MetaRecovery(
                                        "node", 1, false, Optional.empty(), Map.of(), false)),
                        state.backups(),
                        state.events(),
                        MetaState.EMPTY.hostSecrets(),
                        MetaState.EMPTY.alerts(),
                        SlotMoves.NONE,
                        MasterKeys.NONE);
        tend();
        assertThat(orders).isEmpty();
    }

    @Test
    void aVolumeThatComesBackSoonAfterItsDeletionIsDroppedWithinAMinute() {
        held = 1;
        tend();
        held = 2;
        tend();
        assertThat(orders).containsExactly(drop(2));
    }

    @Test
    void aRevivedCloneIsDroppedWithinSecondsIfItsParentWaits() {
        held = 1;
        tend();
        held = 2;
        change(new VolumeCommand.DeleteVolume(new VolumeId(1)));
        tendAfter(1);
        assertThat(orders).isEmpty();
        tendAfter(5);
        tendAfter(5);
        assertThat(orders).containsExactly(drop(2));
    }

    /** The map has freed volume 5, which the recovered group still has as a clone. */
    private GroupOrder missFlattenOf(long parent) {
        change(MetaFixtures.create("clone"));
        change(new VolumeCommand.VolumeOpened(new VolumeId(5)));
        recover();
        held = 5;
        parents.put(5L, parent);
        refuses = true;
        return new GroupOrder.Flatten(PG, new VolumeId(5));
    }

    @Test
    void whatAVolumeOfTheMapStillRestsOnIsCopiedFirst() {
        GroupOrder flatten = missFlattenOf(2);
        tend();
        assertThat(orders).containsSubsequence(flatten, drop(2));
    }

    @Test
    void aMissedFlattenIsRepeatedAndNothingIsPurgedBeforeItEnds() {
        GroupOrder flatten = missFlattenOf(1);
        tend();
        tend();
        assertThat(orders).filteredOn(flatten::equals).hasSize(2);
        assertThat(tidied).isEmpty();

        refuses = false;
        tend();
        assertThat(tidied).containsExactly(5L, 1L);
    }

    @Test
    void theRemainsOfAMoveDoNotPauseAMissedFlattenForEver() {
        missFlattenOf(1);
        states.put(1L, SlotState.of(7, SlotState.Phase.LEAVING, 1));
        tend();
        assertThat(tidied).containsExactly(1L);
    }

    @Test
    void aCloneThatTheMapHasTooStaysTied() {
        change(new SnapshotCommand.CreateSnapshot(new VolumeId(1), "base", 0, false));
        Volume parent = image().volumes().get(new VolumeId(1));
        long base = parent.snapshots().get(0).id();
        change(new SnapshotCommand.LayerSealed(parent.id(), base));
        change(
                new VolumeCommand.CloneVolume(
                        parent.id(),
                        base,
                        false,
                        "clone",
                        parent.sizeBytes(),
                        0,
                        Optional.empty()));
        held = 5;
        parents.put(5L, 1L);
        tend();
        assertThat(orders).containsExactly(drop(4), drop(3), drop(2));
        assertThat(tidied).containsExactly(5L, 1L);
    }
}
