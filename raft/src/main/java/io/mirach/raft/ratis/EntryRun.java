package io.mirach.raft.ratis;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.NullMarked;

/**
 * Committed entries that Ratis has handed over, and that wait to be applied together with the next
 * ones. They do not count as applied yet. Not thread-safe.
 */
@NullMarked
final class EntryRun {
    // Each replica may hold so much beside the budget for entries.
    private static final int MAX_BYTES = 256 << 10;

    private final List<LogEntryProto> entries = new ArrayList<>();
    private final long maxBytes;
    private long bytes;

    /**
     * @param checkpointBytes applying waits for an overdue checkpoint only between runs
     */
    EntryRun(long checkpointBytes) {
        this.maxBytes = Math.min(MAX_BYTES, checkpointBytes);
    }

    void add(LogEntryProto entry) {
        entries.add(entry);
        bytes += entry.getSerializedSize();
    }

    int size() {
        return entries.size();
    }

    /** Whether Ratis is about to hand over a further entry with commands. */
    static boolean goesOn(RaftLog log, LogEntryProto entry) {
        long next = entry.getIndex() + 1;
        LogEntryHeader[] headers =
                next <= log.getLastCommittedIndex() ? log.getEntries(next, next + 1) : null;
        return headers != null
                && headers.length == 1
                && headers[0].getLogEntryBodyCase()
                        == LogEntryProto.LogEntryBodyCase.STATEMACHINELOGENTRY;
    }

    boolean isFull() {
        return bytes >= maxBytes;
    }

    List<LogEntryProto> take() {
        List<LogEntryProto> taken = List.copyOf(entries);
        clear();
        return taken;
    }

    void clear() {
        entries.clear();
        bytes = 0;
    }
}
