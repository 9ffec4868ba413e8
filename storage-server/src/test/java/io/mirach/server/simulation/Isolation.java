package io.mirach.server.simulation;

import io.mirach.model.ClusterImage;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.server.metadata.CheckedOrder;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryCommand;
import io.mirach.server.simulation.world.World;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Holds each entry of the meta group to the rules for tenants and quotas. */
final class Isolation {
    private final World world;
    // Each volume's first project, and those that the administrator has sent it to.
    private final Map<VolumeId, Set<String>> projects = new HashMap<>();
    private final Map<String, Set<VolumeId>> names = new HashMap<>();

    Isolation(World world) {
        this.world = world;
    }

    void allowMove(Volume volume, String project) {
        projects.get(volume.id()).add(project);
    }

    /** Whether that is the name of a volume that was never in the project. */
    boolean isForeign(String name, String project) {
        return names.containsKey(name)
                && names.get(name).stream().noneMatch(id -> projects.get(id).contains(project));
    }

    void follow(MetaState was, List<MetaCommand> commands, MetaState now) {
        ClusterImage before = was.image().orElseThrow();
        ClusterImage after = now.image().orElseThrow();
        for (Volume volume : after.volumes().values()) {
            names.computeIfAbsent(volume.name(), any -> new HashSet<>()).add(volume.id());
            Set<String> allowed =
                    projects.computeIfAbsent(
                            volume.id(), any -> new HashSet<>(Set.of(volume.project())));
            world.check(
                    allowed.contains(volume.project()) || volume.project().startsWith("recovered-"),
                    () -> "nobody moved " + volume.name() + " to project " + volume.project());
        }
        if (!after.metaGroupId().equals(before.metaGroupId())) {
            return;
        }
        // A recovery keeps all that it finds.
        if (commands.stream().noneMatch(RecoveryCommand.class::isInstance)) {
            after.projects().values().forEach(project -> checkQuota(project, before, after));
        }
        if (commands.size() == 1
                && commands.get(0) instanceof CheckedOrder order
                && order.caller().role().isTenant()) {
            Caller tenant = order.caller();
            world.check(
                    ofOthers(before, tenant).equals(ofOthers(after, tenant)),
                    () ->
                            tenant.name()
                                    + " has changed a volume of another project: "
                                    + order.change());
            world.check(
                    after.version() == before.version()
                            || was.security()
                                    .orElseThrow()
                                    .trust()
                                    .grants()
                                    .containsKey(tenant.digest()),
                    () -> "a revoked token has changed the map: " + order.change());
        }
    }

    private static List<?> ofOthers(ClusterImage map, Caller tenant) {
        return map.volumes().values().stream()
                .filter(volume -> !tenant.projects().contains(volume.project()))
                .map(volume -> List.of(volume, map.accessTo(volume.id())))
                .toList();
    }

    private void checkQuota(Project project, ClusterImage before, ClusterImage after) {
        Project.Quota max = project.quota();
        Project.Use had = count(before, project);
        Project.Use has = count(after, project);
        world.check(
                max.equals(Project.Quota.NONE)
                        || (has.bytes() <= Math.max(had.bytes(), max.maxBytes())
                                && has.volumes() <= Math.max(had.volumes(), max.maxVolumes())
                                && has.snapshots()
                                        <= Math.max(had.snapshots(), max.maxSnapshots())),
                () -> project + " has grown from " + had + " to " + has);
    }

    /** Without the map's running sums, by which the product judges. */
    private static Project.Use count(ClusterImage map, Project project) {
        long bytes = 0;
        long volumes = 0;
        long snapshots = 0;
        for (Volume volume : map.volumes().values()) {
            if (volume.project().equals(project.name()) && volume.hasItsName()) {
                bytes += Project.Use.bytesOf(volume);
                volumes += volume.keepsSnapshots() ? 0 : 1;
                snapshots += volume.snapshots().stream().filter(Snapshot::visible).count();
            }
        }
        return new Project.Use(bytes, volumes, snapshots);
    }
}
