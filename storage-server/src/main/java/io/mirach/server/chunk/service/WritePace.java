package io.mirach.server.chunk.service;

import io.mirach.model.VolumeId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/**
 * Spaces writes to a rate, which the volumes that want more share equally. A write is paid for
 * afterwards, and waits only until its own volume has paid for the earlier ones. So a quiet volume
 * never waits behind a busy one. Thread-safe.
 */
@NullMarked
final class WritePace {
    /** A write that would wait longer waits in its client, where it holds no memory of a node. */
    static final long LONGEST_NANOS = Duration.ofSeconds(1).toNanos();

    // Both guarded by this. Debts are in bytes, since the rate may change at any moment.
    private final Map<VolumeId, Double> debts = new HashMap<>();
    private long paidNanos;

    /** Takes a write's turn, and returns the nanoseconds until then. Empty if it is too far off. */
    synchronized OptionalLong turn(VolumeId volume, int bytes, long bytesPerSecond, long nowNanos) {
        pay((double) (nowNanos - paidNanos) / 1e9 * (double) bytesPerSecond);
        paidNanos = nowNanos;
        double own = debts.getOrDefault(volume, 0.0);
        double ahead = debts.values().stream().mapToDouble(debt -> Math.min(debt, own)).sum();
        long waitNanos = (long) (ahead * 1e9 / (double) bytesPerSecond);
        if (waitNanos > LONGEST_NANOS) {
            return OptionalLong.empty();
        }
        debts.put(volume, own + bytes);
        return OptionalLong.of(waitNanos);
    }

    /** In equal parts; what a small debt leaves goes to the others. */
    private void pay(double bytes) {
        double left = bytes;
        double part = 0;
        int debtors = debts.size();
        for (double debt : debts.values().stream().sorted().toList()) {
            part = Math.min(debt, left / debtors--);
            left -= part;
        }
        double most = part;
        debts.replaceAll((volume, debt) -> debt - most);
        debts.values().removeIf(debt -> debt < 1);
    }
}
