package org.apache.ratis.server.raftlog.segmented;

import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment.LogRecord;
import org.jspecify.annotations.Nullable;

/**
 * Tells where entries lie in the files of a log. In this package because that is known to nobody
 * else.
 */
public final class EntryOffsets {
    private EntryOffsets() {}

    /**
     * The place of an entry.
     *
     * @param segment the index of the first entry in the same file
     * @param offsetBytes where the entry begins there
     */
    public record EntryOffset(long segment, long offsetBytes) {}

    /**
     * Null if the log is empty or closed. Unlike the log's own method, it never waits for a disk.
     */
    public static @Nullable TermIndex last(RaftLog log) {
        return ((SegmentedRaftLog) log).getRaftLogCache().getLastTermIndex();
    }

    /** Empty if the entry is not in the log any more. Any thread; cheap. */
    public static Optional<EntryOffset> find(RaftLog log, long index) {
        LogSegment segment = ((SegmentedRaftLog) log).getRaftLogCache().getSegment(index);
        LogRecord entry = segment == null ? null : segment.getLogRecord(index);
        return entry == null
                ? Optional.empty()
                : Optional.of(new EntryOffset(segment.getStartIndex(), entry.offsetBytes()));
    }
}
