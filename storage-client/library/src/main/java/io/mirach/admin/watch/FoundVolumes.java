package io.mirach.admin.watch;

import io.mirach.admin.StatusView;
import io.mirach.model.Volume;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A page of a search.
 *
 * @param total all volumes that the caller sees
 * @param matching on all pages
 * @param allocatedAgeMs of the oldest {@code allocatedBytes} on this page
 */
public record FoundVolumes(
        int total, int matching, OptionalLong allocatedAgeMs, List<Row> volumes) {
    /**
     * @param allocatedBytes stored, before replication; empty while it is counted
     * @param gateways that hold it, or have the order to offer it; not those that do so for hosts
     * @param orderedAt those of the gateways that have the order
     * @param load of the last 10 s; empty if it was not measured
     * @param hosts the NQNs of the hosts that it is mapped for
     */
    public record Row(
            long id,
            String name,
            String project,
            Map<String, String> tags,
            long sizeBytes,
            Optional<Long> allocatedBytes,
            Volume.State state,
            StatusView.Health health,
            int snapshots,
            List<String> gateways,
            List<String> orderedAt,
            long createdAtMs,
            Optional<LoadView> load,
            List<String> hosts) {
        public Row {
            hosts = hosts == null ? List.of() : List.copyOf(hosts);
        }
    }
}
