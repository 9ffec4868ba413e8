package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.BackupChange;

/** A change of the records of backups, and of the volumes that it concerns. */
public record BackupCommand(BackupChange change) implements MetaCommand {
    @Override
    public int level() {
        // A backup may come from a cluster of a higher level.
        return CommandParts.of(this, VolumeOptions.class).stream()
                .mapToInt(VolumeOptions::level)
                .reduce(change.level(), Math::max);
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        BackupEdit edit = new BackupEdit(state);
        try {
            return edit.done(change.applyTo(edit));
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    /** A backup's header may name another project, which the audit log would show to a tenant. */
    @Override
    public String described() {
        if (change instanceof BackupChange.Retaining wrapper) {
            return new BackupCommand(wrapper.change()).described();
        }
        if (change instanceof BackupChange.RestoreInStep wrapper) {
            return new BackupCommand(wrapper.restore()).described();
        }
        return change instanceof BackupChange.Follow follow
                ? "from "
                        + follow.store()
                        + ": "
                        + follow.targets().stream().map(target -> target.backup().id()).toList()
                : MetaCommandCodec.describe(this);
    }
}
