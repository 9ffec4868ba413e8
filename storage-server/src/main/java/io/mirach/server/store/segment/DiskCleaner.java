package io.mirach.server.store.segment;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.store.segment.Survey.Candidate;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.Garbage;
import io.mirach.server.store.space.SpaceReclaimer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Decides for all groups of a disk which segments are cleaned, and when. It works in rounds on the
 * reclaimer's thread. A round either deletes dead segments, or takes one step of the disk's one
 * {@link Pass}, which it begins in the group with the best segments. Thread-safe.
 */
public final class DiskCleaner {
    private static final long MOVED_BYTES_PER_ROUND = 64 << 20;
    // With ample space, moves only keep pace with writes, of which so much lies between
    // checkpoints.
    private static final long MOVED_BYTES_PER_CHECKPOINT = 256 << 20;
    // Of the best score. Segments that reach it share a pass.
    private static final double GOOD_ENOUGH = 0.7;
    private static final int GARBAGE_PART = 3;
    // On top of that part. More garbage means fewer moves, and this much is cheap on a large disk.
    private static final long EXTRA_GARBAGE_BYTES = 3L << 30;
    // An idle disk keeps this part of its live bytes as garbage.
    private static final int IDLE_GARBAGE_PART = 16;
    // Up to this part of the spare space, dead segments wait for their groups' checkpoints.
    private static final int DEAD_PART = 8;
    private static final long MAX_DEAD_BYTES = 2L << 30;

    private record Surveyed(SegmentCleaner group, Survey survey) {}

    private record Offer(SegmentCleaner group, List<Candidate> candidates) {
        double score() {
            return candidates.get(0).score();
        }
    }

    private final SpaceReclaimer reclaimer;
    private final FreeSpace freeSpace;
    private final long idleBytesPerSecond;
    private final List<SegmentCleaner> groups = new CopyOnWriteArrayList<>();
    private final AtomicBoolean queued = new AtomicBoolean();
    private final AtomicBoolean idling = new AtomicBoolean();
    private final CleanerTotals totals = new CleanerTotals();
    private final AtomicLong earnedBytes = new AtomicLong();
    private final IdleRewrites rewrites = new IdleRewrites(Scheduler::nanoTime);
    // For defragmentation. Confined to the reclaimer.
    private long scannedBytes;
    // Space was needed, and the last round could do nothing: writers must not wait for that.
    private volatile boolean stuck;
    private volatile long deadBytes;
    private volatile long movedByPassBytes;
    // What the last long pass moves in all. The gate leaves that free, also until the next begins.
    private volatile long reservedBytes;

    /**
     * @param idleBytesPerSecond how fast an idle disk moves blocks
     */
    public DiskCleaner(SpaceReclaimer reclaimer, FreeSpace freeSpace, long idleBytesPerSecond) {
        this.reclaimer = reclaimer;
        this.freeSpace = freeSpace;
        this.idleBytesPerSecond = idleBytesPerSecond;
        // Without writes there are no checkpoints, but discards and ended digests leave garbage.
        freeSpace.whileShort(
                () -> {
                    groups.forEach(SegmentCleaner::changed);
                    wake();
                });
        freeSpace.whileIdle(
                () -> {
                    if (idling.compareAndSet(false, true)) {
                        groups.forEach(SegmentCleaner::changed);
                        reclaimer.submit("an idle disk", this::idle);
                    }
                });
    }

    public SpaceReclaimer reclaimer() {
        return reclaimer;
    }

    public FreeSpace freeSpace() {
        return freeSpace;
    }

    public IdleRewrites rewrites() {
        return rewrites;
    }

    /** Whether the rounds of an idle disk are under way. */
    public boolean isIdling() {
        return idling.get();
    }

    public CleanerTotals totals() {
        return totals;
    }

    void moved(long bytes) {
        totals.movedBytes().add(bytes);
        earnedBytes.updateAndGet(earned -> Math.max(0, earned - bytes));
        freeSpace.moved(bytes);
    }

    void passBegins(Pass pass) {
        reservedBytes = pass.liveBytes() > MOVED_BYTES_PER_ROUND ? pass.liveBytes() : 0;
    }

    void add(SegmentCleaner group) {
        groups.add(group);
        publish();
    }

    void remove(SegmentCleaner group) {
        groups.remove(group);
        publish();
    }

    void checkpointed() {
        long most = MOVED_BYTES_PER_CHECKPOINT * groups.size();
        earnedBytes.updateAndGet(earned -> Math.min(most, earned + MOVED_BYTES_PER_CHECKPOINT));
        wake();
    }

    boolean isCounting() {
        return groups.stream().anyMatch(SegmentCleaner::isCounting);
    }

    void wake() {
        if (queued.compareAndSet(false, true)) {
            reclaimer.submit(
                    "segments",
                    () -> {
                        queued.set(false);
                        if (round()) {
                            wake();
                        }
                    });
        }
    }

    /** Cleans until writes can resume, or nothing is left to clean. On the reclaimer's thread. */
    void cleanForWriters() {
        boolean more = true;
        while (more && !freeSpace.gate().admitsWrites()) {
            more = round();
        }
    }

    /** How much garbage a disk with ample space keeps. */
    static long allowedGarbageBytes(long liveBytes) {
        return Math.min(liveBytes, liveBytes / GARBAGE_PART + EXTRA_GARBAGE_BYTES);
    }

    private List<Surveyed> surveyAll() {
        return groups.stream().map(each -> new Surveyed(each, each.survey())).toList();
    }

    /** In the segments of all groups. A block that layers share counts once for each. */
    public long liveBytes() {
        return groups.stream().mapToLong(SegmentCleaner::liveBytes).sum();
    }

    /** Returns whether it did anything. */
    private boolean round() {
        List<Surveyed> all = surveyAll();
        Garbage garbage = publish(all);
        boolean needed = freeSpace.needsCleaning(garbage);
        boolean deletes =
                needed
                        || freeSpace.isScarce()
                        || deadBytes > Math.min(MAX_DEAD_BYTES, freeSpace.spareBytes() / DEAD_PART);
        boolean worked = deletes && deleteDead(all);
        if (!worked) {
            boolean mayMove = needed || earnedBytes.get() > 0;
            boolean isMuch = garbage.freeableBytes() - deadBytes > allowedGarbageBytes(liveBytes());
            boolean moves = needed || (mayMove && isMuch);
            worked =
                    pass().isPresent()
                            ? (mayMove || isNearItsEnd(pass().get())) && advance(roundBytes())
                            : emptyBest(all, each -> moves || each.isCheap());
        }
        stuck =
                needed
                        && !worked
                        && garbage.freeableBytes() > 0
                        && all.stream().noneMatch(each -> each.survey.isAssumed());
        if (pass().isEmpty() && (stuck || !needed)) {
            reservedBytes = 0;
        }
        publish(worked ? surveyAll() : all);
        return worked;
    }

    private Optional<SegmentCleaner> passing() {
        return groups.stream().filter(each -> each.pass().isPresent()).findFirst();
    }

    private Optional<Pass> pass() {
        return passing().flatMap(SegmentCleaner::pass);
    }

    /** Flattening may give a pass far more blocks than it has counted. Its end is unknown then. */
    private static boolean isNearItsEnd(Pass pass) {
        return Math.abs(pass.liveBytes() - pass.movedBytes()) <= MOVED_BYTES_PER_ROUND;
    }

    /** Takes a step of the pass under way, if there is one. Returns whether there was. */
    private boolean advance(long stepBytes) {
        Optional<SegmentCleaner> passing = passing();
        passing.ifPresent(
                group -> {
                    Pass pass = group.pass().orElseThrow();
                    // Space may have vanished. A smaller pass then frees some sooner.
                    boolean fits =
                            isNearItsEnd(pass) || pass.leftBytes() <= freeSpace.headroomBytes();
                    if (!fits || !group.advance(stepBytes)) {
                        group.endPass();
                        reservedBytes = 0;
                    }
                });
        return passing.isPresent();
    }

    /**
     * Takes one step towards emptying a group's half-empty segments, after any pass under way.
     * Returns whether it did anything. On the reclaimer's thread.
     */
    boolean emptyGently(SegmentCleaner group, long stepBytes) {
        List<Candidate> halfEmpty = group.survey().candidates(Candidate::isHalfEmpty);
        boolean worked = advance(stepBytes) || group.beginPass(halfEmpty, stepBytes, passBytes());
        // The next round tells the gate.
        wake();
        return worked;
    }

    /** Works round by round, at a limited rate, until all is done or writes come back. */
    private void idle() {
        long before = handledBytes();
        boolean more = false;
        try {
            more = freeSpace.isIdle() && idleRound();
        } finally {
            idling.set(more);
        }
        if (more) {
            long pauseMs = (handledBytes() - before) * 1000 / idleBytesPerSecond;
            reclaimer.submit("an idle disk", this::idle, Duration.ofMillis(pauseMs));
        }
    }

    private long handledBytes() {
        return totals.movedBytes().sum() + totals.scannedBytes().sum() + scannedBytes;
    }

    private boolean idleRound() {
        List<Surveyed> all = surveyAll();
        boolean isMuch = publish(all).freeableBytes() > liveBytes() / IDLE_GARBAGE_PART;
        return deleteDead(all)
                || advance(roundBytes())
                || emptyBest(all, Candidate::isCheap)
                || defragment()
                || (isMuch && emptyBest(all, each -> true));
    }

    /** Goes before idle cleaning, since it empties segments anyway. */
    private boolean defragment() {
        IdleRewrites.Work work = rewrites.step();
        scannedBytes += work.scannedBytes();
        totals.movedBytes().add(work.movedBytes());
        return !work.equals(IdleRewrites.Work.NONE);
    }

    private Garbage publish(List<Surveyed> all) {
        deadBytes = all.stream().mapToLong(each -> each.survey.deadBytes()).sum();
        movedByPassBytes = pass().map(Pass::movedBytes).orElse(0L);
        return publish();
    }

    private synchronized Garbage publish() {
        Garbage all =
                groups.stream().map(SegmentCleaner::garbage).reduce(Garbage.NONE, Garbage::plus);
        freeSpace.expect(
                stuck ? new Garbage(0, all.laterBytes()) : all,
                deadBytes + movedByPassBytes - reservedBytes);
        return all;
    }

    private static boolean deleteDead(List<Surveyed> all) {
        List<Surveyed> mostFirst = new ArrayList<>(all);
        mostFirst.sort(Comparator.comparingLong(each -> -each.survey.deadBytes()));
        for (Surveyed each : mostFirst) {
            if (each.survey.deadBytes() > 0 && each.group.deleteDead()) {
                return true;
            }
        }
        return false;
    }

    private boolean emptyBest(List<Surveyed> all, Predicate<Candidate> wanted) {
        List<Offer> offers =
                all.stream()
                        .map(each -> new Offer(each.group, each.survey.candidates(wanted)))
                        .filter(offer -> !offer.candidates.isEmpty())
                        .sorted(Comparator.comparingDouble(Offer::score).reversed())
                        .toList();
        for (Offer offer : offers) {
            // Much worse ones compete again, if space is still needed then.
            List<Candidate> good =
                    offer.candidates.stream()
                            .filter(
                                    each ->
                                            each.isCheap()
                                                    || each.score() >= offer.score() * GOOD_ENOUGH)
                            .toList();
            if (offer.group.beginPass(good, roundBytes(), passBytes())) {
                return true;
            }
        }
        return false;
    }

    /** A round writes before it frees. That alone should not stop writes. */
    private long roundBytes() {
        long fitting = Math.max(2L * KeptSegments.SEGMENT_BYTES, freeSpace.headroomBytes() / 2);
        return freeSpace.gate().admitsWrites()
                ? Math.min(MOVED_BYTES_PER_ROUND, fitting)
                : MOVED_BYTES_PER_ROUND;
    }

    /** A long pass frees nothing until its end, so writers need the other half meanwhile. */
    private long passBytes() {
        return freeSpace.gate().admitsWrites() ? Math.max(0, freeSpace.headroomBytes() / 2) : 0;
    }
}
