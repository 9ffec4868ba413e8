package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A change that somebody ordered. One entry checks the caller's {@link Rights}, makes the change
 * and appends its audit record.
 *
 * @param event without target and outcome
 * @param kept see {@link AuditLog#KEPT}
 */
public record CheckedOrder(Caller caller, AuditEvent event, int kept, MetaCommand change)
        implements MetaCommand {
    public static CheckedOrder by(Caller caller, String action, MetaCommand change, long nowMs) {
        return new CheckedOrder(
                caller,
                AuditEvent.of(caller, action, change.described(), "", nowMs),
                AuditLog.KEPT,
                change);
    }

    @Override
    public int level() {
        return Math.max(ClusterLevel.CHECKS_AT_APPLY, change.level());
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        return recorded(image, Rights.apply(caller, change, state, image));
    }

    private MetaTransition recorded(ClusterImage before, MetaTransition done) {
        ClusterImage after = done.next().image().orElseThrow();
        List<Volume> changed =
                after.volumesChangedSince(before).stream()
                        .flatMap(
                                id ->
                                        before
                                                .volumes()
                                                .find(id)
                                                .or(() -> after.volumes().find(id))
                                                .stream())
                        .toList();
        List<String> projects = changed.stream().map(Volume::project).distinct().toList();
        AuditEvent ended =
                event.ended(
                        changed.stream().map(Volume::name).collect(Collectors.joining(",")),
                        projects.size() == 1 ? projects.get(0) : event.project(),
                        done.reply().code().name());
        return new MetaTransition(
                done.next().with(done.next().audit().with(ended, kept)), done.reply());
    }
}
