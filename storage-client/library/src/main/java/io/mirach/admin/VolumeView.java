package io.mirach.admin;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import io.mirach.model.IoLimits;
import io.mirach.model.OptionsReader;
import io.mirach.model.Pool;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * A volume.
 *
 * @param allocatedBytes bytes of blocks that are stored, before replication, as of a few seconds
 *     ago; empty while unknown
 * @param createdAtMs wall clock, milliseconds since 1970
 * @param options its plain settings
 * @param placementGroups those that hold a part of it, ascending
 * @param attachments by ascending epoch
 * @param exports the orders to offer it, by gateway
 * @param snapshots how many it has
 * @param limits on its requests and bytes per second
 * @param resizingToBytes the size that was ordered and is not in force yet
 * @param labels its project and tags
 * @param schedule when snapshots are taken by themselves
 * @param parent of a clone that depends on one
 * @param hosts the orders to offer it over NVMe/TCP, by host
 * @param pool where it lies
 * @param revision changes whenever an order or attachment comes or goes, and with each rollback
 * @param reservations empty unless an NVMe host is registered
 */
@JsonDeserialize(using = OptionsReader.class)
public record VolumeView(
        long id,
        String name,
        long sizeBytes,
        int extentBytes,
        OptionalLong allocatedBytes,
        Volume.State state,
        long createdAtMs,
        @JsonUnwrapped VolumeOptions options,
        List<Integer> placementGroups,
        List<AttachmentView> attachments,
        List<ExportView> exports,
        int snapshots,
        IoLimits limits,
        Optional<Long> resizingToBytes,
        VolumeLabels labels,
        Optional<SnapshotSchedule> schedule,
        Optional<ParentView> parent,
        List<HostOrderView> hosts,
        String pool,
        Optional<String> revision,
        Optional<ReservationsView> reservations) {
    public VolumeView {
        Objects.requireNonNull(options, "options");
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(allocatedBytes, "allocatedBytes");
        Objects.requireNonNull(state, "state");
        placementGroups = List.copyOf(placementGroups);
        attachments = List.copyOf(attachments);
        exports = List.copyOf(exports);
        limits = Objects.requireNonNullElse(limits, IoLimits.NONE);
        schedule = Objects.requireNonNullElse(schedule, Optional.empty());
        labels = Objects.requireNonNullElse(labels, VolumeLabels.NONE);
        resizingToBytes = Objects.requireNonNullElse(resizingToBytes, Optional.empty());
        parent = Objects.requireNonNullElse(parent, Optional.empty());
        hosts = hosts == null ? List.of() : List.copyOf(hosts);
        pool = Objects.requireNonNullElse(pool, Pool.DEFAULT);
        revision = Objects.requireNonNullElse(revision, Optional.empty());
        reservations = Objects.requireNonNullElse(reservations, Optional.empty());
    }

    public boolean strictReads() {
        return options.get(VolumeOption.STRICT_READS);
    }

    /** That gateway's own attachment; of several, the newest. */
    public Optional<AttachmentView> attachmentAt(String gateway) {
        return attachments.stream()
                .filter(a -> a.gateway().equals(gateway) && a.nqn().isEmpty())
                .reduce((older, newer) -> newer);
    }

    /** The gateways that hold it or have the order to offer it, each once. */
    public List<String> gateways() {
        return Stream.concat(
                        attachments.stream().map(AttachmentView::gateway),
                        Stream.concat(
                                exports.stream().map(ExportView::gateway),
                                hosts.stream()
                                        .flatMap(order -> order.paths().stream())
                                        .map(HostOrderView.PathView::gateway)))
                .distinct()
                .toList();
    }
}
