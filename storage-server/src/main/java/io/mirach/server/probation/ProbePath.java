package io.mirach.server.probation;

import java.time.Duration;
import java.util.OptionalLong;

/** One network between a prober and a data dir. It carries one probe at a time. Not thread-safe. */
final class ProbePath {
    enum Network {
        CLIENT,
        REPLICATION
    }

    static final long SILENT_NANOS = Duration.ofSeconds(2).toNanos();

    private static final long GONE_NANOS = Duration.ofSeconds(5).toNanos();
    private static final int ENOUGH_SMALL = 8;
    static final int ENOUGH_LARGE = 4;

    final Network network;
    final String address;
    private final ProbeTimes small;
    private final ProbeTimes large;
    private boolean underWay;
    // When the first probe since the last answer was sent, and the last that got an answer.
    private OptionalLong unansweredNanos = OptionalLong.empty();
    private OptionalLong answeredNanos = OptionalLong.empty();
    // When the first answer after the last silence came.
    private long steadyNanos;

    ProbePath(Network network, String address, boolean distant) {
        this.network = network;
        this.address = address;
        this.small = new ProbeTimes(ENOUGH_SMALL, distant);
        this.large = new ProbeTimes(ENOUGH_LARGE, distant);
    }

    ProbeTimes times(boolean ofLarge) {
        return ofLarge ? large : small;
    }

    /** How much longer its last large probes took than a small one, each at best: its bandwidth. */
    OptionalLong transferNanos(int ofLast, long nowNanos) {
        long smallNanos = small.leastNanos(ENOUGH_LARGE, nowNanos).orElse(0);
        return large.leastNanos(ofLast, nowNanos).stream()
                .map(nanos -> Math.max(0, nanos - smallNanos))
                .findAny();
    }

    /** Returns whether a probe may be sent now. */
    boolean begin(long nowNanos) {
        if (underWay) {
            return false;
        }
        underWay = true;
        unansweredNanos = OptionalLong.of(unansweredNanos.orElse(nowNanos));
        return true;
    }

    void failed() {
        underWay = false;
    }

    void answered(long sentNanos, long nowNanos) {
        if (answeredNanos.isEmpty() || silentNanos(nowNanos) >= SILENT_NANOS) {
            steadyNanos = nowNanos;
        }
        underWay = false;
        unansweredNanos = OptionalLong.empty();
        answeredNanos = OptionalLong.of(sentNanos);
    }

    /** For how long it has been silent at a time; not positive if it was not. */
    long silentNanos(long atNanos) {
        return atNanos - unansweredNanos.orElse(atNanos);
    }

    /** For how long it has been silent while another path kept answering. */
    long silentNanosBeside(ProbePath other) {
        return other.answeredNanos.stream()
                .map(at -> Math.min(silentNanos(at), at - other.steadyNanos))
                .findAny()
                .orElse(0);
    }

    /** Whether it has just fallen silent for longer than a limit. */
    boolean isOverdue(long limitNanos, long nowNanos) {
        long nanos = silentNanos(nowNanos);
        return nanos > limitNanos && nanos < GONE_NANOS;
    }

    /** When the newest probe that got an answer was sent. */
    OptionalLong answeredNanos() {
        return answeredNanos;
    }

    void forgetTimes() {
        small.clear();
        large.clear();
    }
}
