package io.mirach.admin;

import io.mirach.admin.access.SecurityView;
import io.mirach.admin.pool.LevellingView;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The cluster's health in one screen.
 *
 * @param reasons why the health is not OK, the worst first; empty if it is
 * @param hosts the orders to offer volumes over NVMe/TCP, by volume
 */
public record StatusView(
        Health health,
        List<Reason> reasons,
        Optional<UUID> clusterId,
        Optional<String> metaLeader,
        long mapVersion,
        Capacity capacity,
        List<NodeSummary> nodes,
        PgCounts pgs,
        VolumeCounts volumes,
        List<GatewayView> gateways,
        List<AttachmentView> attachments,
        Optional<UpgradeView> upgrade,
        Optional<SecurityView> security,
        List<HostOrderView> hosts,
        Optional<Backups> backups,
        Optional<LevellingView> levelling) {
    /** Worst of all reasons. */
    public enum Health {
        OK,
        /** Served, but with less redundancy or room than it should have. */
        WARN,
        /** Something is not served. */
        ERROR
    }

    public StatusView {
        Objects.requireNonNull(health, "health");
        reasons = List.copyOf(reasons);
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(metaLeader, "metaLeader");
        Objects.requireNonNull(capacity, "capacity");
        nodes = List.copyOf(nodes);
        Objects.requireNonNull(pgs, "pgs");
        Objects.requireNonNull(volumes, "volumes");
        gateways = List.copyOf(gateways);
        attachments = List.copyOf(attachments);
        hosts = hosts == null ? List.of() : List.copyOf(hosts);
    }

    public StatusView with(UpgradeView known) {
        return edited(draft -> draft.upgrade = Optional.of(known));
    }

    public StatusView with(SecurityView known) {
        return edited(draft -> draft.security = Optional.of(known));
    }

    public StatusView with(LevellingView known) {
        return edited(draft -> draft.levelling = Optional.of(known));
    }

    public StatusView with(Backups known) {
        return edited(draft -> draft.backups = Optional.of(known));
    }

    /**
     * How well the volumes are protected.
     *
     * @param withoutBackups volumes that have no schedule or no backup yet; standbys do not count
     * @param oldest of the newest backups of all scheduled volumes
     */
    public record Backups(
            int withBackups, int withoutBackups, int standbys, Optional<BackupAge> oldest) {}

    /** How long ago the snapshot of a backup was taken. */
    public record BackupAge(String volume, String store, long ageMs) {}

    /**
     * One thing that is wrong.
     *
     * @param code a stable name such as NODE_DOWN, PG_NO_LEADER, NEAR_FULL
     * @param detail what is wrong, in one line, over all that it is wrong with
     * @param remedy the command to run next; empty if there is none
     * @param items what it is wrong with, one by one, if it is more than the detail says
     */
    public record Reason(
            Health severity, String code, String detail, String remedy, List<String> items) {
        public Reason {
            Objects.requireNonNull(severity, "severity");
            Objects.requireNonNull(code, "code");
            Objects.requireNonNull(detail, "detail");
            remedy = Objects.requireNonNullElse(remedy, "");
            items = items == null ? List.of() : List.copyOf(items);
        }
    }

    /**
     * Raw bytes over all data dirs.
     *
     * @param usedBytes taken by Mirach's own files
     * @param availableBytes free on the file systems
     */
    public record Capacity(
            long totalBytes, long usedBytes, long availableBytes, Optional<UsableSpace> usable) {}

    /**
     * Placement groups by condition.
     *
     * @param healthy a leader, and every member in reach of its log
     * @param degraded a leader, and a member missing or behind
     * @param unserved no leader
     * @param copying empty while no replica is being brought up
     */
    public record PgCounts(
            int total, int healthy, int degraded, int unserved, Optional<Copying> copying) {}

    /**
     * The replicas that are copied from their leaders. The figures are of the rounds under way.
     *
     * @param waiting further replicas, which the figures leave out
     * @param secondsLeft of the slowest; -1 if unknown
     */
    public record Copying(
            int replicas, int waiting, long doneBytes, long leftBytes, long secondsLeft) {}

    /**
     * @param provisionedBytes the sum of the volumes' sizes
     */
    public record VolumeCounts(int total, int attached, long provisionedBytes) {}

    /** With further reasons, and the health that follows from all. */
    public StatusView withReasons(List<Reason> more) {
        List<Reason> all =
                Stream.concat(reasons.stream(), more.stream())
                        .sorted(Comparator.comparing(Reason::severity).reversed())
                        .toList();
        return edited(
                draft -> {
                    draft.health = all.isEmpty() ? health : all.get(0).severity();
                    draft.reasons = all;
                });
    }

    private final class Draft {
        private Health health = health();
        private List<Reason> reasons = reasons();
        private Optional<UpgradeView> upgrade = upgrade();
        private Optional<SecurityView> security = security();
        private Optional<Backups> backups = backups();
        private Optional<LevellingView> levelling = levelling();
    }

    private StatusView edited(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new StatusView(
                draft.health,
                draft.reasons,
                clusterId,
                metaLeader,
                mapVersion,
                capacity,
                nodes,
                pgs,
                volumes,
                gateways,
                attachments,
                draft.upgrade,
                draft.security,
                hosts,
                draft.backups,
                draft.levelling);
    }
}
