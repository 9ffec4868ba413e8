package io.mirach.server.cluster.observation;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Finds recovered placement groups in which the survivor still votes alone. Thread-safe. */
@NullMarked
public record LoneReplicas(NodeObservations seen) {
    /**
     * Whether one disk alone would acknowledge writes to the volume. Fails with VOLUME_NOT_READY
     * while no leader of a recovered group has told its members.
     */
    public boolean hold(ClusterImage image, Volume volume) {
        return recovered(image, volume).anyMatch(this::isAlone);
    }

    /** The same, as far as the groups have leaders. */
    public boolean areSeenToHold(ClusterImage image, Volume volume) {
        return recovered(image, volume)
                .filter(group -> seen.leader(group.raftGroupId()).isPresent())
                .anyMatch(this::isAlone);
    }

    private static Stream<PlacementGroup> recovered(ClusterImage image, Volume volume) {
        return image.placementGroups().values().stream()
                .filter(group -> group.recovery().isPresent())
                .filter(group -> volume.slots().contains(group.id()));
    }

    private boolean isAlone(PlacementGroup group) {
        return voters(group) < Math.min(2, group.replicaSet().replicas().size());
    }

    private int voters(PlacementGroup group) {
        return seen.leader(group.raftGroupId())
                .map(leader -> leader.members().voters().size())
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.VOLUME_NOT_READY,
                                                "a recovered placement group has no leader yet")
                                        .withRemedy(
                                                "see 'mirach status', then repeat the command"));
    }
}
