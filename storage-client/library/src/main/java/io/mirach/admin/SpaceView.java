package io.mirach.admin;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Where the space has gone: every stored block counts once, for those who read it. Before
 * replication, but for {@code disks}.
 *
 * @param complete whether all placement groups have been counted; else ask again
 * @param volumes by name
 * @param removingBytes of deleted volumes, which wait to be removed
 */
public record SpaceView(boolean complete, List<OfVolume> volumes, long removingBytes, Disks disks) {
    /**
     * What a volume's own blocks take.
     *
     * @param trashed whether it was deleted, and can be restored still
     * @param headBytes read by the volume as it is now, perhaps by snapshots as well
     * @param snapshots the oldest first
     * @param sharedBytes read by several snapshots, and not by the volume as it is now
     * @param cloneBytes read by clones, perhaps by the volume as well
     * @param removingBytes read by nobody any more: they wait to be removed
     * @param totalBytes the sum of all these
     */
    public record OfVolume(
            String name,
            boolean trashed,
            long headBytes,
            List<OfSnapshot> snapshots,
            long sharedBytes,
            long cloneBytes,
            long removingBytes,
            long totalBytes) {
        public OfVolume {
            Objects.requireNonNull(name, "name");
            snapshots = List.copyOf(snapshots);
        }

        public long snapshotBytes() {
            return snapshots.stream().mapToLong(OfSnapshot::bytes).sum();
        }
    }

    /**
     * What only one snapshot reads.
     *
     * @param bytes what its deletion would free
     */
    public record OfSnapshot(String name, long bytes) {
        public OfSnapshot {
            Objects.requireNonNull(name, "name");
        }
    }

    /**
     * The same, against what the data dirs take on their disks.
     *
     * @param usedBytes all of Mirach's files
     * @param blockBytes all blocks above, times their replicas
     * @param logBytes the logs of Raft
     * @param otherBytes the rest: blocks that were replaced and not collected yet, less what is
     *     only in logs so far; indexes
     */
    public record Disks(long usedBytes, long blockBytes, long logBytes, long otherBytes) {}

    public SpaceView {
        volumes = List.copyOf(volumes);
        Objects.requireNonNull(disks, "disks");
    }

    /** With the volumes of the next page. */
    SpaceView followedBy(SpaceView next) {
        return new SpaceView(
                complete && next.complete,
                Stream.concat(volumes.stream(), next.volumes.stream()).toList(),
                next.removingBytes,
                next.disks);
    }
}
