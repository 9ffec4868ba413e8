package io.mirach.client.transport;

import io.mirach.protocol.cluster.Complaint;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;

/** Looks for life in a connection that has requests in flight. Confined to its event loop. */
@NullMarked
final class Silence {
    // Polls for the map are silent by design, and a member of the meta group has hundreds.
    private static final int POLL_PATIENCE = 3;

    /** What the connection has to do. */
    enum Verdict {
        WAIT,
        PING,
        CLOSE
    }

    private final long pingAfterNanos;
    private final long deadAfterNanos;
    private final Runnable overdue;

    private long receivedNanos;
    private long pingedNanos;
    private boolean pingOut;
    private boolean told;

    /**
     * @param overdue runs once for each ping that is late
     */
    Silence(TransportConfig config, Runnable overdue) {
        this.pingAfterNanos = config.pingAfter().toNanos();
        this.deadAfterNanos = config.deadAfter().toNanos();
        this.overdue = overdue;
    }

    /** Bytes have come, or none are expected so far. */
    void ended(long nowNanos) {
        receivedNanos = nowNanos;
        pingOut = false;
    }

    Verdict judge(long nowNanos, BooleanSupplier onlyPolls) {
        if (!pingOut) {
            long nanos = nowNanos - receivedNanos;
            pingOut =
                    nanos > pingAfterNanos
                            && (nanos > POLL_PATIENCE * pingAfterNanos
                                    || !onlyPolls.getAsBoolean());
            pingedNanos = nowNanos;
            told = false;
            return pingOut ? Verdict.PING : Verdict.WAIT;
        }
        // From the ping, since this process may have stood still before it.
        long nanos = nowNanos - pingedNanos;
        if (!told && pingAfterNanos + nanos > TimeUnit.MILLISECONDS.toNanos(Complaint.AFTER_MS)) {
            told = true;
            overdue.run();
        }
        return nanos > deadAfterNanos ? Verdict.CLOSE : Verdict.WAIT;
    }
}
