package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.protocol.ErrorCode;

/** Changes of when groups are scrubbed, and of how far their replicas are compared. Pure. */
final class ScrubChanges {
    private ScrubChanges() {}

    static MetaTransition order(MetaState state, ClusterImage image, GroupCommand.OrderScrub c) {
        ClusterImage next = image;
        for (PlacementGroupId id : c.placementGroups()) {
            PlacementGroup group = image.placementGroups().get(id);
            if (group == null) {
                return noGroup(state, id);
            }
            next = put(next, group.with(group.scrub().orderedAt(c.atMs())));
        }
        return next == image ? MetaTransition.unchanged(state) : MetaTransition.to(state, next);
    }

    static MetaTransition scrubbed(MetaState state, ClusterImage image, GroupCommand.Scrubbed c) {
        PlacementGroup group = image.placementGroups().get(c.placementGroup());
        if (group == null) {
            return noGroup(state, c.placementGroup());
        }
        ClusterImage next =
                put(image, group.with(group.scrub().scrubbedAt(c.beganAtMs(), c.order())));
        return next == image ? MetaTransition.unchanged(state) : MetaTransition.to(state, next);
    }

    static MetaTransition rebuilt(
            MetaState state, ClusterImage image, GroupCommand.ReplicaRebuilt c) {
        PlacementGroup group = image.placementGroups().get(c.placementGroup());
        if (group == null) {
            return noGroup(state, c.placementGroup());
        }
        if (!group.raftGroupId().equals(c.raftGroupId())) {
            return MetaTransition.refuse(
                    state, ErrorCode.CONFLICT, group.id() + " was recovered meanwhile");
        }
        return MetaTransition.to(
                state, put(image, group.withProofs(proofs -> proofs.rebuilt(c.dataDir()))));
    }

    static MetaTransition note(MetaState state, ClusterImage image, GroupCommand.NoteProof c) {
        PlacementGroup group = image.placementGroups().get(c.placementGroup());
        if (group == null) {
            return noGroup(state, c.placementGroup());
        }
        if (!group.raftGroupId().equals(c.raftGroupId())
                || Proofs.of(group).generation() != c.generation()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "a replica of " + group.id() + " was rebuilt meanwhile");
        }
        ClusterImage next =
                put(
                        image,
                        group.withProofs(
                                proofs ->
                                        c.ended()
                                                ? proofs.without(c.proof())
                                                : proofs.with(c.proof())));
        return next == image ? MetaTransition.unchanged(state) : MetaTransition.to(state, next);
    }

    private static ClusterImage put(ClusterImage image, PlacementGroup group) {
        return group.equals(image.placementGroups().get(group.id()))
                ? image
                : ImageEdit.put(image, group);
    }

    private static MetaTransition noGroup(MetaState state, PlacementGroupId id) {
        return MetaTransition.refuse(state, ErrorCode.NO_SUCH_PLACEMENT_GROUP, "there is no " + id);
    }
}
