package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Volumes that share a quota.
 *
 * @param id distinguishes it from earlier projects of its name; empty for the default project, and
 *     if it was made below level 4
 */
public record Project(
        String name, Quota quota, @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> id) {
    /**
     * What a project may have at most; {@link #UNLIMITED} or empty where there is no limit.
     *
     * @param maxTrashBytes see {@link VolumeTable#trashBytesOf}; from level 4 on
     * @param maxLockMs how far ahead a snapshot may be locked; from level 4 on
     * @param maxBytesInPools by pool; 0 bars the project from it; from level 4 on
     */
    public record Quota(
            long maxBytes,
            long maxVolumes,
            long maxSnapshots,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> maxTrashBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> maxLockMs,
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<Map<String, Long>> maxBytesInPools) {
        public static final long UNLIMITED = -1;
        public static final Quota NONE =
                new Quota(
                        UNLIMITED,
                        UNLIMITED,
                        UNLIMITED,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty());

        public Quota {
            maxTrashBytes = maxTrashBytes.filter(max -> max != UNLIMITED);
            maxLockMs = maxLockMs.filter(max -> max != UNLIMITED);
            Map<String, Long> inPools = new TreeMap<>(maxBytesInPools.orElse(Map.of()));
            inPools.values().removeIf(max -> max == UNLIMITED);
            maxBytesInPools = sorted(inPools);
            if (maxBytes < UNLIMITED
                    || maxVolumes < UNLIMITED
                    || maxSnapshots < UNLIMITED
                    || maxTrashBytes.orElse(0L) < 0
                    || maxLockMs.orElse(0L) < 0
                    || inPools.values().stream().anyMatch(max -> max < 0)) {
                throw new IllegalArgumentException("a limit is a number from 0 on, or -1 for none");
            }
        }

        /** The limit on the sizes of its volumes in a pool. */
        public Optional<Long> maxBytesIn(String pool) {
            return maxBytesInPools.map(all -> all.get(pool));
        }
    }

    /**
     * Some of a quota to change; what is empty stays, as do the limits in pools that are not named.
     */
    public record QuotaChange(
            Optional<Long> maxBytes,
            Optional<Long> maxVolumes,
            Optional<Long> maxSnapshots,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> maxTrashBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> maxLockMs,
            @JsonInclude(JsonInclude.Include.NON_ABSENT)
                    Optional<Map<String, Long>> maxBytesInPools) {
        private static final long DEFAULT_LOCK_MS = 366L * 24 * 3_600_000;

        public QuotaChange {
            maxBytes = maxBytes == null ? Optional.empty() : maxBytes;
            maxVolumes = maxVolumes == null ? Optional.empty() : maxVolumes;
            maxSnapshots = maxSnapshots == null ? Optional.empty() : maxSnapshots;
            maxBytesInPools = maxBytesInPools.flatMap(Project::sorted);
        }

        /** Leaves the limits on the trash, on locks and in pools as they are. */
        public QuotaChange(
                Optional<Long> maxBytes, Optional<Long> maxVolumes, Optional<Long> maxSnapshots) {
            this(
                    maxBytes,
                    maxVolumes,
                    maxSnapshots,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty());
        }

        /**
         * What a new project has before this change: if it gets a quota, locks of up to a year, and
         * a trash of twice its size.
         */
        public Quota defaults() {
            if (Stream.of(maxBytes, maxVolumes, maxSnapshots)
                    .flatMap(Optional::stream)
                    .allMatch(max -> max < 0)) {
                return Quota.NONE;
            }
            return new Quota(
                    Quota.UNLIMITED,
                    Quota.UNLIMITED,
                    Quota.UNLIMITED,
                    maxBytes.filter(max -> max >= 0)
                            .map(max -> 2 * Math.min(max, Long.MAX_VALUE / 2)),
                    Optional.of(DEFAULT_LOCK_MS),
                    Optional.empty());
        }

        public Quota applyTo(Quota old) {
            Map<String, Long> inPools = new TreeMap<>(old.maxBytesInPools().orElse(Map.of()));
            maxBytesInPools.ifPresent(inPools::putAll);
            return new Quota(
                    maxBytes.orElse(old.maxBytes()),
                    maxVolumes.orElse(old.maxVolumes()),
                    maxSnapshots.orElse(old.maxSnapshots()),
                    maxTrashBytes.or(old::maxTrashBytes),
                    maxLockMs.or(old::maxLockMs),
                    Optional.of(inPools));
        }
    }

    /**
     * What a project has, the trash left out.
     *
     * @param bytes the sizes of its volumes, however much of them is written
     */
    public record Use(long bytes, long volumes, long snapshots) {
        static final Use NONE = new Use(0, 0, 0);

        static Use of(Volume volume) {
            long snapshots = volume.snapshots().stream().filter(Snapshot::visible).count();
            return volume.keepsSnapshots()
                    ? new Use(0, 0, snapshots)
                    : new Use(bytesOf(volume), 1, snapshots);
        }

        Use plus(Use other, int times) {
            return new Use(
                    bytes + times * other.bytes,
                    volumes + times * other.volumes,
                    snapshots + times * other.snapshots);
        }

        /** What a volume counts as. One that is growing has its new size already. */
        public static long bytesOf(Volume volume) {
            if (!volume.hasItsName() || volume.keepsSnapshots()) {
                return 0;
            }
            return Math.max(
                    volume.sizeBytes(), volume.lifecycle().size().pendingBytes().orElse(0L));
        }
    }

    public Project {
        VolumeName.check(name);
        quota = quota == null ? Quota.NONE : quota;
    }

    /** What the project of that name has. */
    public static Use useOf(ClusterImage image, String project) {
        return image.volumes().useOf(project);
    }

    private static Optional<Map<String, Long>> sorted(Map<String, Long> inPools) {
        inPools.forEach(
                (pool, max) -> {
                    Pool.checkName("pool", pool);
                    if (max == null) {
                        throw new IllegalArgumentException(
                                "the limit in pool " + pool + " is missing");
                    }
                });
        return inPools.isEmpty() ? Optional.empty() : Optional.of(ClusterImage.shared(inPools));
    }
}
