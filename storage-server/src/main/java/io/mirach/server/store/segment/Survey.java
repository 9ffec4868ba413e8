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
    private static final int MIN_CANDIDATES = 256;
    private static final int USUAL_LIVE_PERCENT = 95;
    // Fifty moves for each block gained are only better than refusing writes.
    private static final int MAX_LIVE_PERCENT = 98;
    private static final double MIN_AGE = 0.1;
    private static final double MAX_AGE = 4;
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
    private final int maxCandidates;
    private long movableBytes;
    private long deadBytes;
    private long laterBytes;
    private boolean isAssumed;

    Survey(int wantedCandidates) {
        this.maxCandidates = Math.max(MIN_CANDIDATES, wantedCandidates);
    }

    static boolean isWorthMoving(int liveBlocks, int fileBlocks) {
        return 100L * liveBlocks <= (long) MAX_LIVE_PERCENT * fileBlocks;
    }

    static boolean isLastResort(int liveBlocks, int fileBlocks) {
        return 100L * liveBlocks > (long) USUAL_LIVE_PERCENT * fileBlocks;
    }

    /**
     * Scores by space gained per block moved, and by age: old blocks are likely to stay, so waiting
     * gains little (Rosenblum and Ousterhout, LFS). Age is capped, or old and nearly full segments
     * would go before all others.
     *
     * @param age what the disk has written since, in multiples of its garbage
     */
    void addCandidate(long segment, int liveBlocks, int fileBlocks, double age) {
        int gain = fileBlocks - liveBlocks;
        movableBytes += (long) gain * Block.BYTES;
        double weight = Math.min(MAX_AGE, MIN_AGE + age);
        double score = liveBlocks == 0 ? Double.MAX_VALUE : weight * gain / liveBlocks;
        if (best.size() == maxCandidates && score > best.element().score) {
            best.remove();
        }
        if (best.size() < maxCandidates) {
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

    /** The group is not counted yet, so it has no candidates. */
    void assume(Garbage garbage) {
        movableBytes += garbage.freeableBytes();
        laterBytes += garbage.laterBytes();
        isAssumed = true;
    }

    boolean isAssumed() {
        return isAssumed;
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
