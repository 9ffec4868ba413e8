package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.ratis.peer.Standing;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Whether one replica can rely on its log when it votes. One that was found on disk may come from a
 * snapshot of its machine, and lack what it has acknowledged. So it first learns from the others
 * how far a leader's log must reach. Thread-safe.
 */
@NullMarked
final class Recollection {
    /** How long a replica waits for a voter that is away, and how long one stays a witness. */
    static final long PATIENCE_NANOS = Duration.ofMinutes(1).toNanos();

    /** A process that stood still this long still believes in its leader, for less than this. */
    static final long STALL_NANOS = Duration.ofSeconds(5).toNanos();

    private static final Comparator<LogPosition> NEWER =
            Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

    // Guarded by this.
    private boolean sure;
    // Unlike sure, this can end: it may have waited alone, and the first peer may know better.
    private boolean waited;
    private Optional<LogPosition> floor = Optional.empty();
    private long waitingSinceNanos;
    private long seenNanos;
    private long awakeFromNanos;
    private OptionalLong keptUpNanos = OptionalLong.empty();

    Recollection(boolean sure, long nowNanos) {
        this.sure = sure;
        this.waitingSinceNanos = nowNanos;
        this.seenNanos = nowNanos;
        this.awakeFromNanos = nowNanos;
    }

    /** How a replica stands to its group's leader. */
    enum Contact {
        NONE,
        LAGS,
        KEEPS_UP,
        LEADS
    }

    /**
     * To be called several times a second, and before {@link #isWitness}.
     *
     * @param wentBack whether its disk is known to have; then it waits without a limit
     */
    synchronized void observe(Contact contact, LogPosition last, boolean wentBack, long nowNanos) {
        if (nowNanos - seenNanos >= STALL_NANOS) {
            keptUpNanos = OptionalLong.empty();
            awakeFromNanos = nowNanos + STALL_NANOS;
        }
        seenNanos = Math.max(seenNanos, nowNanos);
        sure |=
                contact == Contact.LEADS
                        || reachesFloor(last)
                        || (contact != Contact.NONE && waited && !wentBack);
        if (contact != Contact.NONE || wentBack) {
            waitingSinceNanos = nowNanos;
        }
        waited = nowNanos - waitingSinceNanos >= PATIENCE_NANOS;
        if (contact == Contact.LAGS) {
            keptUpNanos = OptionalLong.empty();
        } else if (contact != Contact.NONE && sure && nowNanos - awakeFromNanos >= 0) {
            keptUpNanos = OptionalLong.of(nowNanos);
        }
    }

    /**
     * The other voters were asked. Every commit is in one of their logs if all have answered, or if
     * a witness has.
     */
    synchronized void heard(List<Standing> answers, int asked) {
        if (answers.size() == asked || answers.stream().anyMatch(Standing::witness)) {
            floor =
                    answers.stream()
                            .map(Standing::last)
                            .max(NEWER)
                            .or(() -> Optional.of(LogPosition.NONE));
        }
    }

    /** Whether it may vote for a candidate whose log ends there, itself included. */
    synchronized boolean admits(LogPosition last) {
        return sure || waited || reachesFloor(last);
    }

    private boolean reachesFloor(LogPosition last) {
        return floor.filter(needed -> NEWER.compare(last, needed) >= 0).isPresent();
    }

    synchronized boolean isSure() {
        return sure;
    }

    synchronized boolean isWitness(long nowNanos) {
        return keptUpNanos.stream().anyMatch(at -> nowNanos - at < PATIENCE_NANOS);
    }
}
