package io.mirach.server.admin.pool;

import io.mirach.admin.access.CapacityView;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.LevellingRequest;
import io.mirach.admin.pool.LevellingView;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.admin.pool.PoolView;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Pool;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.LayoutCommand;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.PlacementDriver;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Pools and levelling; for the meta leader. Blocks. Thread-safe. */
public record PoolAdmin(MetaLeader leader, NodeObservations seen, Outlook outlook) {
    private static final long FIRST_GROUPS_MS = 30_000;

    /** By name. */
    public List<PoolView> all() throws InterruptedException {
        PoolSpace space = space();
        return Layout.of(space.image()).pools().values().stream()
                .filter(pool -> isShown(space.image(), pool))
                .sorted(Comparator.comparing(Pool::name))
                .map(pool -> view(space, pool))
                .toList();
    }

    public PoolView one(String name) throws InterruptedException {
        PoolSpace space = space();
        return view(space, require(space.image(), name));
    }

    /** Of the default pool. */
    public CapacityView capacity() throws InterruptedException {
        PoolSpace space = space();
        return space.usable(require(space.image(), Pool.DEFAULT), leader.caller().tenant());
    }

    /** Waits a while for all of its first groups, so that its first volume spreads. */
    public PoolView create(CreatePoolRequest request) throws InterruptedException {
        Pool pool = valid(request::pool);
        ClusterImage image = observed();
        if (Layout.of(image).pool(pool.name()).isEmpty()) {
            new PoolChecks(image, outlook.sight(image)).require(Optional.empty(), pool);
        }
        leader.change(new LayoutCommand.SetPool(Optional.empty(), pool));
        leader.settled(
                map -> states(map, pool).equals(Set.of(PlacementGroup.State.ACTIVE)),
                FIRST_GROUPS_MS);
        return one(pool.name());
    }

    public PoolView set(String name, PoolSettings settings) throws InterruptedException {
        ClusterImage image = observed();
        Pool before = require(image, name);
        Pool pool = valid(() -> settings.applyTo(before));
        PoolChecks checks = new PoolChecks(image, outlook.sight(image));
        settings.placementGroups()
                .filter(count -> count > 0)
                .ifPresent(count -> checks.requireAtMost(pool, count));
        checks.require(Optional.of(before), pool);
        leader.change(new LayoutCommand.SetPool(Optional.of(before), pool));
        return one(name);
    }

    /** Its placement groups follow within minutes. */
    public void remove(String name) throws InterruptedException {
        require(observed(), name);
        leader.change(new MoveCommand.RemovePool(name));
    }

    /** A recovery may find volumes in a pool that was removed. */
    private boolean isShown(ClusterImage image, Pool pool) {
        return !leader.state().moves().retirement().pools().contains(pool.name())
                || image.bytesByPool().containsKey(pool.name());
    }

    public LevellingView levelling() throws InterruptedException {
        ClusterImage image = observed();
        ClusterSight sight = outlook.sight(image);
        return new RebalanceReport(image, sight, seen).of(PlacementDriver.prospect(image, sight));
    }

    public LevellingView setLevelling(LevellingRequest request) throws InterruptedException {
        leader.awaitReady();
        leader.change(new LayoutCommand.SetLevelling(request.state()));
        return levelling();
    }

    private ClusterImage observed() throws InterruptedException {
        leader.awaitObserved();
        leader.awaitReady();
        return leader.wholeImage();
    }

    PoolSpace space() throws InterruptedException {
        ClusterImage image = observed();
        ClusterSight sight = outlook.sight(image);
        Map<UUID, ClusterSight.Room> rooms = new HashMap<>(sight.rooms());
        // A node that restarts does not change the figures.
        image.nodes().values().stream()
                .filter(node -> !sight.away().contains(node.name()))
                .flatMap(node -> node.dataDirs().stream())
                .map(DataDir::id)
                .filter(dir -> !sight.disks().lost().contains(dir))
                .forEach(
                        dir ->
                                seen.disks()
                                        .lastRoom(dir)
                                        .ifPresent(room -> rooms.putIfAbsent(dir, room)));
        return new PoolSpace(image, rooms, sight.disks().liveBytes(), sight.up());
    }

    private PoolView view(PoolSpace space, Pool pool) {
        ClusterImage image = space.image();
        Optional<String> tenant = leader.caller().tenant();
        CapacityView usable = space.usable(pool, tenant);
        Optional<CapacityView> shown =
                Optional.of(usable).filter(any -> leader.caller().may(Permission.SEE_CAPACITY));
        return new PoolView(
                pool.name(),
                pool.deviceClass(),
                pool.replicas(),
                pool.domain(),
                pool.leadingZone(),
                PoolSpace.groups(image, pool).size(),
                pool.fixedGroups().isEmpty(),
                pool.stripes(),
                states(image, pool).contains(PlacementGroup.State.ACTIVE),
                tenant.isPresent()
                        ? image.project(tenant.get()).quota().maxBytesIn(pool.name())
                        : pool.maxBytes(),
                shown.map(CapacityView::totalBytes),
                shown.map(CapacityView::freeBytes),
                usable.provisionedBytes());
    }

    private static Set<PlacementGroup.State> states(ClusterImage image, Pool pool) {
        return PoolSpace.groups(image, pool).stream()
                .map(PlacementGroup::state)
                .collect(Collectors.toSet());
    }

    Pool require(ClusterImage image, String name) {
        return Layout.of(image)
                .pool(name)
                .filter(pool -> isShown(image, pool))
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_POOL,
                                                "there is no pool '" + name + "'")
                                        .withRemedy("mirach pool ls"));
    }

    private static Pool valid(Supplier<Pool> pool) {
        try {
            return pool.get();
        } catch (IllegalArgumentException e) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, String.valueOf(e.getMessage()), e);
        }
    }
}
