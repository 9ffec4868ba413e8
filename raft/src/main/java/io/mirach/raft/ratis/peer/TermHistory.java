package io.mirach.raft.ratis.peer;

import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;

/**
 * Which leaders wrote which parts of a replica's log. Raft never lets two histories contradict each
 * other, unless a replica votes after it has forgotten what it acknowledged.
 *
 * @param term the replica's current one
 * @param leads whether it leads in that term, and its log ends with an entry of it
 * @param committed the newest index that it knows to be committed
 * @param spans in order; there may be gaps
 */
public record TermHistory(long term, boolean leads, long committed, List<Span> spans) {
    private static final int HEAD_BYTES = 2 * Long.BYTES + 1;
    private static final int SPAN_BYTES = 4 * Long.BYTES;

    public TermHistory {
        spans = List.copyOf(spans);
    }

    /**
     * Entries of one term; maybe not all of them.
     *
     * @param author names the process that wrote them, or is {@link #UNKNOWN}
     */
    public record Span(long term, long first, long last, long author) {
        public static final long UNKNOWN = 0;
    }

    /** The histories of one host's replicas. Thread-safe. */
    public interface Source {
        /** Blocks. Fails if the group is not served here. */
        TermHistory of(UUID group) throws IOException;

        /** A candidate here has compared its history with a voter's. */
        void compared(UUID group, UUID voter, TermHistory voters, boolean contradicts);
    }

    /** Whether both cannot be true. A leader's history must be the one that was taken later. */
    public boolean contradicts(TermHistory other) {
        return overrules(other) || other.overrules(this);
    }

    private boolean overrules(TermHistory other) {
        long needed = Math.max(other.committed, other.lastOf(term));
        if (isCompleteFor(other) && spans.stream().allMatch(span -> span.last < needed)) {
            return true;
        }
        long binding = bindingFor(other);
        long othersBinding = other.bindingFor(this);
        for (Span own : spans) {
            for (Span others : other.spans) {
                boolean twoLeaders =
                        own.term == others.term
                                && own.author != others.author
                                && own.author != Span.UNKNOWN
                                && others.author != Span.UNKNOWN;
                // Terms never fall along a log.
                boolean overwrites =
                        own.term > others.term
                                && own.first <= binding
                                && others.first <= othersBinding
                                && own.first <= Math.min(others.last, othersBinding);
                if (twoLeaders || overwrites) {
                    return true;
                }
            }
        }
        return false;
    }

    private long lastOf(long wanted) {
        return spans.stream()
                .filter(span -> span.term == wanted)
                .mapToLong(Span::last)
                .max()
                .orElse(-1);
    }

    /** A leader has all of its own term, and all that was committed before (Raft, section 5.4). */
    private boolean isCompleteFor(TermHistory other) {
        return leads && term >= other.term;
    }

    /** Up to this index, entries must agree with what the other has committed. */
    private long bindingFor(TermHistory other) {
        return isCompleteFor(other) ? Long.MAX_VALUE : committed;
    }

    BytesValue encode() {
        ByteBuffer out = ByteBuffer.allocate(HEAD_BYTES + SPAN_BYTES * spans.size());
        out.putLong(term).put((byte) (leads ? 1 : 0)).putLong(committed);
        for (Span span : spans) {
            out.putLong(span.term).putLong(span.first).putLong(span.last).putLong(span.author);
        }
        return BytesValue.of(ByteString.copyFrom(out.flip()));
    }

    static TermHistory decode(byte[] body) throws IOException {
        ByteBuffer in = BytesValue.parseFrom(body).getValue().asReadOnlyByteBuffer();
        if (in.remaining() % SPAN_BYTES != HEAD_BYTES) {
            throw new ProtocolException("a history of " + in.remaining() + " bytes");
        }
        long term = in.getLong();
        boolean leads = in.get() != 0;
        long committed = in.getLong();
        List<Span> spans = new ArrayList<>();
        while (in.hasRemaining()) {
            spans.add(new Span(in.getLong(), in.getLong(), in.getLong(), in.getLong()));
        }
        return new TermHistory(term, leads, committed, spans);
    }
}
