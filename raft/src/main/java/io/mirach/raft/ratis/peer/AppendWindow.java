package io.mirach.raft.ratis.peer;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;

/** What a follower was sent and has not answered, which is bounded. Not thread-safe. */
final class AppendWindow {
    private static final int MAX_REQUESTS = 128;
    private static final long MAX_BYTES = 8 << 20;

    /**
     * A request.
     *
     * @param firstIndex of its entries; only a heartbeat has none
     * @param resets how many there had been before
     */
    record Sent(long firstIndex, boolean heartbeat, int bytes, long resets) {}

    // Requests with entries, in the order of their entries.
    private final Deque<Sent> inFlight = new ArrayDeque<>();
    private final LongSupplier shareBytes;
    private long bytesInFlight;
    private long resets;
    private boolean open;

    /**
     * @param shareBytes this window's part of a node's memory
     */
    AppendWindow(LongSupplier shareBytes) {
        this.shareBytes = shareBytes;
    }

    boolean isEmpty() {
        return inFlight.isEmpty();
    }

    /** Whether entries may be sent. */
    boolean hasRoom() {
        return inFlight.isEmpty()
                || open
                        && inFlight.size() < MAX_REQUESTS
                        && bytesInFlight < Math.min(MAX_BYTES, shareBytes.getAsLong());
    }

    /** A request is being sent. */
    Sent add(AppendEntriesRequestProto request) {
        boolean heartbeat = request.getEntriesCount() == 0;
        Sent sent =
                new Sent(
                        heartbeat ? RaftLog.INVALID_LOG_INDEX : request.getEntries(0).getIndex(),
                        heartbeat,
                        request.getSerializedSize(),
                        resets);
        if (!heartbeat) {
            inFlight.add(sent);
            bytesInFlight += sent.bytes;
        }
        return sent;
    }

    /** The request was answered, or never will be. */
    void remove(Sent sent) {
        if (!sent.heartbeat && isCurrent(sent) && inFlight.remove(sent)) {
            bytesInFlight -= sent.bytes;
        }
    }

    /** Whether the answer tells where the follower stands: nothing was reset since. */
    boolean isCurrent(Sent sent) {
        return sent.resets == resets;
    }

    /** The first entry that was not answered. */
    OptionalLong firstIndex() {
        return inFlight.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(inFlight.peekFirst().firstIndex);
    }

    /** All that was not answered will be sent again, or is not wanted any more. */
    void reset() {
        resets++;
        inFlight.clear();
        bytesInFlight = 0;
    }

    /** The follower has answered: it may be sent more than one request at a time. */
    void open() {
        open = true;
    }

    /** One request at a time shows where the follower stands, until {@link #open}. */
    void narrow() {
        open = false;
    }
}
