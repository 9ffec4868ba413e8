package io.mirach.server.simulation;

import static io.mirach.server.TestRecords.scheduleWith;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateSnapshotSetRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.RenameRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.RestoreRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.Layout;
import io.mirach.model.Protection;
import io.mirach.model.Slot;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.admin.SimulatedApi;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.volume.VolumeAdmin;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Gives random orders about volumes and snapshots. Several threads may do so at a time. No name is
 * used twice.
 */
final class VolumeOwner {
    interface Sender {
        ErrorCode order(String what, SimulatedCluster.Order order);
    }

    private static final int MOST_VOLUMES = 6;

    private final SimulatedCluster cluster;
    private final World world;
    private final Sender sender;
    private final Predicate<Volume> owned;

    private final List<Consumer<Volume>> orders =
            List.of(
                    this::snapshot,
                    this::snapshot,
                    this::snapshot,
                    this::snapshotSet,
                    this::cloneVolume,
                    this::cloneVolume,
                    this::cloneBriefly,
                    this::cloneThroughSnapshots,
                    this::deleteSnapshot,
                    this::rollBack,
                    this::flatten,
                    this::resize,
                    this::delete,
                    this::delete,
                    this::restore,
                    this::rename,
                    this::schedule,
                    this::set,
                    this::protect,
                    this::detach,
                    this::move);

    /**
     * @param owned the volumes that most of its orders name
     */
    VolumeOwner(SimulatedCluster cluster, Sender sender, Predicate<Volume> owned) {
        this.sender = sender;
        this.owned = owned;
        this.cluster = cluster;
        this.world = cluster.world;
    }

    void act() {
        if (existing().size() < 2 || (existing().size() < MOST_VOLUMES && world.chance(0.05))) {
            create();
        } else {
            world.oneOf(orders)
                    .accept(
                            world.oneOf(
                                    world.chance(0.8)
                                            ? existing()
                                            : List.copyOf(cluster.map().volumes().values())));
        }
    }

    void actOn(Volume volume) {
        world.oneOf(orders).accept(volume);
    }

    List<Volume> existing() {
        return cluster.map().volumes().values().stream()
                .filter(Volume::exists)
                .filter(owned)
                .toList();
    }

    private static NamedVolume named(Volume volume) {
        return new NamedVolume(volume.name(), IfMatch.ANY);
    }

    private Volume preferring(Predicate<Volume> fits, Volume otherwise) {
        List<Volume> fitting = cluster.map().volumes().values().stream().filter(fits).toList();
        return fitting.isEmpty() ? otherwise : world.oneOf(fitting);
    }

    private long anySize() {
        return world.random().nextInt(1, 3) * Model.MIN_BYTES;
    }

    private Optional<Snapshot> anySnapshot(Volume volume) {
        return Optional.of(volume.snapshots().stream().filter(Snapshot::visible).toList())
                .filter(all -> !all.isEmpty())
                .map(world::oneOf);
    }

    private static SnapshotName nameOf(Volume volume, Snapshot snapshot) {
        return new SnapshotName(volume.name(), snapshot.name());
    }

    /** Half of these orders carry an idempotency key, and are repeated after an unknown outcome. */
    private ErrorCode keyed(String what, BiConsumer<SimulatedApi, Optional<IdempotencyKey>> order) {
        Optional<IdempotencyKey> key =
                Optional.of(new IdempotencyKey(cluster.newName("key"), what))
                        .filter(any -> world.chance(0.5));
        ErrorCode first = sender.order(what, api -> order.accept(api, key));
        if (key.isPresent() && first.handling() == ErrorCode.Handling.UNKNOWN) {
            world.pause(2 * World.SECOND);
            sender.order(what + " again", api -> order.accept(api, key));
        }
        return first;
    }

    void create() {
        String pool =
                world.oneOf(Layout.of(cluster.map()).pools().keySet().stream().sorted().toList());
        CreateVolumeRequest request =
                new CreateVolumeRequest(
                        cluster.newName("v"),
                        anySize(),
                        Volume.MIN_EXTENT_BYTES,
                        VolumeLabels.NONE,
                        Optional.empty(),
                        Optional.of(pool),
                        Optional.of(world.oneOf(cluster.nodes).name())
                                .filter(any -> world.chance(0.3)),
                        anyStripes(0.7));
        keyed("create " + request.name(), (api, key) -> api.volumes().create(request, key));
    }

    private VolumeOptions.Change anyStripes(double chance) {
        return cluster.level().inForce() >= Stripes.LEVEL && world.chance(chance)
                ? VolumeOptions.Change.NONE.with(
                        VolumeOption.STRIPES, world.oneOf(List.of(1, 1, 2, Slot.COUNT, Slot.COUNT)))
                : VolumeOptions.Change.NONE;
    }

    private void snapshot(Volume volume) {
        CreateSnapshotRequest request = new CreateSnapshotRequest(cluster.newName("s"));
        keyed(
                "snapshot " + volume.name() + "@" + request.name(),
                (api, key) -> api.snapshots().create(named(volume), request, key));
    }

    private void snapshotSet(Volume volume) {
        List<String> set =
                Stream.of(volume, preferring(existing()::contains, volume))
                        .distinct()
                        .map(each -> each.name() + "@" + cluster.newName("s"))
                        .toList();
        keyed(
                "snapshot " + set,
                (api, key) -> api.snapshots().createSet(new CreateSnapshotSetRequest(set), key));
    }

    private void cloneVolume(Volume volume) {
        if (existing().size() < MOST_VOLUMES) {
            cloneAs(volume, cluster.newName("v"));
        }
    }

    private void cloneAs(Volume volume, String name) {
        CloneRequest request =
                new CloneRequest(
                        name,
                        anySnapshot(volume).filter(any -> world.chance(0.6)).map(Snapshot::name),
                        Optional.empty());
        keyed(
                "clone " + volume.name() + " as " + name,
                (api, key) -> api.clones().create(named(volume), request, key));
    }

    /** As platforms copy an image. The clones share a layer unless a guest writes in between. */
    private void cloneThroughSnapshots(Volume volume) {
        for (int i = 0; i < 2 && existing().size() <= MOST_VOLUMES; i++) {
            CreateSnapshotRequest temporary = new CreateSnapshotRequest(cluster.newName("s"));
            CloneRequest request =
                    new CloneRequest(
                            cluster.newName("v"), Optional.of(temporary.name()), Optional.empty());
            String source = volume.name() + "@" + temporary.name();
            keyed(
                    "snapshot " + source,
                    (api, key) -> api.snapshots().create(named(volume), temporary, key));
            keyed(
                    "clone " + source + " as " + request.name(),
                    (api, key) -> api.clones().create(named(volume), request, key));
            cluster.map()
                    .volumes()
                    .find(volume.id())
                    .flatMap(now -> now.snapshotNamed(temporary.name()))
                    .ifPresent(snapshot -> deleteSnapshot(volume, snapshot, true));
        }
    }

    private void cloneBriefly(Volume volume) {
        String name = cluster.newName("v");
        cloneAs(volume, name);
        cluster.map().volumeNamed(name).ifPresent(this::delete);
    }

    private void deleteSnapshot(Volume volume) {
        anySnapshot(volume)
                .ifPresent(snapshot -> deleteSnapshot(volume, snapshot, world.chance(0.5)));
    }

    void deleteSnapshot(Volume volume, Snapshot snapshot, boolean deferred) {
        Optional<Model.Frozen> content =
                Optional.ofNullable(cluster.model.of(volume).snapshots.get(snapshot.id()));
        SnapshotName name = nameOf(volume, snapshot);
        deleting(
                count -> content.ifPresent(known -> known.deletions += count),
                "delete " + name,
                (api, key) -> api.snapshots().delete(name, IfMatch.ANY, deferred, key));
    }

    private void delete(Volume volume) {
        boolean keeps = world.chance(0.4);
        delete(
                volume,
                new VolumeAdmin.Deletion(
                        world.chance(0.6), !keeps && world.chance(0.6), world.chance(0.3), keeps));
    }

    private void delete(Volume volume, VolumeAdmin.Deletion how) {
        Model.Content content = cluster.model.of(volume);
        deleting(
                count -> {
                    content.deletions += count;
                    content.deletionsWithSnapshots += how.withSnapshots() ? count : 0;
                },
                "delete " + volume.name() + " " + how,
                (api, key) -> api.volumes().delete(named(volume), how, Optional.empty(), key));
    }

    /** The model allows a deletion from its start, and no longer once it was refused. */
    private void deleting(
            IntConsumer allow,
            String what,
            BiConsumer<SimulatedApi, Optional<IdempotencyKey>> order) {
        allow.accept(1);
        if (keyed(what, order).handling() == ErrorCode.Handling.FAIL) {
            allow.accept(-1);
        }
    }

    private void rollBack(Volume other) {
        Volume volume = preferring(each -> !each.snapshots().isEmpty(), other);
        RollbackRequest request =
                new RollbackRequest(
                        Optional.of(cluster.newName("s")).filter(any -> world.chance(0.5)));
        anySnapshot(volume)
                .map(snapshot -> nameOf(volume, snapshot))
                .ifPresent(
                        name ->
                                keyed(
                                        "roll back to " + name,
                                        (api, key) ->
                                                api.snapshots()
                                                        .rollBack(
                                                                name,
                                                                IfMatch.ANY,
                                                                request,
                                                                Optional.empty(),
                                                                key)));
    }

    private void flatten(Volume any) {
        Volume volume = preferring(each -> each.origin().isPresent(), any);
        sender.order("flatten " + volume.name(), api -> api.clones().flatten(named(volume)));
    }

    private void resize(Volume volume) {
        ResizeRequest request = new ResizeRequest(anySize(), true, false);
        sender.order(
                "resize " + volume.name(), api -> api.volumes().resize(named(volume), request));
    }

    private void restore(Volume any) {
        Volume volume = preferring(each -> !each.exists(), any);
        sender.order(
                "restore " + volume.name(),
                api ->
                        api.trash()
                                .restore(
                                        named(volume),
                                        new RestoreRequest(Optional.empty(), Optional.empty())));
    }

    private void rename(Volume volume) {
        RenameRequest request = new RenameRequest(cluster.newName("v"));
        keyed(
                "rename " + volume.name(),
                (api, key) -> api.volumes().rename(named(volume), request, key));
    }

    private void schedule(Volume volume) {
        ScheduleRequest request =
                new ScheduleRequest(
                        Optional.of(
                                        scheduleWith(
                                                List.of(new SnapshotSchedule.Rule(15_000, 30_000))))
                                .filter(any -> world.chance(0.3)));
        sender.order(
                "schedule " + volume.name(), api -> api.volumes().schedule(named(volume), request));
    }

    private void set(Volume volume) {
        VolumeSettings settings =
                new VolumeSettings(
                        Optional.of(
                                new IoLimitsChange(
                                        Optional.empty(),
                                        Optional.of(world.oneOf(List.of(0L, 100L))),
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.empty())),
                        Optional.of(
                                new VolumeLabels.Change(
                                        Optional.empty(),
                                        Map.of("tag", cluster.newName("t")),
                                        List.of())),
                        anyStripes(0.3).with(VolumeOption.STRICT_READS, world.chance(0.5)));
        sender.order("set " + volume.name(), api -> api.volumes().change(named(volume), settings));
    }

    private void protect(Volume volume) {
        anySnapshot(volume).ifPresent(snapshot -> protect(volume, snapshot, world.chance(0.3)));
    }

    private void protect(Volume volume, Snapshot snapshot, boolean on) {
        SnapshotName name = nameOf(volume, snapshot);
        sender.order(
                "protect " + name,
                api ->
                        api.snapshots()
                                .protect(
                                        name,
                                        IfMatch.ANY,
                                        new ProtectSnapshotRequest(
                                                on, Optional.empty(), Optional.empty())));
    }

    private void move(Volume volume) {
        MoveVolumeRequest request =
                new MoveVolumeRequest(
                        world.oneOf(
                                Layout.of(cluster.map()).pools().keySet().stream()
                                        .sorted()
                                        .toList()),
                        world.chance(0.7),
                        world.chance(0.7));
        if (cluster.model.state().moves().poolChangeOf(cluster.map(), volume).isPresent()
                && world.chance(0.5)) {
            sender.order(
                    "cancel the move of " + volume.name(),
                    api -> api.moves().cancel(named(volume)));
        } else {
            sender.order(
                    "move " + volume.name() + " to " + request.pool(),
                    api -> api.moves().move(named(volume), request));
        }
    }

    private void detach(Volume volume) {
        sender.order(
                "detach " + volume.name(),
                api -> api.access().detach(named(volume), new io.mirach.admin.DetachRequest(true)));
    }

    /** Gives each deleted volume that keeps snapshots a clone of them: only so can they be read. */
    void cloneKeptSnapshots() {
        for (Volume volume : cluster.map().volumes().values()) {
            if (volume.keepsSnapshots()) {
                cloneAs(volume, cluster.newName("v"));
            }
        }
    }

    /** Orders the deletion of all that is left. */
    void deleteAll() {
        for (Volume volume : cluster.map().volumes().values()) {
            for (Snapshot snapshot : volume.snapshots()) {
                if (!snapshot.protection().equals(Protection.NONE)) {
                    protect(volume, snapshot, false);
                }
                if (volume.keepsSnapshots() && snapshot.visible()) {
                    deleteSnapshot(volume, snapshot, true);
                }
            }
            if (volume.exists()) {
                delete(volume, new VolumeAdmin.Deletion(true, true, true, false));
            }
        }
    }
}
