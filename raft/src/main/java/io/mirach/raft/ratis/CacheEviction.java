package io.mirach.raft.ratis;

import java.lang.reflect.Field;
import java.util.Objects;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AwaitToRun;

/**
 * Ratis's thread that drops the segments of one log from memory. With our {@link LogSegment} it has
 * nothing to do, so it is ended. By reflection, since it is open to nobody.
 */
final class CacheEviction {
    private static final Field THREAD = field();

    private CacheEviction() {}

    private static Field field() {
        try {
            Field field = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
            field.setAccessible(true);
            return field;
        } catch (NoSuchFieldException e) {
            throw new IllegalStateException("not the Ratis that this was written for", e);
        }
    }

    /** With Ratis's own segments and without this thread, logs would fill the heap. */
    static void requireOwnSegments() {
        if (!Objects.equals(
                LogSegment.class.getProtectionDomain().getCodeSource(),
                CacheEviction.class.getProtectionDomain().getCodeSource())) {
            throw new IllegalStateException(
                    "mirach-raft must stand before Ratis on the class path");
        }
    }

    /** Ends it and waits for its end. Idempotent. */
    static void end(RaftLog log) {
        try {
            ((AwaitToRun) THREAD.get(log)).close();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }
}
