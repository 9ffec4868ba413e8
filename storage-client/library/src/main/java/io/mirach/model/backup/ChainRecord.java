package io.mirach.model.backup;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * What a store records about a chain beside its manifests. Each change adds a record, and the
 * newest one counts.
 *
 * @param atMs when the cluster noticed the change; it rises within a chain
 * @param namedAtMs a time at which the volume had its last name; 0 if none is known
 * @param formerNames the oldest first
 * @param displaced chains of other volumes that had the name before
 */
public record ChainRecord(
        long atMs,
        Lineage lineage,
        Status status,
        long namedAtMs,
        List<FormerName> formerNames,
        List<UUID> displaced) {
    /**
     * Where a chain comes from. It never changes.
     *
     * @param volume the volume's identity, which new chains, promotions and failbacks keep
     * @param cluster the id of the cluster that writes the chain
     * @param predecessors earlier chains of the volume, the direct one first
     * @param restoredFrom the chain from which a restore created the volume
     */
    public record Lineage(
            UUID volume,
            UUID cluster,
            long begunAtMs,
            List<UUID> predecessors,
            Optional<UUID> restoredFrom) {}

    /**
     * What has become of a chain and its volume.
     *
     * @param named whether the volume still exists under this name
     * @param end the last number that the cluster gave out, once the chain has ended. After a
     *     recovery, the store may have higher ones
     * @param follows the chain that the volume now follows as a standby
     * @param together the other chains of its consistency group
     */
    public record Status(
            String name,
            boolean named,
            Optional<Long> end,
            Optional<UUID> follows,
            List<UUID> together) {}

    /** A name that the volume had, until the cluster noticed the next one. */
    public record FormerName(String name, long untilMs) {}

    public String nameAt(long timeMs) {
        return formerNames.stream()
                .filter(former -> timeMs < former.untilMs())
                .map(FormerName::name)
                .findFirst()
                .orElse(status.name());
    }

    public boolean mentions(String name) {
        return status.name().equals(name)
                || formerNames.stream().anyMatch(former -> former.name().equals(name));
    }

    /** Whether a later backup contradicts it: the record lags, or a reverted cluster forgot it. */
    public boolean isOutdatedBy(Backup backup) {
        return backup.takenAtMs() > atMs
                && (status.end().isPresent() || !backup.volume().name().equals(status.name()));
    }

    public ChainRecord ofVolume(UUID identity) {
        return new ChainRecord(
                atMs,
                new Lineage(
                        identity,
                        lineage.cluster(),
                        lineage.begunAtMs(),
                        lineage.predecessors(),
                        lineage.restoredFrom()),
                status,
                namedAtMs,
                formerNames,
                displaced);
    }
}
