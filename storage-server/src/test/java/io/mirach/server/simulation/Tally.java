package io.mirach.server.simulation;

import io.mirach.server.simulation.world.World;
import io.mirach.server.store.defrag.Defragmenter;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What the seeds of a run have reached and checked. A run that proves too little fails. */
final class Tally {
    private static final int LEAST_CHECKED_READS = 200;
    private static final double MOST_EXCUSED_SHARE = 0.25;
    // The share of fewer seeds may be an accident.
    private static final int SEEDS_FOR_SHARE = 16;

    private enum Reached {
        CLEANED("cleaned segments", 4),
        DEFRAGMENTED("defragmented", 16),
        FILLED("filled a disk", 16),
        REPAIRED("repaired blocks", 30),
        UNREADABLE("rebuilt a replica with damaged records", 100),
        RAISED("raised the level", 16),
        MIGRATED("completed a live migration", 16),
        NOT_MIGRATED("called one off", 16),
        READ_NEARBY("read from a follower", 4),
        MOVED("moved slots", 4);

        private final String words;
        // One of so many seeds must reach it.
        private final int withinSeeds;

        Reached(String words, int withinSeeds) {
            this.words = words;
            this.withinSeeds = withinSeeds;
        }
    }

    // Parts of the product's log messages.
    private static final Map<String, Reached> MESSAGES =
            Map.of(
                    "writes stop until", Reached.FILLED,
                    "is repaired from data dir", Reached.REPAIRED,
                    "is to be rebuilt: records cannot be read", Reached.UNREADABLE,
                    "the cluster is at level", Reached.RAISED);

    final Set<String> commands = new TreeSet<>();
    private final Map<Reached, Integer> seedsThat = new EnumMap<>(Reached.class);
    private final Set<Reached> ofSeed = EnumSet.noneOf(Reached.class);
    private int seeds;
    private int moves;
    private int stoppedMoves;
    private long checked;
    private long excused;
    private long checkedBeforeSeed;

    void beginSeed() {
        seeds++;
        ofSeed.clear();
        checkedBeforeSeed = checked;
    }

    /** Of one block. An excused read may find zeroes, or any value that the block once had. */
    void read(boolean isExcused) {
        if (isExcused) {
            excused++;
        } else {
            checked++;
        }
    }

    void logged(String message) {
        MESSAGES.forEach(
                (part, what) -> {
                    if (message.contains(part)) {
                        reach(what);
                    }
                });
    }

    /** The calling task is about to move blocks. */
    void preempted() {
        String defragmenter = Defragmenter.class.getName();
        boolean defragments =
                StackWalker.getInstance()
                        .walk(
                                all ->
                                        all.anyMatch(
                                                each -> each.getClassName().equals(defragmenter)));
        reach(defragments ? Reached.DEFRAGMENTED : Reached.CLEANED);
    }

    /** A group has taken over slots. */
    void moved() {
        moves++;
        reach(Reached.MOVED);
    }

    void readFromFollower() {
        reach(Reached.READ_NEARBY);
    }

    void migrated() {
        reach(Reached.MIGRATED);
    }

    void failedMigration() {
        reach(Reached.NOT_MIGRATED);
    }

    void stoppedMove() {
        stoppedMoves++;
    }

    private void reach(Reached what) {
        if (ofSeed.add(what)) {
            seedsThat.merge(what, 1, Integer::sum);
        }
    }

    void checkSeed(World world) {
        long count = checked - checkedBeforeSeed;
        world.check(count >= LEAST_CHECKED_READS, () -> "only " + count + " reads were checked");
    }

    /** The same for short seeds that are about moves. */
    boolean reportMoves() {
        System.out.printf(
                Locale.ROOT,
                "%d seeds finished %d moves, and recoveries stopped %d; reads of blocks: %d checked, %d excused%n",
                seeds,
                moves,
                stoppedMoves,
                checked,
                excused);
        return seeds < SEEDS_FOR_SHARE
                || (moves >= seeds
                        && checked >= (long) LEAST_CHECKED_READS * seeds
                        && checked > 2 * excused);
    }

    /** Prints it, and returns whether it is enough. */
    boolean report() {
        List<String> counts = new ArrayList<>();
        for (Reached what : Reached.values()) {
            counts.add(seedsThat.getOrDefault(what, 0) + " " + what.words);
        }
        double share = (double) excused / (double) Math.max(1, checked + excused);
        System.out.println(
                "of " + seeds + " seeds, " + String.join(", ", counts) + " (" + moves + " times)");
        System.out.printf(
                Locale.ROOT,
                "reads of blocks: %d checked, %d excused (%.1f %%)%n",
                checked,
                excused,
                100 * share);
        boolean enough =
                (seeds < SEEDS_FOR_SHARE || share <= MOST_EXCUSED_SHARE)
                        && Stream.of(Reached.values())
                                .allMatch(
                                        what ->
                                                seeds < what.withinSeeds
                                                        || seedsThat.containsKey(what));
        if (!enough) {
            System.out.println("these seeds reach too little, or excuse too much");
        }
        return enough;
    }
}
