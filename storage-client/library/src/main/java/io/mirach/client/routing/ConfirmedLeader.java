package io.mirach.client.routing;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a read may rely on a leader's lease. A leader whose machine was paused still
 * believes in its lease, so the client relies on it only shortly after that same member has
 * answered a strict read. Thread-safe; never blocks.
 */
@NullMarked
final class ConfirmedLeader {
    /**
     * A successor answers nothing for 500 ms after its election, and is elected after the strict
     * read was sent. This protects a holder that has yet to learn of a fence or a migration.
     */
    static final long TRUSTED_NANOS = Duration.ofMillis(400).toNanos();

    /** A time in which the client deals with one member only. */
    static final class Visit {
        private final UUID dataDir;
        private volatile OptionalLong confirmedNanos = OptionalLong.empty();

        private Visit(UUID dataDir) {
            this.dataDir = dataDir;
        }

        /** The member has answered a strict read that was sent then. */
        void confirm(long sentNanos) {
            confirmedNanos = OptionalLong.of(sentNanos);
        }

        /** Whether the member has all that others wrote before {@code aloneSinceNanos}. */
        boolean isTrusted(long aloneSinceNanos, long nowNanos) {
            OptionalLong confirmed = confirmedNanos;
            return confirmed.isPresent()
                    && confirmed.getAsLong() - aloneSinceNanos > 0
                    && nowNanos - confirmed.getAsLong() < TRUSTED_NANOS;
        }
    }

    // A race can only lose a confirmation.
    private volatile @Nullable Visit current;

    /**
     * A request goes to that member, or its answer comes. Any other member may lack what this one
     * acknowledges, so it loses its confirmation.
     */
    Visit visit(UUID dataDir) {
        Visit visit = current;
        if (visit == null || !visit.dataDir.equals(dataDir)) {
            visit = new Visit(dataDir);
            current = visit;
        }
        return visit;
    }
}
