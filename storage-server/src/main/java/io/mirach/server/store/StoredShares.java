package io.mirach.server.store;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The bytes that a volume's own layers store, by who reads them; each byte counts once. Before
 * replication.
 *
 * @param headBytes read by the volume as it is now, perhaps by snapshots as well
 * @param snapshotBytes read by one snapshot alone: what its deletion would free. By its id.
 * @param sharedBytes read by several snapshots, and not by the volume as it is now
 * @param cloneBytes read by other volumes, perhaps by this one as well
 * @param unreadBytes read by nobody any more: they wait to be removed
 */
public record StoredShares(
        long headBytes,
        Map<Long, Long> snapshotBytes,
        long sharedBytes,
        long cloneBytes,
        long unreadBytes) {
    public static final StoredShares NONE = new StoredShares(0, Map.of(), 0, 0, 0);

    public StoredShares {
        snapshotBytes = Map.copyOf(snapshotBytes);
    }

    public StoredShares plus(StoredShares other) {
        return sum(List.of(this, other));
    }

    public static StoredShares sum(List<StoredShares> parts) {
        Map<Long, Long> snapshots = new HashMap<>();
        parts.forEach(
                part ->
                        part.snapshotBytes.forEach(
                                (id, bytes) -> snapshots.merge(id, bytes, Long::sum)));
        return new StoredShares(
                parts.stream().mapToLong(StoredShares::headBytes).sum(),
                snapshots,
                parts.stream().mapToLong(StoredShares::sharedBytes).sum(),
                parts.stream().mapToLong(StoredShares::cloneBytes).sum(),
                parts.stream().mapToLong(StoredShares::unreadBytes).sum());
    }

    /** With what single snapshots read counted as shared. */
    public StoredShares snapshotsTogether() {
        return new StoredShares(
                headBytes,
                Map.of(),
                totalBytes() - headBytes - cloneBytes - unreadBytes,
                cloneBytes,
                unreadBytes);
    }

    public long totalBytes() {
        return headBytes
                + snapshotBytes.values().stream().mapToLong(Long::longValue).sum()
                + sharedBytes
                + cloneBytes
                + unreadBytes;
    }
}
