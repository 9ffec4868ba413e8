package io.mirach.raft.ratis.disk;

import io.mirach.raft.LogPosition;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Reads the entries that continue a state, from a log that may be damaged. It stops at the first
 * one that is missing, so the result is a state that the log's history once had. Changes no file.
 */
final class ReadableLog {
    private ReadableLog() {}

    /**
     * Blocks; one segment at a time is in memory.
     *
     * @return the position of the last entry that the reader got, or else {@code state}
     */
    static LogPosition read(Path current, LogPosition state, RetiredReplica.EntryReader reader)
            throws IOException {
        LogPosition last = state;
        for (SegmentFile segment : segments(current)) {
            if (segment.endsBefore(state.index())) {
                continue;
            }
            for (LogEntryProto entry : segment.intactEntries()) {
                if (entry.getIndex() == state.index() && entry.getTerm() != state.term()) {
                    return last; // The state was copied here, and the log is of another leader.
                }
                if (entry.getIndex() <= state.index()) {
                    continue;
                }
                if (entry.getIndex() != last.index() + 1 || entry.getTerm() < last.term()) {
                    return last;
                }
                reader.read(entry);
                last = new LogPosition(entry.getTerm(), entry.getIndex());
            }
        }
        return last;
    }

    /** Oldest first; none if the directory is gone. */
    static List<SegmentFile> segments(Path current) throws IOException {
        List<SegmentFile> segments = new ArrayList<>();
        if (Files.isDirectory(current)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(current, "log_*")) {
                for (Path file : files) {
                    SegmentFile segment = SegmentFile.named(file);
                    if (segment != null) {
                        segments.add(segment);
                    }
                }
            }
        }
        segments.sort(Comparator.comparingLong(SegmentFile::start));
        return segments;
    }
}
