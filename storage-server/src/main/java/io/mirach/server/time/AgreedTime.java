package io.mirach.server.time;

import io.mirach.model.Snapshot;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Instant;
import java.util.List;

/**
 * What the cluster knows of the time at one moment, in milliseconds since 1970.
 *
 * @param nowMs the best guess
 * @param earliestMs what has passed whichever clocks are right
 * @param latestMs how late it may be
 * @param pauseLeftMs until a jump is accepted; 0 without one
 */
public record AgreedTime(
        State state, long nowMs, long earliestMs, long latestMs, long pauseLeftMs) {
    public enum State {
        /** No majority of clocks has agreed since this node started. */
        UNKNOWN,
        AGREED,
        /** No majority agrees at present; the time runs on from when one did. */
        UNCONFIRMED,
        /** A majority has jumped; the time runs on from before that. */
        JUMPED,
        /**
         * As {@link #JUMPED}, but since the start, so an outage of unknown length may lie between.
         */
        RESUMED,
        /** The jump has lasted, so the time has followed it. It may yet be undone. */
        FOLLOWED
    }

    /** Whether things may be deleted for their age. */
    public boolean expires() {
        return state == State.AGREED;
    }

    /** What has surely passed: nothing, until clocks have agreed. */
    public long passedMs() {
        return state == State.UNKNOWN ? 0 : earliestMs;
    }

    /**
     * The time for a command that deletes or unlocks these snapshots. Fails with SNAPSHOT_PROTECTED
     * if it would end a lock that may not be over.
     */
    public long toUnlock(List<Snapshot> snapshots) {
        for (Snapshot snapshot : snapshots) {
            if (snapshot.visible()
                    && snapshot.protection().isLocked(passedMs())
                    && !snapshot.protection().isLocked(nowMs)) {
                throw new MirachException(
                                ErrorCode.SNAPSHOT_PROTECTED,
                                "snapshot "
                                        + snapshot.name()
                                        + " is locked until "
                                        + Instant.ofEpochMilli(
                                                snapshot.protection().lockedUntilMs())
                                        + ", and the nodes' clocks leave it open whether that has passed")
                        .withRemedy("mirach status");
            }
        }
        return nowMs;
    }

    /**
     * Fails with CONFLICT unless a lock can be counted from now: nobody could shorten one that came
     * out too long, and one that is counted from before an outage ends early.
     */
    public void requireFitToLock() {
        if (state == State.UNKNOWN || state == State.RESUMED || state == State.FOLLOWED) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "the nodes' clocks differ or have jumped, so a lock cannot be counted from now")
                    .withRemedy("name its end with --until; see 'mirach status'");
        }
    }

    /**
     * The time for schedules. Snapshots that were dated by a clock that is behind would push out
     * the older ones, and all expire once the clocks agree.
     */
    public long toSchedule() {
        return state == State.UNKNOWN ? latestMs : nowMs;
    }

    /** How long from {@link #nowMs} to keep something, so that it stays that long by any clock. */
    public long atLeast(long keepMs) {
        return keepMs == 0 ? 0 : keepMs + latestMs - nowMs;
    }
}
