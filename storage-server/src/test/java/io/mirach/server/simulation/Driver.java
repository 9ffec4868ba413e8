package io.mirach.server.simulation;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.VolumeView;
import io.mirach.admin.access.EnrolRequest;
import io.mirach.admin.host.MappingRequest;
import io.mirach.model.Attachment;
import io.mirach.model.Gateway;
import io.mirach.model.Project;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.volume.VolumeAdmin;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.simulation.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Makes the calls of the CSI controller, and repeats each until it succeeds, as Kubernetes does.
 * Its gateway is only a record.
 */
final class Driver {
    static final String PROJECT = "csi";
    private static final String GATEWAY = "csi-gateway";
    private static final String HOST = "nqn.2014-08.org.example:worker";
    private static final String SECRET =
            "DHHC-1:00:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACtVQoZ:";

    private final SimulatedCluster cluster;
    private final World world;
    private final Optional<String> token;
    private final List<String> claims = new ArrayList<>();
    private UUID metaGroup;
    private Optional<String> publishedAt = Optional.empty();

    Driver(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        this.metaGroup = cluster.map().metaGroupId();
        cluster.createProject(
                PROJECT,
                new Project.QuotaChange(Optional.empty(), Optional.empty(), Optional.empty()));
        this.token = Optional.of(cluster.newToken(PROJECT));
        call(
                "enrol",
                api ->
                        api.grants()
                                .enrol(
                                        new EnrolRequest(
                                                GATEWAY,
                                                Sha256.ofText(GATEWAY),
                                                Optional.empty())));
        call("renew the token", api -> api.grants().renewOwnToken());
        cluster.log(
                new NodeCommand.AddGateway(
                        new Gateway(GATEWAY, "worker", List.of(), List.of("nvme://127.0.0.1:4"))));
    }

    /** The lives of a volume, its snapshot and a clone. */
    void act() {
        if (wasRecovered()) {
            claims.clear();
            metaGroup = cluster.map().metaGroupId();
        }
        String volume = cluster.newName("pvc");
        String clone = cluster.newName("pvc");
        SnapshotName snapshot = new SnapshotName(volume, cluster.newName("s"));
        create(
                volume,
                api ->
                        api.volumes()
                                .create(
                                        new CreateVolumeRequest(
                                                volume,
                                                Model.MIN_BYTES,
                                                Volume.MIN_EXTENT_BYTES,
                                                VolumeLabels.NONE,
                                                Optional.empty(),
                                                Optional.empty(),
                                                VolumeOptions.Change.NONE),
                                        Optional.empty()));
        call(
                "publish " + volume,
                api -> {
                    publishedAt = api.volumes().one(named(volume)).revision();
                    publish(api, volume);
                });
        call(
                "snapshot " + snapshot,
                api ->
                        requireReady(
                                find(() -> api.snapshots().one(snapshot, IfMatch.ANY))
                                                .orElseGet(
                                                        () ->
                                                                api.snapshots()
                                                                        .create(
                                                                                named(volume),
                                                                                new CreateSnapshotRequest(
                                                                                        snapshot
                                                                                                .name()),
                                                                                Optional.empty()))
                                                .state()
                                        == Snapshot.State.READY));
        call(
                "unpublish " + volume,
                api ->
                        api.hosts()
                                .withdraw(named(volume), HOST, Optional.empty(), Optional.empty()));
        if (!wasRecovered()) {
            cluster.order(token, "a late copy of publish " + volume, api -> publish(api, volume));
            world.check(
                    wasRecovered()
                            || inMap(volume)
                                    .allMatch(
                                            found ->
                                                    cluster.map()
                                                            .accessTo(found.id())
                                                            .hosts()
                                                            .isEmpty()),
                    () -> volume + " is still published");
        }
        // A snapshot outlives its volume.
        boolean orphaned = world.chance(0.3);
        if (orphaned) {
            delete(volume);
        }
        CloneRequest request =
                new CloneRequest(
                        clone,
                        Optional.of(snapshot.name()).filter(any -> orphaned || world.chance(0.5)),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        true,
                        Optional.empty());
        create(clone, api -> api.clones().create(named(volume), request, Optional.empty()));
        List<Runnable> deletions =
                new ArrayList<>(
                        List.of(() -> delete(volume), () -> delete(clone), () -> delete(snapshot)));
        while (!deletions.isEmpty()) {
            deletions.remove(world.random().nextInt(deletions.size())).run();
        }
    }

    /** The volumes that must still go by themselves. */
    List<String> leftovers() {
        return wasRecovered()
                ? List.of()
                : claims.stream().flatMap(this::inMap).map(Volume::name).toList();
    }

    void removeGateway() {
        boolean force = world.chance(0.5);
        cluster.order(token, "remove the gateway", api -> api.gateways().remove(GATEWAY, force));
    }

    /** A recovery of the meta group may lose any call. The administrator then cleans up. */
    private boolean wasRecovered() {
        return !metaGroup.equals(cluster.map().metaGroupId());
    }

    private void call(String what, SimulatedCluster.Order order) {
        // Some answers are lost.
        while (!wasRecovered()
                && (cluster.order(token, "driver: " + what, order) != ErrorCode.OK
                        || world.chance(0.2))) {
            world.pause(world.random().nextLong(World.SECOND));
        }
        world.pause(world.random().nextLong(400 * World.MS));
    }

    private void create(String name, Function<SimulatedApi, VolumeView> make) {
        claims.add(name);
        call(
                "create " + name,
                api ->
                        requireReady(
                                find(() -> api.volumes().one(named(name)))
                                                .orElseGet(() -> make.apply(api))
                                                .state()
                                        == Volume.State.AVAILABLE));
        world.check(
                wasRecovered()
                        || inMap(name)
                                .filter(Volume::exists)
                                .map(Volume::project)
                                .toList()
                                .equals(List.of(PROJECT)),
                () -> "the request for " + name + " has made " + inMap(name).toList());
    }

    private void publish(SimulatedApi api, String volume) {
        api.hosts()
                .order(
                        named(volume),
                        new MappingRequest(
                                HOST,
                                List.of(GATEWAY),
                                Attachment.Mode.READ_WRITE,
                                List.of(),
                                false,
                                Optional.of(SECRET).filter(any -> volume.hashCode() % 2 == 0),
                                Optional.empty(),
                                Optional.empty()),
                        publishedAt,
                        Duration.ZERO,
                        Optional.empty());
    }

    private void delete(String name) {
        inMap(name).forEach(volume -> cluster.model.of(volume).deletions++);
        call(
                "delete " + name,
                api ->
                        find(() -> api.volumes().one(named(name)))
                                .ifPresent(
                                        found ->
                                                api.volumes()
                                                        .delete(
                                                                new NamedVolume(
                                                                        name, only(found.id())),
                                                                new VolumeAdmin.Deletion(
                                                                        false, false, false, true),
                                                                Optional.empty(),
                                                                Optional.empty())));
    }

    private void delete(SnapshotName name) {
        inMap(name.volume()).forEach(volume -> cluster.model.of(volume).deletionsWithSnapshots++);
        call(
                "delete " + name,
                api ->
                        find(() -> api.snapshots().one(name, IfMatch.ANY))
                                .ifPresent(
                                        found ->
                                                api.snapshots()
                                                        .delete(
                                                                name,
                                                                only(found.id()),
                                                                true,
                                                                Optional.empty())));
    }

    private Stream<Volume> inMap(String name) {
        return cluster.map().volumes().named(name);
    }

    private static NamedVolume named(String volume) {
        return new NamedVolume(volume, IfMatch.ANY);
    }

    private static IfMatch only(long id) {
        return new IfMatch(Set.of(id), any -> false);
    }

    private static void requireReady(boolean ready) {
        if (!ready) {
            throw new MirachException(ErrorCode.NOT_READY, "it is still being created");
        }
    }

    private static <T> Optional<T> find(Supplier<T> look) {
        try {
            return Optional.of(look.get());
        } catch (MirachException e) {
            if (e.code() == ErrorCode.NO_SUCH_VOLUME || e.code() == ErrorCode.NO_SUCH_SNAPSHOT) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
