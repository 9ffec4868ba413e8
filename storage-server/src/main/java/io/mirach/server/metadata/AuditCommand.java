package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.trust.AuditEvent;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.audit.ChangedVolumes;
import java.util.List;

/** What writes the audit log. */
public sealed interface AuditCommand extends MetaCommand {
    /**
     * A change that somebody ordered. Its record is made by the same entry, also of a refusal: so
     * there is no change without one.
     *
     * @param event without target and outcome
     * @param kept see {@link AuditLog#KEPT}
     */
    record Ordered(AuditEvent event, int kept, MetaCommand change) implements AuditCommand {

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

    /** What changed nothing: requests that were refused at the door. */
    record Noted(List<AuditEvent> events, int kept) implements AuditCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            AuditLog log = state.audit();
            for (AuditEvent event : events) {
                log = log.with(event, kept);
            }
            return MetaTransition.unchanged(state.with(log));
        }
    }

    /** What the leader logs in place of {@link Noted}. */
    record Refused(List<AuditEvent> events, int kept) implements AuditCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MetaTransition.unchanged(state.audited(events, kept));
        }
    }

    /** Syslog has the records up to that one. */
    record Delivered(long number) implements AuditCommand {
        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            AuditLog log = state.audit();
            return MetaTransition.unchanged(
                    state.with(
                            log.deliveredUpTo(
                                    Math.max(log.delivered(), Math.min(number, log.newest())))));
        }
    }
}
