package io.mirach.model;

import java.util.Optional;

/** Volumes that share a quota. */
public record Project(String name, Quota quota) {
    /** What a project may have at most; {@link #UNLIMITED} where there is no limit. */
    public record Quota(long maxBytes, long maxVolumes, long maxSnapshots) {
        public static final long UNLIMITED = -1;
        public static final Quota NONE = new Quota(UNLIMITED, UNLIMITED, UNLIMITED);

        public Quota {
            if (maxBytes < UNLIMITED || maxVolumes < UNLIMITED || maxSnapshots < UNLIMITED) {
                throw new IllegalArgumentException("a limit is a number from 0 on, or -1 for none");
            }
        }
    }

    /** Some of a quota to change; what is empty stays. */
    public record QuotaChange(
            Optional<Long> maxBytes, Optional<Long> maxVolumes, Optional<Long> maxSnapshots) {
        public QuotaChange {
            maxBytes = maxBytes == null ? Optional.empty() : maxBytes;
            maxVolumes = maxVolumes == null ? Optional.empty() : maxVolumes;
            maxSnapshots = maxSnapshots == null ? Optional.empty() : maxSnapshots;
        }

        public Quota applyTo(Quota old) {
            return new Quota(
                    maxBytes.orElse(old.maxBytes()),
                    maxVolumes.orElse(old.maxVolumes()),
                    maxSnapshots.orElse(old.maxSnapshots()));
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
            return new Use(
                    bytesOf(volume),
                    1,
                    volume.snapshots().stream().filter(Snapshot::visible).count());
        }

        Use plus(Use other, int times) {
            return new Use(
                    bytes + times * other.bytes,
                    volumes + times * other.volumes,
                    snapshots + times * other.snapshots);
        }

        /** A volume that is growing has its new size already. */
        private static long bytesOf(Volume volume) {
            return Math.max(
                    volume.sizeBytes(), volume.lifecycle().size().pendingBytes().orElse(0L));
        }
    }

    public Project {
        VolumeName.check(name);
        quota = quota == null ? Quota.NONE : quota;
    }
}
