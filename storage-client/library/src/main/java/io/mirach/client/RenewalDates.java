package io.mirach.client;

import java.time.Duration;
import java.time.Instant;

/**
 * When a certificate is renewed for its dates. To a wrong clock each new one is due, and each is an
 * entry of the log: so renewals that do not help come ever more seldom. Confined to one thread.
 */
final class RenewalDates {
    private static final Duration RENEW_AFTER = Duration.ofDays(30);
    private static final long FIRST_REST_NANOS = Duration.ofSeconds(5).toNanos();
    private static final long LAST_REST_NANOS = Duration.ofHours(1).toNanos();

    private long renewedAtNanos;
    private long restNanos;

    /**
     * @param begin from when on the certificate is valid
     */
    boolean isDue(Instant begin, Instant now, long nowNanos) {
        if (!now.isBefore(begin) && !now.isAfter(begin.plus(RENEW_AFTER))) {
            restNanos = 0;
            return false;
        }
        return restNanos == 0 || nowNanos - renewedAtNanos >= restNanos;
    }

    void renewed(long nowNanos) {
        renewedAtNanos = nowNanos;
        restNanos = Math.min(LAST_REST_NANOS, Math.max(FIRST_REST_NANOS, 2 * restNanos));
    }
}
