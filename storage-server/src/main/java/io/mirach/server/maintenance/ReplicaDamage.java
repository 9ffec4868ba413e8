package io.mirach.server.maintenance;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeHeartbeat.Damage.Lost;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** What is known to be damaged in one replica. Guarded by its {@link Repairs}. */
final class ReplicaDamage {
    // Keeps heartbeats small.
    private static final int VOLUMES_REPORTED = 20;
    private static final int LOST_RETRIED_AT_ONCE = 32;

    record BlockAddress(LayerId layer, long block) {}

    /** Those that wait for a repair. */
    final Set<BlockAddress> blocks = new LinkedHashSet<>();

    /** Those that no other replica could repair, in the order of their retries. */
    final Map<BlockAddress, VolumeId> lost = new LinkedHashMap<>();

    final Set<BlockAddress> replaced = new LinkedHashSet<>();
    Optional<String> beyondRepair = Optional.empty();
    boolean overflowed;
    long repaired;
    boolean underWay;
    boolean retriesLost;
    long retryMs;
    long handOverFromNanos = Scheduler.nanoTime();

    /** Returns whether the block waited for a repair until now. */
    boolean lose(BlockAddress address, VolumeId volume) {
        if (!blocks.remove(address)) {
            return false;
        }
        lost.put(address, volume);
        if (lost.size() > Repairs.MAX_BLOCKS) {
            lost.remove(lost.keySet().iterator().next());
        }
        return true;
    }

    /** The lost blocks whose turn it is to be asked for again. */
    Set<BlockAddress> nextLost() {
        List<BlockAddress> next = lost.keySet().stream().limit(LOST_RETRIED_AT_ONCE).toList();
        next.forEach(address -> lost.put(address, lost.remove(address)));
        return Set.copyOf(next);
    }

    /** Returns whether the block was known to be damaged. */
    boolean remove(BlockAddress address) {
        return blocks.remove(address) || lost.remove(address) != null;
    }

    NodeHeartbeat.Damage report() {
        Map<VolumeId, Lost> byVolume = new TreeMap<>();
        lost.forEach(
                (address, volume) ->
                        byVolume.merge(
                                volume,
                                new Lost(volume, 1, address.block()),
                                (sum, one) ->
                                        new Lost(
                                                volume,
                                                sum.blocks() + 1,
                                                Math.min(sum.firstBlock(), one.firstBlock()))));
        return new NodeHeartbeat.Damage(
                blocks.size(),
                repaired,
                beyondRepair,
                byVolume.values().stream().limit(VOLUMES_REPORTED).toList());
    }
}
