package io.mirach.raft.ratis;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * When one replica stands for election during a {@link Failover}. All followers lose their leader
 * at the same moment, so they take turns: candidates that stand together split the votes.
 * Thread-safe.
 */
final class ElectionTurns {
    // Time for a pre-vote to arrive while dozens of groups elect.
    static final long TURN_NANOS = Duration.ofMillis(300).toNanos();
    // Time for a candidate to win. Its vote takes several syncs, while other groups elect too.
    static final long ELECTION_NANOS = Duration.ofMillis(600).toNanos();

    private int place;
    private int survivors;
    private long dueNanos;
    private OptionalLong refusedPreVoteNanos = OptionalLong.empty();

    /**
     * The leader is gone.
     *
     * @param place of this replica among the surviving voters, from 0
     */
    synchronized void begin(int place, int survivors, long nowNanos) {
        this.place = place;
        this.survivors = survivors;
        // The other one may have noticed first, and been refused for this leader's sake.
        boolean otherFailed =
                needsEveryVote()
                        && refusedPreVoteNanos.stream().anyMatch(at -> nowNanos - at < TURN_NANOS);
        dueNanos = otherFailed ? nowNanos : turnAfter(nowNanos);
    }

    /** This replica has answered a candidate. */
    synchronized void voted(boolean preVote, boolean granted, long nowNanos) {
        refusedPreVoteNanos =
                preVote && !granted ? OptionalLong.of(nowNanos) : OptionalLong.empty();
        if (granted) {
            dueNanos = turnAfter(nowNanos + ELECTION_NANOS);
        } else if (needsEveryVote()) {
            // That candidate has lost. After split votes both have, and the order decides again.
            dueNanos = preVote ? nowNanos : turnAfter(nowNanos);
        }
    }

    /** Returns whether it is this replica's turn; its next one then comes after all others'. */
    synchronized boolean take(long nowNanos) {
        if (nowNanos - dueNanos < 0) {
            return false;
        }
        dueNanos = nowNanos + survivors * TURN_NANOS;
        return true;
    }

    private long turnAfter(long nanos) {
        return nanos + place * TURN_NANOS;
    }

    private boolean needsEveryVote() {
        return survivors == 2;
    }
}
