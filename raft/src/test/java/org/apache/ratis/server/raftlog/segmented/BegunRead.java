package org.apache.ratis.server.raftlog.segmented;

import java.util.concurrent.Callable;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Halts {@link SegmentedRaftLog#get} where it has let go of its lock and turns to the file. */
public final class BegunRead {
    private BegunRead() {}

    /** Returns the rest of the read. */
    public static Callable<LogEntryProto> of(SegmentedRaftLog log, long index) {
        LogSegment segment = log.getRaftLogCache().getSegment(index);
        LogSegment.LogRecord place = segment.getLogRecord(index);
        return () -> segment.loadCache(place);
    }
}
