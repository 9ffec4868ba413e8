package io.mirach.server.admin.leader;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.HeardDisks;
import io.mirach.server.metadata.CommandParts;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.SnapshotBudget;
import java.util.Optional;

/**
 * Refuses requests beyond the {@link SnapshotBudget} before they are logged. Apply cannot do that:
 * the sizes of heaps are not replicated.
 */
final class SnapshotLimit {
    private SnapshotLimit() {}

    static Optional<MirachException> refusal(
            MetaCommand command, MetaState state, HeardDisks heard) {
        if (state.image().isEmpty()
                || CommandParts.of(command, MetaCommand.class).stream()
                        .noneMatch(SnapshotLimit::mayTakeOne)) {
            return Optional.empty();
        }
        ClusterImage before = state.image().get();
        SnapshotBudget budget = heard.snapshotBudget(before);
        if (budget.nodesFrom(100).isEmpty()) {
            return Optional.empty();
        }
        // A retry, or a clone that shares a snapshot, adds none.
        ClusterImage after = MetaTransition.apply(state, command).next().image().orElseThrow();
        return after.volumesChangedSince(before).stream()
                .flatMap(id -> before.volumes().find(id).stream())
                .filter(volume -> gainsOne(volume, after) && !budget.allows(volume))
                .findFirst()
                .map(SnapshotLimit::tooMany);
    }

    /** Backups and plain rollbacks are let through: they delete their snapshots again. */
    private static boolean mayTakeOne(MetaCommand command) {
        return command instanceof SnapshotCommand.CreateSnapshot
                || command instanceof SnapshotCommand.CreateSnapshotSet
                || command instanceof VolumeCommand.CloneHead
                || (command instanceof SnapshotCommand.RollBack back && back.keepAs().isPresent());
    }

    private static boolean gainsOne(Volume volume, ClusterImage after) {
        return after.volumes().find(volume.id()).orElse(volume).snapshots().size()
                > volume.snapshots().size();
    }

    private static MirachException tooMany(Volume volume) {
        return new MirachException(
                        ErrorCode.TOO_MANY_SNAPSHOTS,
                        "a storage node has no memory for another snapshot of volume "
                                + volume.name())
                .withRemedy(
                        "delete snapshots, or give more memory to the nodes that 'mirach status' names");
    }
}
