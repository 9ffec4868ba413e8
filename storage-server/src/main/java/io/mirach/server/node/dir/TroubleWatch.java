package io.mirach.server.node.dir;

import io.mirach.protocol.cluster.WriteGate;
import io.mirach.server.cluster.observation.DirTrouble;
import io.mirach.server.store.failure.FailingJobs;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Decides what a data dir's heartbeat says of its write gate and its failing jobs. A gate opens and
 * closes with the cleaner's rounds, so its closed times add up until it has stayed open for a
 * while. Guarded by its owner.
 */
final class TroubleWatch {
    private static final long SLOWED_NANOS = TimeUnit.SECONDS.toNanos(5);
    // A second of waiting is as bad as five of slowness.
    private static final int WAIT_WEIGHT = 5;
    private static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(30);
    // Nothing is known of the gate during a longer pause between two looks.
    private static final long LONGEST_LOOK_NANOS = TimeUnit.SECONDS.toNanos(2);
    // These bound a heartbeat. The log has all errors in full.
    private static final int MAX_JOBS = 5;
    private static final int MAX_ERROR_CHARS = 300;

    private WriteGate last = WriteGate.OPEN;
    private long lastNanos;
    private WriteGate lastClosed = WriteGate.OPEN;
    private long lastClosedNanos;
    private long closedForNanos;

    /** To be called about once a second. Empty if all is well. */
    Optional<DirTrouble> look(WriteGate gate, List<FailingJobs.Failure> failing, long nowNanos) {
        OptionalLong throttledTo = throttledTo(gate, nowNanos);
        if (throttledTo.isEmpty() && failing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new DirTrouble(
                        throttledTo,
                        failing.stream().limit(MAX_JOBS).map(TroubleWatch::shortened).toList()));
    }

    private OptionalLong throttledTo(WriteGate gate, long nowNanos) {
        // A full disk has a health check of its own.
        if (gate.isFull() || nowNanos - lastClosedNanos >= CALM_NANOS) {
            closedForNanos = 0;
        }
        if (holdsBack(gate)) {
            if (holdsBack(last)) {
                boolean waited = gate == WriteGate.WAIT && last == WriteGate.WAIT;
                closedForNanos +=
                        Math.min(nowNanos - lastNanos, LONGEST_LOOK_NANOS)
                                * (waited ? WAIT_WEIGHT : 1);
            }
            lastClosed = gate;
            lastClosedNanos = nowNanos;
        }
        last = gate;
        lastNanos = nowNanos;
        return closedForNanos >= SLOWED_NANOS
                ? OptionalLong.of(lastClosed.bytesPerSecond())
                : OptionalLong.empty();
    }

    private static boolean holdsBack(WriteGate gate) {
        return gate.isSlowed() || gate == WriteGate.WAIT;
    }

    private static DirTrouble.FailingJob shortened(FailingJobs.Failure failure) {
        String error = failure.error();
        return new DirTrouble.FailingJob(
                failure.job(),
                error.substring(0, Math.min(error.length(), MAX_ERROR_CHARS)),
                failure.forMs());
    }
}
