package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * A change that relies on what some Raft groups have acknowledged. It is refused if a recovery has
 * replaced one of them, because the survivor may lack those entries.
 */
public record UnlessRecovered(List<UUID> raftGroups, MetaCommand change) implements MetaCommand {
    /** Relies on all groups. Fails with CONFLICT unless they still have that fingerprint. */
    public static UnlessRecovered since(
            String fingerprint, ClusterImage image, MetaCommand change) {
        if (!image.raftGroupsFingerprint().equals(fingerprint)) {
            throw new MirachException(
                    ErrorCode.CONFLICT, "a group was recovered, added or removed meanwhile");
        }
        return new UnlessRecovered(
                image.placementGroups().values().stream().map(PlacementGroup::raftGroupId).toList(),
                change);
    }

    @Override
    public int level() {
        return change.level();
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        return refusal(image)
                .map(reply -> new MetaTransition(state, reply))
                .orElseGet(() -> change.apply(state, image));
    }

    /** Empty if this map still has all of the Raft groups. */
    Optional<MetaReply> refusal(ClusterImage image) {
        Set<UUID> replaced = new HashSet<>(raftGroups);
        image.placementGroups().values().forEach(group -> replaced.remove(group.raftGroupId()));
        return replaced.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        MetaReply.refused(
                                ErrorCode.CONFLICT,
                                "a placement group was recovered meanwhile",
                                image.version()));
    }

    @Override
    public String described() {
        return change.described();
    }
}
