package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.audit.ChangedVolumes;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Commands that no leader logs any more. A log of any level may still hold them from before a
 * raise, so they stay in the codec, and their effects never change.
 */
@NullMarked
public sealed interface ReplayOnly extends MetaCommand {
    /** In place of {@link VolumeCommand.SetOptions} below level 5. */
    record SetStrictReads(VolumeId volume, boolean strictReads) implements ReplayOnly {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return VolumeChanges.change(state, image, volume, v -> v.withStrictReads(strictReads));
        }
    }

    /** In place of {@link VolumeCommand.SetProjectLimits} below level 4: no defaults, and no id. */
    record SetProject(String name, Project.QuotaChange change) implements ReplayOnly {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return ProjectChanges.set(
                    state, image, name, change, Project.Quota.NONE, Optional.empty());
        }
    }

    /**
     * In place of {@link CheckedOrder} at level 3. The same entry makes the audit record, also of a
     * refusal.
     *
     * @param event without target and outcome
     * @param kept see {@link AuditLog#KEPT}
     */
    record Ordered(AuditEvent event, int kept, MetaCommand change) implements ReplayOnly {
        @Override
        public int level() {
            return change.level();
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            MetaTransition done = change.apply(state, image);
            ClusterImage after = done.next().image().orElseThrow();
            ChangedVolumes changed = new ChangedVolumes(event, image, after);
            if (changed.leaveTenantsProject()) {
                done =
                        MetaTransition.refuse(
                                state,
                                ErrorCode.FORBIDDEN,
                                event.actor() + " is confined to project " + event.project());
            }
            AuditEvent ended = changed.ended(done.reply().code());
            return new MetaTransition(
                    done.next().with(done.next().audit().with(ended, kept)), done.reply());
        }
    }
}
