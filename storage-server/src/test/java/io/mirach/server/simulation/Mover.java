package io.mirach.server.simulation;

import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveChanges;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.simulation.world.World;
import java.util.List;
import java.util.Optional;

/**
 * Keeps slots moving. Most of its moves bypass the plan, so they also begin in groups that are not
 * healthy.
 */
final class Mover {
    private final SimulatedCluster cluster;
    private final World world;
    private final boolean retires;

    Mover(SimulatedCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world;
        // A group stays for a minute after it was emptied.
        this.retires = world.chance(0.1);
    }

    void act() {
        ClusterImage map = cluster.map();
        List<Volume> volumes = List.copyOf(map.volumes().values());
        if (volumes.isEmpty()) {
            return;
        }
        List<SlotMove> running = List.copyOf(cluster.model.state().moves().underWay().values());
        PlacementGroup group = world.oneOf(List.copyOf(map.placementGroups().values()));
        if (!running.isEmpty() && world.chance(0.03)) {
            Optional.of(world.oneOf(running))
                    .filter(move -> move.phase().canBeCancelled())
                    .ifPresent(
                            move ->
                                    log(
                                            "cancel move " + move.id(),
                                            MoveCommand.AdvanceMove.of(
                                                    move,
                                                    SlotMove.Phase.afterCopying(cluster.level()))));
        } else if (retires && world.chance(0.03)) {
            if (group.poolName().equals(Pool.DEFAULT)) {
                log("retire " + group.id(), new MoveCommand.RetireGroups(List.of(group.id())));
            } else {
                cluster.order("remove a pool", api -> api.pools().remove(group.poolName()));
            }
        } else {
            MetaState state = cluster.model.state();
            List<Volume> ready =
                    volumes.stream()
                            .filter(
                                    volume ->
                                            MoveChanges.obstacle(
                                                            state, RecoveryHold.of(state), volume)
                                                    .isEmpty())
                            .toList();
            if (!ready.isEmpty() || world.chance(0.1)) {
                begin(world.oneOf(ready.isEmpty() ? volumes : ready));
            }
        }
    }

    private void begin(Volume volume) {
        ClusterImage map = cluster.map();
        PlacementGroupId source = world.oneOf(volume.slots());
        List<PlacementGroupId> targets =
                map.placementGroups().values().stream()
                        .filter(
                                group ->
                                        group.poolName().equals(map.poolOf(volume))
                                                && !group.id().equals(source))
                        .map(PlacementGroup::id)
                        .toList();
        if (!targets.isEmpty() && !cluster.model.state().moves().busyGroups().contains(source)) {
            PlacementGroupId target = world.oneOf(targets);
            long slotBits =
                    SlotBits.in(volume, source)
                            & (world.chance(0.4) ? SlotBits.ALL : world.random().nextLong());
            log(
                    "move slots of " + volume.name() + " from " + source + " to " + target,
                    new MoveCommand.BeginMove(
                            volume.id(), source, target, slotBits, SlotMove.Reason.REBALANCE, 0));
        }
    }

    private void log(String what, MetaCommand command) {
        cluster.attempt(what, () -> cluster.log(command));
    }
}
