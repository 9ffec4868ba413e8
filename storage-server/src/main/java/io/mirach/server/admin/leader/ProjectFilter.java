package io.mirach.server.admin.leader;

import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.Volume;
import io.mirach.model.VolumeTable;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.server.metadata.MetaState;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cuts the map down to what a tenant may know: its project's volumes and gateways. All parts of the
 * API read the map through it, so none can forget to. For one request; confined to its thread.
 */
final class ProjectFilter {
    private record Cut(ClusterImage whole, ClusterImage part) {}

    private final Optional<String> project;
    private Optional<Cut> last = Optional.empty();

    /**
     * @param project empty for a caller who sees all
     */
    ProjectFilter(Optional<String> project) {
        this.project = project;
    }

    ClusterImage of(ClusterImage whole, MetaState state) {
        if (project.isEmpty()) {
            return whole;
        }
        if (last.filter(cut -> cut.whole().version() == whole.version()).isEmpty()) {
            last =
                    Optional.of(
                            new Cut(
                                    whole,
                                    cut(
                                            whole,
                                            state.security().orElseThrow().trust(),
                                            project.get())));
        }
        return last.get().part();
    }

    private static ClusterImage cut(ClusterImage whole, Trust trust, String project) {
        VolumeTable volumes = VolumeTable.EMPTY;
        AccessTable access = AccessTable.EMPTY;
        for (Volume volume : whole.volumes().values()) {
            // One that is being deleted may be of an earlier project of that name.
            if (volume.project().equals(project) && volume.state() != Volume.State.DELETING) {
                volumes = volumes.with(volume);
                access =
                        whole.access().containsKey(volume.id())
                                ? access.with(whole.accessTo(volume.id()))
                                : access;
            }
        }
        Map<String, Gateway> gateways =
                trust.grants().values().stream()
                        .filter(grant -> grant.role() == Role.GATEWAY && grant.covers(project))
                        .flatMap(grant -> Stream.ofNullable(whole.gateways().get(grant.name())))
                        .collect(Collectors.toMap(Gateway::name, gateway -> gateway));
        return whole.topology()
                .with(volumes)
                .with(access)
                .withGateways(gateways)
                .withProjects(Map.of(project, whole.project(project)));
    }
}
