package io.mirach.server.simulation;

import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.SimulatedPaging;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.simulation.world.SimulatedProcess;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * A project with a quota. Its user gives the orders of a {@link VolumeOwner}, also about the
 * volumes of others.
 */
final class Tenant {
    private static final Set<ErrorCode> TELL_NOTHING =
            Set.of(ErrorCode.NO_SUCH_VOLUME, ErrorCode.UNAUTHENTICATED);

    private final SimulatedCluster cluster;
    private final World world;
    private final String project;
    private final VolumeOwner owner;
    private String token;

    Tenant(SimulatedCluster cluster, String project) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.project = project;
        this.owner =
                new VolumeOwner(cluster, this::order, volume -> volume.project().equals(project));
        cluster.createProject(
                project,
                new Project.QuotaChange(
                        Optional.of(6 * Model.MIN_BYTES), Optional.of(4L), Optional.of(5L)));
        this.token = cluster.newToken(project);
    }

    void act() {
        if (world.chance(0.15)) {
            order("list", this::list);
        } else {
            owner.act();
        }
        // After a revocation, or a recovery that has lost the token.
        if (!cluster.model.state().security().orElseThrow().trust().grants().containsKey(token)) {
            cluster.attempt("a new token for " + project, () -> token = cluster.newToken(project));
        }
    }

    private ErrorCode order(String what, SimulatedCluster.Order order) {
        List<String> foreign =
                Stream.of(what.split("[^\\w-]+", -1)).filter(this::isForeign).toList();
        ErrorCode code = cluster.order(Optional.of(token), project + ": " + what, order);
        boolean tells =
                code == ErrorCode.OK
                        || (code.handling() == ErrorCode.Handling.FAIL
                                && !TELL_NOTHING.contains(code));
        // The volume may have been moved here meanwhile.
        world.check(
                !tells || foreign.stream().noneMatch(this::isForeign),
                () -> project + " got " + code + " for a volume of another project: " + what);
        return code;
    }

    private boolean isForeign(String volume) {
        return cluster.isolation.isForeign(volume, project);
    }

    private void list(SimulatedApi api) {
        List<String> seen = new ArrayList<>();
        for (VolumeView volume : api.volumes().all(SimulatedPaging.all(), any -> true)) {
            world.check(
                    volume.labels().project().equals(project), () -> project + " sees " + volume);
            volume.parent().ifPresent(parent -> seen.add(parent.volume()));
        }
        api.trash().all(SimulatedPaging.all()).forEach(volume -> seen.add(volume.name()));
        for (SnapshotView snapshot :
                api.snapshots().all(SimulatedPaging.all(), any -> true).toList()) {
            seen.add(snapshot.volume());
            seen.addAll(snapshot.clones());
        }
        seen.forEach(name -> world.check(!isForeign(name), () -> project + " sees " + name));
    }

    /** The administrator takes a volume or the token away, while the tenant gives an order. */
    void disturb(SimulatedProcess process, Tenant other) {
        List<Volume> own = owner.existing();
        if (own.isEmpty()) {
            return;
        }
        Volume volume = world.oneOf(own);
        CompletableFuture<Void> racing =
                process.start(
                        () -> {
                            // Often after the administrator's change is logged, and before it is
                            // applied.
                            world.pause(world.random().nextLong(2 * World.MS));
                            owner.actOn(volume);
                        });
        if (world.chance(0.2)) {
            cluster.order("revoke " + project, api -> api.grants().revoke("user", project, false));
        } else {
            cluster.isolation.allowMove(volume, other.project);
            VolumeSettings move =
                    new VolumeSettings(
                            Optional.empty(),
                            Optional.of(
                                    new VolumeLabels.Change(
                                            Optional.of(other.project), Map.of(), List.of())),
                            VolumeOptions.Change.NONE);
            cluster.order(
                    "move " + volume.name() + " to " + other.project,
                    api -> api.volumes().change(new NamedVolume(volume.name(), IfMatch.ANY), move));
        }
        Scheduler.join(racing);
    }
}
