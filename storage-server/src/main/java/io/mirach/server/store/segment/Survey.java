package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.server.store.space.Garbage;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;

/** What cleaning one group would yield, and its best segments. Confined to one thread. */
final class Survey {
    private static final int MAX_CANDIDATES = 256;
    private static final int MAX_LIVE_PERCENT = 95;
    private static final int FEW_BLOCKS = 64;
    private static final Comparator<Candidate> BY_SCORE =
            Comparator.comparingDouble(Candidate::score);

    /** A segment that may be emptied. Scores can be compared across groups. */
    record Candidate(long segment, int liveBlocks, int fileBlocks, double score) {
        boolean isHalfEmpty() {
            return 2 * liveBlocks <= fileBlocks;
        }

        /** Whether emptying it costs next to nothing. */
        boolean isCheap() {
            return liveBlocks <= FEW_BLOCKS && isHalfEmpty();
        }
    }

    private final Queue<Candidate> best = new PriorityQueue<>(BY_SCORE);
    private long movableBytes;
    private long deadBytes;
    private long laterBytes;

    static boolean isWorthMoving(int liveBlocks, int fileBlocks) {
        return 100L * liveBlocks <= (long) MAX_LIVE_PERCENT * fileBlocks;
    }

    /**
     * Scores by space gained per block moved, and by age: old blocks are likely to stay, so waiting
     * gains little (Rosenblum and Ousterhout, LFS). Here age only counts by its logarithm, or old
     * and nearly full segments would go before all others.
     */
    void addCandidate(long segment, int liveBlocks, int fileBlocks, int ageMinutes) {
        int gain = fileBlocks - liveBlocks;
        movableBytes += (long) gain * Block.BYTES;
        double weight = 1 + (Integer.SIZE - Integer.numberOfLeadingZeros(ageMinutes)) / 8.0;
        double score = liveBlocks == 0 ? Double.MAX_VALUE : weight * gain / liveBlocks;
        if (best.size() == MAX_CANDIDATES && score > best.element().score) {
            best.remove();
        }
        if (best.size() < MAX_CANDIDATES) {
            best.add(new Candidate(segment, liveBlocks, fileBlocks, score));
        }
    }

    void addDead(long bytes) {
        deadBytes += bytes;
    }

    /** See {@link Garbage#laterBytes}. */
    void addLater(long bytes) {
        laterBytes += bytes;
    }

    /** The best first. */
    List<Candidate> candidates(Predicate<Candidate> wanted) {
        return best.stream().filter(wanted).sorted(BY_SCORE.reversed()).toList();
    }

    /** What only waits for a flush. */
    long deadBytes() {
        return deadBytes;
    }

    Garbage garbage() {
        return new Garbage(movableBytes + deadBytes, laterBytes);
    }
}
