package io.mirach.server.probation;

import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@link Probation} keeps of one opening of a data dir. Any thread may read; changes are
 * confined to its thread.
 */
final class ServingDir {
    private static final Logger LOG = LoggerFactory.getLogger(ServingDir.class);

    private static final long MEASURED_EVERY_NANOS = Duration.ofMillis(750).toNanos();
    // The weight of the newest measurement in the rate.
    private static final double NEWEST = 0.5;
    private static final long DOUBTED_NANOS = Duration.ofSeconds(3).toNanos();
    private static final long ATTEMPT_EVERY_NANOS = Duration.ofSeconds(1).toNanos();

    // Nodes that start together get their maps a moment apart, which should move no leader.
    private static final long FIRST_ATTEMPT_NANOS = Duration.ofSeconds(3).toNanos();

    private static final long SETTLES_NANOS = Duration.ofSeconds(30).toNanos();

    private static final Duration STALLED_READ = Duration.ofMillis(1_500);
    // A write may wait for two.
    private static final Duration STALLED_SYNC = Duration.ofSeconds(1);
    // Until the meta leader has judged the disk.
    private static final Duration STALLED_TERM = Duration.ofSeconds(15);
    private static final long STALLED_ACTIVE_MS = 2_000;

    final OwnDir dir;
    final RecentOffers offers = new RecentOffers();
    final long run = Scheduler.random().nextLong();
    private final long openedNanos = Scheduler.nanoTime();
    private volatile ProbationReport.Reads reads;
    private volatile long doubtedUntilNanos = openedNanos;
    private volatile long behindNanos = openedNanos;
    private volatile long stalledUntilNanos = openedNanos;
    private long measuredNanos = openedNanos;
    private long measuredBytes;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);
    private long nextAttemptNanos = openedNanos + FIRST_ATTEMPT_NANOS;
    private Optional<List<?>> ranked = Optional.empty();
    private boolean logged;

    ServingDir(OwnDir dir) {
        this.dir = dir;
        this.reads = new ProbationReport.Reads(dir.id(), 0, 0, 0, true);
        this.measuredBytes = dir.servedBytes();
    }

    long ageMs() {
        return Duration.ofNanos(Scheduler.nanoTime() - openedNanos).toMillis();
    }

    /** From its opening, until its node has served without a backfill for a while. */
    boolean isCatchingUp() {
        return Scheduler.nanoTime() - behindNanos < SETTLES_NANOS;
    }

    /**
     * @param isBehind whether its node serves nothing yet, or receives a backfill
     */
    void followStart(BooleanSupplier isBehind) {
        if (isCatchingUp() && isBehind.getAsBoolean()) {
            behindNanos = Scheduler.nanoTime();
        }
    }

    ProbationReport.Reads reads() {
        return reads;
    }

    void measure() {
        long now = Scheduler.nanoTime();
        if (now - measuredNanos >= MEASURED_EVERY_NANOS) {
            long bytes = dir.servedBytes();
            double rate = (bytes - measuredBytes) * 1e9 / (now - measuredNanos);
            measuredBytes = bytes;
            measuredNanos = now;
            long pendingMs = dir.pendingRead().toMillis();
            reads =
                    new ProbationReport.Reads(
                            dir.id(),
                            dir.probeReads().toMillis(),
                            pendingMs,
                            (long) (NEWEST * rate + (1 - NEWEST) * reads.bytesPerSecond()),
                            isCatchingUp());
        }
    }

    /** Returns whether its disk keeps guests waiting now. */
    boolean noteStall() {
        boolean stalls =
                dir.pendingRead().compareTo(STALLED_READ) >= 0
                        || dir.host().syncTime().compareTo(STALLED_SYNC) >= 0;
        if (stalls) {
            stalledUntilNanos = Scheduler.nanoTime() + STALLED_TERM.toNanos();
        }
        return stalls;
    }

    Optional<Finding> forStall() {
        return Optional.of(Duration.ofNanos(stalledUntilNanos - Scheduler.nanoTime()).toMillis())
                .filter(leftMs -> leftMs > 0)
                .map(
                        leftMs ->
                                Finding.of(dir.id(), Cause.STALLED, "has stalled", leftMs)
                                        .activeFor(
                                                STALLED_ACTIVE_MS
                                                        - (STALLED_TERM.toMillis() - leftMs)));
    }

    /** Any thread. Notes whether one prober doubts it, and returns whether any does. */
    boolean isDoubted(boolean byThisProber) {
        long now = Scheduler.nanoTime();
        if (byThisProber) {
            doubtedUntilNanos = now + DOUBTED_NANOS;
        }
        return now - doubtedUntilNanos < 0;
    }

    void rank(Ranks ranks) {
        List<Finding> findings = ranks.against(dir.id());
        Optional<List<?>> scopes =
                Optional.of(
                        findings.stream()
                                .map(each -> List.of(each.cause(), each.groups()))
                                .toList());
        if (!scopes.equals(ranked)) {
            ranked = scopes;
            dir.rank(ranks);
        }
        Optional<Finding> fault =
                findings.stream().filter(finding -> finding.cause().warns()).findFirst();
        if (fault.isPresent() && !logged) {
            LOG.warn("data dir {} is on probation: it {}", dir.id(), fault.get().evidence());
        } else if (fault.isEmpty() && logged) {
            LOG.info("the probation of data dir {} has ended", dir.id());
        }
        logged = fault.isPresent();
    }

    /** Begins an attempt, unless the last one is recent or under way. */
    void handOver(Supplier<CompletableFuture<?>> next) {
        long now = Scheduler.nanoTime();
        if (attempt.isDone() && now - nextAttemptNanos >= 0) {
            nextAttemptNanos = now + ATTEMPT_EVERY_NANOS;
            attempt = next.get();
        }
    }
}
