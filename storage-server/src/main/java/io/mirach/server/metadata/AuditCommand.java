package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.stream.Collectors;

/** What writes the audit log. */
public sealed interface AuditCommand extends MetaCommand {
    @Override
    default int level() {
        return ClusterLevel.TRUST;
    }

    /**
     * A change that somebody ordered. Its record is made by the same entry, also of a refusal: so
     * there is no change without one.
     *
     * @param event without target and outcome
     * @param kept see {@link AuditLog#KEPT}
     */
    record Ordered(AuditEvent event, int kept, MetaCommand change) implements AuditCommand {
        public static Ordered by(Caller caller, String action, MetaCommand change, long nowMs) {
            return new Ordered(
                    AuditEvent.of(caller, action, change.described(), "", nowMs),
                    AuditLog.KEPT,
                    change);
        }

        @Override
        public int level() {
            return Math.max(ClusterLevel.TRUST, change.level());
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            MetaTransition done = change.apply(state, image);
            ClusterImage after = done.next().image().orElseThrow();
            List<Volume> changed =
                    after.volumesChangedSince(image).stream()
                            .flatMap(
                                    id ->
                                            image
                                                    .volumes()
                                                    .find(id)
                                                    .or(() -> after.volumes().find(id))
                                                    .stream())
                            .toList();
            if (event.role().isTenant()
                    && changed.stream().anyMatch(volume -> leavesProject(volume, image, after))) {
                done =
                        MetaTransition.refuse(
                                state,
                                ErrorCode.FORBIDDEN,
                                event.actor() + " is confined to project " + event.project());
            }
            AuditEvent ended =
                    event.ended(
                            changed.stream().map(Volume::name).collect(Collectors.joining(",")),
                            changed.isEmpty() || event.role().isTenant()
                                    ? event.project()
                                    : onlyProject(changed),
                            done.reply().code().name());
            return new MetaTransition(
                    done.next().with(done.next().audit().with(ended, kept)), done.reply());
        }

        /**
         * A tenant names only its own volumes. This keeps it from making or moving one elsewhere.
         */
        private boolean leavesProject(Volume volume, ClusterImage before, ClusterImage after) {
            String expected =
                    before.volumes().containsKey(volume.id()) ? volume.project() : event.project();
            return after.volumes()
                    .find(volume.id())
                    .filter(now -> !now.project().equals(expected))
                    .isPresent();
        }

        /**
         * A project's administrator reads its records, and must not find other projects' volumes.
         */
        private static String onlyProject(List<Volume> volumes) {
            List<String> projects = volumes.stream().map(Volume::project).distinct().toList();
            return projects.size() == 1 ? projects.get(0) : "";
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

    /** What the leader logs in place of {@link Noted}, from level 4 on. */
    record Refused(List<AuditEvent> events, int kept) implements AuditCommand {
        @Override
        public int level() {
            return ClusterLevel.CHECKS_AT_APPLY;
        }

        @Override
        public MetaTransition apply(MetaState state, ClusterImage image) {
            return MetaTransition.unchanged(AuditEvents.append(state, events, kept));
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
