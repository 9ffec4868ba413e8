package io.mirach.server.metadata.audit;

import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.trust.AuditEvent;
import io.mirach.protocol.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * What the audit log says of a replayed request of level 3. Later levels use {@link AuditEvents}.
 * Pure.
 */
public final class ChangedVolumes {
    private final AuditEvent event;
    private final ClusterImage before;
    private final ClusterImage after;
    private final List<Volume> changed;

    public ChangedVolumes(AuditEvent event, ClusterImage before, ClusterImage after) {
        this.event = event;
        this.before = before;
        this.after = after;
        this.changed =
                after.volumesChangedSince(before).stream()
                        .map(id -> before.volumes().find(id).or(() -> after.volumes().find(id)))
                        .flatMap(Optional::stream)
                        .toList();
    }

    public boolean leaveTenantsProject() {
        return event.role().isTenant() && changed.stream().anyMatch(this::leavesProject);
    }

    /** The request's event, with its target and outcome. */
    public AuditEvent ended(ErrorCode outcome) {
        return event.ended(
                changed.stream().map(Volume::name).collect(Collectors.joining(",")),
                changed.isEmpty() || event.role().isTenant()
                        ? event.project()
                        : onlyProject(changed),
                outcome.name());
    }

    /** A tenant names only its own volumes. This keeps it from making or moving one elsewhere. */
    private boolean leavesProject(Volume volume) {
        String expected =
                before.volumes().containsKey(volume.id()) ? volume.project() : event.project();
        return after.volumes()
                .find(volume.id())
                .filter(now -> !now.project().equals(expected))
                .isPresent();
    }

    /** A project's administrator reads its records, and must not find other projects' volumes. */
    private static String onlyProject(List<Volume> volumes) {
        List<String> projects = volumes.stream().map(Volume::project).distinct().toList();
        return projects.size() == 1 ? projects.get(0) : "";
    }
}
