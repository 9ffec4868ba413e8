package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.disk.AppliedMark;
import io.mirach.raft.ratis.peer.TermHistory;
import io.mirach.raft.ratis.peer.TermHistory.Span;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.EntryOffsets;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a replica's {@link TermHistory} from its log, and remembers the committed part beyond a
 * purge. Thread-safe; may block on the disk.
 */
final class LogHistory {
    private static final Logger LOG = LoggerFactory.getLogger(LogHistory.class);
    private static final int MAX_TERMS = 256;
    // Finding an author may read from the disk.
    private static final int TERMS_WITH_AUTHOR = 4;
    // Changes of members have no author.
    private static final int ENTRIES_SEARCHED = 8;

    private final ReplicaView view;
    private final Supplier<LogPosition> applied;
    private final CommittedMembers members;

    // By term. Guarded by this.
    private final NavigableMap<Long, Span> remembered = new TreeMap<>();
    // Confined to the thread that tends.
    private long tendedIndex = -1;

    LogHistory(ReplicaView view, Supplier<LogPosition> applied, CommittedMembers members) {
        this.view = view;
        this.applied = applied;
        this.members = members;
    }

    /** Keeps what is known to be committed from being lost by a purge or a power cut. */
    void tend() {
        long index = applied.get().index();
        if (index != tendedIndex) {
            tendedIndex = index;
            read();
            members.mark().ifPresent(AppliedMark::sync);
        }
    }

    /** After a backfill the state is further than the log. */
    LogPosition last() {
        LogPosition state = applied.get();
        TermIndex last = EntryOffsets.last(view.log());
        return last == null || last.getIndex() < state.index()
                ? state
                : new LogPosition(last.getTerm(), last.getIndex());
    }

    synchronized TermHistory read() {
        LogPosition state = applied.get();
        long committed =
                Math.max(state.index(), members.mark().map(AppliedMark::found).orElse(-1L));
        List<Span> found = new ArrayList<>();
        // Just after a backfill the log may still have entries that were never committed.
        if (view.log().getStartIndex() > state.index() || hasTerm(state.index(), state.term())) {
            found.addAll(spansOfLog());
        }
        long lastTerm = found.isEmpty() ? -1 : found.get(0).term();
        if (state.index() >= 0) {
            found.add(new Span(state.term(), state.index(), state.index(), Span.UNKNOWN));
        }
        NavigableMap<Long, Span> all = new TreeMap<>(remembered);
        for (Span span : found) {
            all.merge(span.term(), span, LogHistory::both);
            if (span.first() <= committed) {
                remembered.merge(
                        span.term(),
                        new Span(
                                span.term(),
                                span.first(),
                                Math.min(span.last(), committed),
                                span.author()),
                        LogHistory::both);
            }
        }
        while (remembered.size() > MAX_TERMS) {
            remembered.pollFirstEntry();
        }
        boolean leads = view.leads();
        long term = view.currentTerm();
        return new TermHistory(
                term, leads && lastTerm == term, committed, List.copyOf(all.values()));
    }

    private static Span both(Span one, Span other) {
        return new Span(
                one.term(),
                Math.min(one.first(), other.first()),
                Math.max(one.last(), other.last()),
                one.author() == Span.UNKNOWN ? other.author() : one.author());
    }

    /** The newest first. */
    private List<Span> spansOfLog() {
        List<Span> spans = new ArrayList<>();
        TermIndex last = view.log().getLastEntryTermIndex();
        while (last != null && spans.size() < MAX_TERMS) {
            long first = firstOfTerm(last);
            long author = spans.size() < TERMS_WITH_AUTHOR ? author(first, last) : Span.UNKNOWN;
            spans.add(new Span(last.getTerm(), first, last.getIndex(), author));
            last = first == 0 ? null : view.log().getTermIndex(first - 1);
        }
        return spans;
    }

    private long firstOfTerm(TermIndex last) {
        long before = -1;
        long first = last.getIndex();
        while (first - before > 1) {
            long middle = before + (first - before) / 2;
            if (hasTerm(middle, last.getTerm())) {
                first = middle;
            } else {
                before = middle;
            }
        }
        return first;
    }

    private boolean hasTerm(long index, long term) {
        return index >= 0 && TermIndex.valueOf(term, index).equals(view.log().getTermIndex(index));
    }

    /** Each entry carries the random id of the {@link RatisCalls} that appended it. */
    private long author(long first, TermIndex last) {
        Span known = remembered.get(last.getTerm());
        if (known != null && (known.author() != Span.UNKNOWN || known.last() == last.getIndex())) {
            return known.author();
        }
        long end = Math.max(first, last.getIndex() - ENTRIES_SEARCHED);
        try {
            for (long index = last.getIndex(); index >= end; index--) {
                LogEntryProto entry = view.log().get(index);
                if (entry != null && entry.getTerm() == last.getTerm()) {
                    ByteString id = entry.getStateMachineLogEntry().getClientId();
                    if (id.size() >= Long.BYTES) {
                        return id.asReadOnlyByteBuffer().getLong();
                    }
                }
            }
        } catch (IOException e) {
            LOG.debug("The author of {} is not known", last, e);
        }
        return Span.UNKNOWN;
    }
}
