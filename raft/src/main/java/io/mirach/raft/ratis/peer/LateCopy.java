package io.mirach.raft.ratis.peer;

import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.NullMarked;

/**
 * Holds small entries back from a follower that commits do not wait for. It then takes many by one
 * message and one sync. The quorum is as before. Confined to its appender's loop.
 */
@NullMarked
final class LateCopy {
    static final long HOLD_NANOS = Duration.ofMillis(9).toNanos();
    static final long LOOK_NANOS = Duration.ofMillis(3).toNanos();
    static final int LATE_ANSWERS = 4;
    // Then it gets each entry again, and so the chance to be the quicker one.
    static final int HOLDS_IN_A_ROW = 100;
    // So many answers pass after a hold that did not pay.
    static final int PAUSE_ANSWERS = 64;
    private static final int WORTHWHILE_ENTRIES = 6;
    private static final int LARGE_ENTRY_BYTES = 128 << 10;

    private final LongSupplier lastIndex;
    private final LongSupplier commitIndex;
    // In a row; negative during a pause.
    private int lateAnswers;
    private int holds;
    private boolean isHolding;
    private long beganNanos;
    private long sentIndex;
    // What the others have to commit until the next look.
    private long dueIndex;
    private long releasedIndex = -1;
    private long highestSentIndex = -1;

    LateCopy(LongSupplier lastIndex, LongSupplier commitIndex) {
        this.lastIndex = lastIndex;
        this.commitIndex = commitIndex;
    }

    boolean isHolding() {
        return isHolding;
    }

    /**
     * Entries that were held must not tell the follower that it is far behind. Those that it is
     * sent again must: it has refused or lost them.
     */
    AppendEntriesRequestProto excuse(AppendEntriesRequestProto request) {
        return request.getEntriesCount() > 0
                        && request.getEntries(0).getIndex() > highestSentIndex
                        && request.getEntries(0).getIndex() <= releasedIndex
                ? request.toBuilder().clearCommitInfos().build()
                : request;
    }

    /** The follower has confirmed entries up to this one. To be called before that counts. */
    void answered(long index) {
        lateAnswers =
                index <= commitIndex.getAsLong() || lateAnswers < 0
                        ? Math.min(LATE_ANSWERS, lateAnswers + 1)
                        : 0;
    }

    /**
     * Entries up to this one are sent.
     *
     * @return whether a hold begins. Then {@link #look} is due every {@link #LOOK_NANOS}
     */
    boolean sent(long index, int bytesPerEntry, long nowNanos) {
        if (bytesPerEntry >= LARGE_ENTRY_BYTES) {
            lateAnswers = 0;
        }
        isHolding = lateAnswers == LATE_ANSWERS && index >= lastIndex.getAsLong();
        beganNanos = nowNanos;
        sentIndex = index;
        highestSentIndex = Math.max(highestSentIndex, index);
        dueIndex = index;
        return isHolding;
    }

    /** Returns whether the hold goes on. */
    boolean look(long nowNanos) {
        long last = lastIndex.getAsLong();
        boolean isNeeded = commitIndex.getAsLong() < dueIndex;
        dueIndex = last;
        if (!isNeeded && nowNanos - beganNanos < HOLD_NANOS) {
            return true;
        }
        isHolding = false;
        releasedIndex = last;
        if (isNeeded || ++holds % HOLDS_IN_A_ROW == 0) {
            lateAnswers = 0;
        } else if (last - sentIndex < WORTHWHILE_ENTRIES) {
            lateAnswers = -PAUSE_ANSWERS;
        }
        return false;
    }
}
