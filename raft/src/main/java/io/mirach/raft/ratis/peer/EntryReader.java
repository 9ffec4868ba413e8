package io.mirach.raft.ratis.peer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads from the leader's log what one follower is sent next. Ratis 3.3.0 does it with a buffer
 * that stays filled when a read fails half-way, and then sends that follower nothing ever after.
 *
 * <p>An entry that cannot be read for {@link #PATIENCE_NANOS} counts as purged: the follower is
 * backfilled. Not thread-safe.
 */
final class EntryReader {
    private static final Logger LOG = LoggerFactory.getLogger(EntryReader.class);

    // Long enough for what passes, such as too many open files.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** What a reader needs of a {@link RaftLog}. */
    interface Source {
        /** Null if there is no such entry, or no longer. */
        LogEntryProto get(long index) throws IOException;
    }

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Source log;
    private final long maxBytes;
    private final LongSupplier nanoTime;
    private long failingIndex = RaftLog.INVALID_LOG_INDEX;
    private long failingSinceNanos;
    private long triedNanos;
    private Optional<TermIndex> behindUnreadable = Optional.empty();

    /**
     * @param maxBytes of a message; the first entry may be larger
     */
    EntryReader(Source log, long maxBytes, LongSupplier nanoTime) {
        this.log = log;
        this.maxBytes = maxBytes;
        this.nanoTime = nanoTime;
    }

    /**
     * @param goOn whether there is time to read one more
     * @param applied where a follower can go on after a backfill
     * @return the entries from {@code first} on that can be read now, and are likely to fit
     */
    List<LogEntryProto> read(long first, BooleanSupplier goOn, TermIndex applied) {
        if (first == failingIndex && nanoTime.getAsLong() - triedNanos < PAUSE_NANOS) {
            return List.of();
        }
        List<LogEntryProto> entries = new ArrayList<>();
        long bytes = 0;
        for (long next = first; next == first || goOn.getAsBoolean(); next++) {
            LogEntryProto entry;
            try {
                entry = log.get(next);
            } catch (IOException e) {
                if (next == first) {
                    failed(first, applied, e);
                }
                return entries; // The next request begins with it.
            }
            if (entry == null) {
                break;
            }
            failingIndex = RaftLog.INVALID_LOG_INDEX;
            bytes += entry.getSerializedSize();
            if (next > first && bytes > maxBytes) {
                break;
            }
            entries.add(entry);
            if (bytes + entry.getSerializedSize() > maxBytes) {
                break; // Another of this size would be read from its file in vain.
            }
        }
        return entries;
    }

    private void failed(long index, TermIndex applied, IOException cause) {
        triedNanos = nanoTime.getAsLong();
        if (failingIndex != index) {
            LOG.warn("Entry {} of the log cannot be read for a follower", index, cause);
            failingIndex = index;
            failingSinceNanos = triedNanos;
        } else if (triedNanos - failingSinceNanos >= PATIENCE_NANOS && applied.getIndex() > index) {
            LOG.warn("Entry {} still cannot be read; the follower needs a backfill", index);
            behindUnreadable = Optional.of(applied);
        }
    }

    /**
     * Where a follower can go on that wants {@code next}, and would get something that cannot be
     * read; empty if the log can help it.
     */
    Optional<TermIndex> behindUnreadable(long next) {
        behindUnreadable = behindUnreadable.filter(behind -> next < behind.getIndex());
        return behindUnreadable;
    }
}
