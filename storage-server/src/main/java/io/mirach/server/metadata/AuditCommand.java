package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.trust.AuditEvent;
import io.mirach.server.metadata.audit.AuditLog;
import java.util.List;

/** What writes the audit log. */
public sealed interface AuditCommand extends MetaCommand {

    /**
     * Requests that were refused at the door, as nodes send them to the leader. Only leaders below
     * level 4 logged this as it is.
     */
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
