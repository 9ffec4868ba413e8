package io.mirach.server.admin.leader;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.CommandParts;
import io.mirach.server.metadata.LastingUse;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.SnapshotBudget;
import java.util.Optional;
import java.util.function.Function;

/**
 * Refuses requests beyond the {@link SnapshotBudget} before they are logged. Apply cannot do that:
 * the sizes of heaps are not replicated.
 */
final class SnapshotLimit {
    private SnapshotLimit() {}

    static void require(
            MetaCommand command, MetaState state, Function<ClusterImage, SnapshotBudget> budgets) {
        if (state.image().isEmpty()
                || CommandParts.of(command, MetaCommand.class).stream()
                        .noneMatch(SnapshotLimit::mayKeepOne)) {
            return;
        }
        ClusterImage image = state.image().get();
        SnapshotBudget budget = budgets.apply(image);
        if (budget.nodesFrom(100).isEmpty()) {
            return;
        }
        // A retry, or a clone that shares a snapshot, adds none.
        MetaState next = MetaTransition.apply(state, command).next();
        LastingUse before = new LastingUse(state);
        LastingUse after = new LastingUse(next);
        for (VolumeId id : after.changedSince(before)) {
            Optional<Volume> was = image.volumes().find(id);
            Optional<Volume> now = next.image().orElseThrow().volumes().find(id);
            if (was.isPresent()
                    && now.isPresent()
                    && after.layers(now.get()) > before.layers(was.get())
                    && !budget.allows(was.get())) {
                throw tooMany(was.get());
            }
        }
    }

    /**
     * Backups and plain rollbacks are let through: they delete their snapshots again, unless
     * somebody protects or clones those.
     */
    private static boolean mayKeepOne(MetaCommand command) {
        return command instanceof SnapshotCommand.CreateSnapshot
                || command instanceof SnapshotCommand.CreateSnapshotSet
                || command instanceof SnapshotCommand.ProtectSnapshot
                || command instanceof VolumeCommand.CloneHead
                || command instanceof VolumeCommand.CloneVolume
                || (command instanceof SnapshotCommand.RollBack back && back.keepAs().isPresent());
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
