package io.mirach.ops.chaos.members;

import java.util.Random;

/**
 * When a leader is killed while one member takes the place of another.
 *
 * @param step what it was told to do
 * @param sight how far that has come
 * @param delayMicros how much later
 * @param deafOthers how many of the others hear nothing of it from the leader
 * @param back when it starts again
 */
record Moment(Step step, Sight sight, int delayMicros, int deafOthers, Back back) {
    // A power of two: short delays are as likely as long ones.
    private static final int DELAY_DOUBLINGS = 15;

    /** The steps of a replacement, in order. */
    enum Step {
        /** The leader is to go itself, so another one is to lead. */
        HAND_OVER,
        /** The new member follows without a vote. */
        LEARN,
        /** The new member gets its vote, then the old one goes. */
        REPLACE,
        /** The old member goes. */
        REMOVE
    }

    /** How far a step has come. */
    enum Sight {
        ORDERED,
        /** The new members stand in the leader's log. */
        APPENDED,
        /** They stand in another log. */
        RECEIVED,
        /** The leader has answered. */
        DONE
    }

    /** When the leader starts again. */
    enum Back {
        AT_ONCE,
        /** The others have taken a write. */
        AFTER_A_WRITE,
        /** The others have finished the replacement. */
        AFTER_THE_CHANGE
    }

    static Moment draw(Random random) {
        return new Moment(
                Step.values()[random.nextInt(Step.values().length)],
                Sight.values()[random.nextInt(Sight.values().length)],
                random.nextInt(1 << random.nextInt(DELAY_DOUBLINGS)),
                // Mostly none.
                Math.max(0, random.nextInt(6) - 3),
                Back.values()[random.nextInt(Back.values().length)]);
    }
}
