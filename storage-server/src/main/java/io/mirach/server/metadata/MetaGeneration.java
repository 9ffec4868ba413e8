package io.mirach.server.metadata;

import java.util.UUID;

/**
 * Each recovery of the meta group begins a generation, as another Raft group. All ids, epochs and
 * versions go on from the generation's number. The ids of a cluster's meta groups share their upper
 * half, and the lower half is that number. So an id alone says whether it is a meta group's, and
 * which of two is newer.
 */
public final class MetaGeneration {
    /** Of the meta group that formed the cluster. */
    public static final long FIRST = 0;

    private static final long LEAST_LEAP = 1L << 24;

    private MetaGeneration() {}

    /** The lower half of a random UUID is negative. */
    public static long of(UUID metaGroupId) {
        long number = metaGroupId.getLeastSignificantBits();
        return number < LEAST_LEAP ? FIRST : number;
    }

    /** Whether a Raft group is that meta group, or another generation of it. */
    public static boolean isMeta(UUID raftGroupId, UUID metaGroupId) {
        return raftGroupId.getMostSignificantBits() == metaGroupId.getMostSignificantBits();
    }

    /**
     * The id of the next meta group. Its number is the time in microseconds: no counter grows that
     * fast, so it is also beyond what absent machines have seen, even of another recovery. With a
     * clock that is behind, it is still far beyond what is known.
     *
     * @param newestVersion the highest version of map or trust that any node has told
     */
    public static UUID next(UUID metaGroupId, long newestVersion, long nowMs) {
        return new UUID(
                metaGroupId.getMostSignificantBits(),
                Math.max(Math.max(of(metaGroupId), newestVersion) + LEAST_LEAP, nowMs * 1000));
    }
}
