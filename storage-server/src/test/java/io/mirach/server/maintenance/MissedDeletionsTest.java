package io.mirach.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.LeaderView;
import io.mirach.server.store.StoredShares;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group that was recovered holds volumes 1 to 4; the map has volume 1. */
class MissedDeletionsTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final UUID RECOVERED = new UUID(9, 9);

    private final List<GroupOrder> orders = new ArrayList<>();
    private MetaState state = MetaFixtures.after(MetaFixtures.form());
    private CompletableFuture<Void> ready = CompletableFuture.completedFuture(null);
    private long held = 4;
    private boolean refuses;
    private long nanos;
    private final MissedDeletions deletions =
            new MissedDeletions(
                    this::image, () -> ready, (i, groups) -> answer(), this::log, () -> nanos);

    @BeforeEach
    void recover() {
        change(new GroupCommand.ActivateGroup(PG));
        change(MetaFixtures.create("vm1"));
        change(new VolumeCommand.VolumeOpened(new VolumeId(1)));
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

    private CompletableFuture<StoredBytes> answer() {
        List<StoredBytes.OfVolume> volumes =
                LongStream.rangeClosed(1, held)
                        .mapToObj(
                                id -> new StoredBytes.OfVolume(new VolumeId(id), StoredShares.NONE))
                        .toList();
        return CompletableFuture.completedFuture(
                new StoredBytes(List.of(new StoredBytes.OfGroup(PG, volumes))));
    }

    private CompletableFuture<Void> log(GroupOrder order) {
        orders.add(order);
        return refuses
                ? CompletableFuture.failedFuture(new MirachException(ErrorCode.CONFLICT, "cloned"))
                : CompletableFuture.completedFuture(null);
    }

    private void tend() {
        nanos += Duration.ofMinutes(1).toNanos();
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
                        Set.of(),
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

    /** Another leader may have created it, of which this one does not know yet. */
    @Test
    void aVolumeThatComesIntoTheMapBeforeThisNodeIsKnownToLeadStays() {
        ready = new CompletableFuture<>();
        held = 2;
        tend();
        change(MetaFixtures.create("vm2"));
        ready.complete(null);
        assertThat(orders).isEmpty();
        ready = CompletableFuture.failedFuture(MirachException.notLeader(Optional.empty()));
        held = 3;
        tend();
        assertThat(orders).isEmpty();
    }

    @Test
    void whatAVolumeOfTheMapStillRestsOnIsCopiedFirst() {
        refuses = true;
        held = 2;
        tend();
        assertThat(orders).containsExactly(drop(2), new GroupOrder.Flatten(PG, new VolumeId(1)));
        refuses = false;
        tend();
        assertThat(orders).hasSize(3).endsWith(drop(2));
    }
}
