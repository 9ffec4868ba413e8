package io.mirach.server.admin.pool;

import io.mirach.model.Pool;
import io.mirach.model.StorageNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * How many bytes fit on nodes if replicas lie as a pool places them: one on a node, and as evenly
 * over zones and racks as can be. Pure.
 */
final class ReplicaFit {
    // By zone and rack, the bytes of each node.
    private final List<List<List<Long>>> zones;
    private final int copies;
    private int perZone;
    private int perRack;

    private ReplicaFit(Pool pool, Map<StorageNode, Long> nodes) {
        Function<StorageNode, String> zone = named(Pool.Domain.ZONE, nodes.keySet());
        Function<StorageNode, String> rack = named(Pool.Domain.RACK, nodes.keySet());
        Map<String, Map<String, List<Long>>> tree = new HashMap<>();
        nodes.forEach(
                (node, bytes) ->
                        tree.computeIfAbsent(zone.apply(node), any -> new HashMap<>())
                                .computeIfAbsent(rack.apply(node), any -> new ArrayList<>())
                                .add(bytes));
        zones = tree.values().stream().map(racks -> List.copyOf(racks.values())).toList();
        perZone = pool.domain() == Pool.Domain.ZONE ? pool.mostPerDomain() : pool.replicas();
        perRack = pool.domain() == Pool.Domain.RACK ? pool.mostPerDomain() : pool.replicas();
        // Nodes that were never heard do not stop writes, so they must not make a pool look full.
        copies = Math.min(pool.replicas(), places(perZone, perRack));
        while (perZone > 1 && places(perZone - 1, perRack) >= copies) {
            perZone--;
        }
        while (perRack > 1 && places(perZone, perRack - 1) >= copies) {
            perRack--;
        }
    }

    static long of(Pool pool, Map<StorageNode, Long> bytesOfNodes) {
        ReplicaFit fit = new ReplicaFit(pool, bytesOfNodes);
        long low = 0;
        long high =
                bytesOfNodes.values().stream().mapToLong(Long::longValue).sum()
                        / Math.max(1, fit.copies);
        while (low < high) {
            long middle = high - (high - low) / 2;
            if (fit.holds(middle)) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** They count as one unless all nodes name theirs. */
    private static Function<StorageNode, String> named(Pool.Domain domain, Set<StorageNode> nodes) {
        boolean known = nodes.stream().allMatch(node -> domain.of(node).isPresent());
        return node -> known ? domain.of(node).orElseThrow() : "";
    }

    private int places(int inZone, int inRack) {
        return zones.stream().mapToInt(zone -> Math.min(inZone, placesIn(zone, inRack))).sum();
    }

    private static int placesIn(List<List<Long>> zone, int inRack) {
        return zone.stream().mapToInt(rack -> Math.min(inRack, rack.size())).sum();
    }

    private boolean holds(long bytes) {
        long all = 0;
        for (List<List<Long>> zone : zones) {
            long inZone = 0;
            for (List<Long> rack : zone) {
                inZone +=
                        Math.min(
                                perRack * bytes,
                                rack.stream().mapToLong(node -> Math.min(bytes, node)).sum());
            }
            // No zone gets a second replica while another has none.
            if (inZone < Math.min(perZone - 1, placesIn(zone, perRack)) * bytes) {
                return false;
            }
            all += Math.min(perZone * bytes, inZone);
        }
        return all >= copies * bytes;
    }
}
