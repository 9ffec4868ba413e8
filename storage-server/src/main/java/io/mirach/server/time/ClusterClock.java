package io.mirach.server.time;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.time.AgreedTime.State;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The cluster's time on one node. It runs by the monotonic clock, and only a majority of the
 * voters' wall clocks can set it. So a single wall clock moves nothing, not even this node's.
 *
 * <p>All times are kept as offsets from the monotonic clock, so that readings stay comparable as
 * they age. Nodes that all start together go on from the newest time that one of them has stored.
 * Thread-safe; never blocks.
 */
public final class ClusterClock extends Clock {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);

    /** Clocks that are closer than this agree. */
    static final long TOLERANCE_MS = 5_000;

    /** The error of a reading, which is half of its round trip at most. */
    static final long PRECISION_MS = 1_000;

    static final long FOLLOW_AFTER_MS = Duration.ofMinutes(10).toMillis();
    static final long LONGEST_PAUSE_MS = Duration.ofDays(1).toMillis();

    /** How often a node stores its {@link #keptMs}. */
    public static final long STORE_EVERY_MS = Duration.ofMinutes(1).toMillis();

    // After a shorter outage the clocks are believed. A wrong time zone is off by more.
    static final long BELIEVED_OUTAGE_MS = Duration.ofMinutes(10).toMillis();
    private static final long READING_LIFE_MS = 15_000;
    private static final long SKEW_LIFE_MS = 45_000;
    private static final long ROUNDING_MS = 20;

    /**
     * What a node says of the time.
     *
     * @param keptMs its time without a jump that is not accepted yet; empty until it has one
     * @param jumpAgeMs for how long that jump has lasted; 0 without one
     * @param recalledMs the time that it had stored before its start, as if no outage lay between
     */
    record Reading(
            long wallMs,
            Optional<Long> keptMs,
            long jumpAgeMs,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Long> recalledMs) {}

    private record Heard(
            long wall, Optional<Long> kept, long jumpAgeMs, Optional<Long> recalled, long atMs) {}

    private record Skew(long aheadMs, long atMs) {}

    /**
     * @param atStart whether it was there when this node started, and so may be an outage
     */
    private record Jump(long to, long sinceMs, boolean atStart) {}

    /** A majority is at or past {@code low}, and a majority at or before {@code high}. */
    private record Span(long low, long high) {
        static Optional<Span> of(Stream<Long> votes, int majority) {
            List<Long> sorted = votes.sorted().toList();
            return sorted.size() < majority
                    ? Optional.empty()
                    : Optional.of(
                            new Span(
                                    sorted.get(sorted.size() - majority),
                                    sorted.get(majority - 1)));
        }

        long nearest(long offset) {
            return Math.max(low, Math.min(high, offset));
        }
    }

    private final LongSupplier wallMs;
    private final LongSupplier nanoTime;
    private final CompletableFuture<@Nullable Void> firstVote = new CompletableFuture<>();
    // Guarded by this.
    private final Map<String, Heard> readings = new HashMap<>();
    private final Map<String, Skew> skews = new TreeMap<>();
    private Optional<Span> walls = Optional.empty();
    private Optional<Long> kept = Optional.empty();
    private Optional<Long> recalled = Optional.empty();
    private Optional<Jump> jump = Optional.empty();

    public ClusterClock(LongSupplier wallMs, LongSupplier nanoTime) {
        this.wallMs = wallMs;
        this.nanoTime = nanoTime;
    }

    long steadyMs() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }

    /** Takes a {@link #keptMs} from before the start. Of several, the newest counts. */
    public synchronized void recall(long storedMs) {
        long offset = storedMs - steadyMs();
        recalled = Optional.of(Math.max(offset, recalled.orElse(offset)));
    }

    /** The time without a jump that is not accepted yet; empty until this node has one. */
    public synchronized Optional<Long> keptMs() {
        return kept.map(offset -> steadyMs() + offset);
    }

    public synchronized AgreedTime time() {
        long steady = steadyMs();
        if (kept.isEmpty()) {
            long own = wallMs.getAsLong() - steady;
            Span span = walls.orElse(new Span(own, own));
            // Clocks that are behind must not revive a token.
            long now = steady + Math.max(span.low(), recalled.orElse(span.low()));
            return new AgreedTime(
                    State.UNKNOWN,
                    now,
                    steady + span.low(),
                    Math.max(now, steady + span.high()),
                    0);
        }
        long now = steady + kept.get();
        if (jump.isPresent()) {
            long jumped = steady + jump.get().to();
            long ageMs = steady - jump.get().sinceMs();
            boolean follows = ageMs >= FOLLOW_AFTER_MS;
            return new AgreedTime(
                    follows ? State.FOLLOWED : jump.get().atStart() ? State.RESUMED : State.JUMPED,
                    follows ? jumped : now,
                    Math.min(now, jumped),
                    Math.max(now, jumped),
                    Math.max(0, pauseMs(jumped - now) - ageMs));
        }
        return walls.filter(span -> agree(span.low(), span.high())).isPresent()
                ? new AgreedTime(State.AGREED, now, now, now, 0)
                : new AgreedTime(
                        State.UNCONFIRMED,
                        now,
                        Math.min(now, walls.map(span -> steady + span.low()).orElse(now)),
                        now,
                        0);
    }

    /**
     * Completes when a majority has been heard since the start, or has had time enough. Until then
     * the time is this node's alone.
     */
    public CompletableFuture<@Nullable Void> started() {
        return Scheduler.completeOnTimeout(
                firstVote, null, 2 * PRECISION_MS, TimeUnit.MILLISECONDS);
    }

    /** By node: how far its wall clock is ahead, negative if behind. Without those that agree. */
    public synchronized Map<String, Long> differing() {
        skews.values().removeIf(skew -> steadyMs() - skew.atMs() > SKEW_LIFE_MS);
        Map<String, Long> found = new TreeMap<>();
        skews.forEach((node, skew) -> found.put(node, skew.aheadMs()));
        return found;
    }

    /** How far this node's wall clock is ahead. */
    long aheadMs() {
        return wallMs.getAsLong() - millis();
    }

    /** A node has told its {@link #aheadMs}. */
    synchronized void told(String node, long aheadMs) {
        if (agree(aheadMs, 0)) {
            skews.remove(node);
        } else {
            skews.put(node, new Skew(aheadMs, steadyMs()));
        }
    }

    synchronized Reading reading() {
        long steady = steadyMs();
        return new Reading(
                wallMs.getAsLong(),
                kept.map(offset -> steady + offset),
                jump.map(known -> steady - known.sinceMs()).orElse(0L),
                recalled.map(offset -> steady + offset));
    }

    /**
     * A voter has answered. A late answer says too little, and is dropped.
     *
     * @param askedAtMs by {@link #steadyMs}
     */
    synchronized void heard(String voter, Reading reading, long askedAtMs) {
        long errorMs = (steadyMs() - askedAtMs) / 2;
        long atMs = askedAtMs + errorMs;
        if (errorMs <= PRECISION_MS) {
            readings.put(
                    voter,
                    new Heard(
                            reading.wallMs() - atMs,
                            reading.keptMs().map(ms -> ms - atMs),
                            reading.jumpAgeMs(),
                            reading.recalledMs().map(ms -> ms - atMs),
                            atMs));
        }
    }

    /** Sets the time by what was {@link #heard} of these voters lately. */
    synchronized void vote(Set<String> voters) {
        long steady = steadyMs();
        readings.keySet().retainAll(voters);
        readings.values().removeIf(heard -> steady - heard.atMs() > READING_LIFE_MS);
        int majority = voters.size() / 2 + 1;
        walls = Span.of(readings.values().stream().map(Heard::wall), majority);
        if (walls.isEmpty()) {
            return;
        }
        Span span = walls.get();
        boolean first = kept.isEmpty();
        if (kept.filter(own -> agree(own, span.nearest(own))).isEmpty()) {
            // A node that has started, or whose machine stood still, cannot tell a jump. The others
            // can.
            List<Long> theirs =
                    readings.values().stream().flatMap(heard -> heard.kept().stream()).toList();
            kept =
                    kept.or(() -> theirs.stream().findFirst())
                            .or(
                                    () ->
                                            Optional.of(span.low())
                                                    .filter(low -> agree(low, span.high()))
                                                    .map(this::afterOutage))
                            .map(
                                    own ->
                                            Span.of(theirs.stream(), majority)
                                                    .map(most -> most.nearest(own))
                                                    .filter(most -> !agree(own, most))
                                                    .orElse(own));
        }
        kept.ifPresent(own -> follow(own, span.nearest(own), steady, first));
        firstVote.complete(null);
    }

    /** The time to go on from, if no voter has one and their wall clocks agree. */
    private long afterOutage(long wall) {
        return readings.values().stream()
                .flatMap(heard -> heard.recalled().stream())
                .max(Long::compare)
                .filter(last -> wall - last < -TOLERANCE_MS || wall - last > BELIEVED_OUTAGE_MS)
                // Nothing new may be dated before what happened since that time was stored.
                .map(last -> last + STORE_EVERY_MS)
                .orElse(wall);
    }

    /**
     * @param first whether this node had no time until now
     */
    private void follow(long own, long to, long steady, boolean first) {
        if (!agree(own, to)) {
            jump =
                    jump.filter(known -> agree(known.to(), to))
                            .map(known -> new Jump(to, known.sinceMs(), known.atStart()))
                            .or(
                                    () ->
                                            Optional.of(
                                                    new Jump(
                                                            to,
                                                            steady - noticed(to - own, first),
                                                            first)));
            if (steady - jump.get().sinceMs() < pauseMs(to - own)) {
                return;
            }
        }
        if (jump.isPresent()) {
            LOG.info("the clocks count again; it is {}", Instant.ofEpochMilli(steady + to));
        }
        jump = Optional.empty();
        // Readings jitter, and the time should not. The wall clock here is exact if it is as good.
        long wall = wallMs.getAsLong() - steady;
        if (Math.abs(wall - to) <= PRECISION_MS) {
            kept = Optional.of(Math.abs(wall - own) > ROUNDING_MS || first ? wall : own);
        } else if (Math.abs(own - to) > PRECISION_MS) {
            kept = Optional.of(to);
        }
    }

    /**
     * Returns the age of a jump that is news here. A node that has just started takes the others'
     * word. If all have just started, a gap is most likely an outage, so dates and tokens follow
     * the clocks at once.
     */
    private long noticed(long jumpMs, boolean first) {
        LOG.warn("most clocks have jumped by {} s; nothing expires for now", jumpMs / 1000);
        if (first
                && jumpMs > 0
                && readings.values().stream().allMatch(heard -> heard.kept().isEmpty())) {
            return FOLLOW_AFTER_MS;
        }
        return first ? readings.values().stream().mapToLong(Heard::jumpAgeMs).max().orElse(0) : 0;
    }

    /** A small jump can take little from anybody, and is soon accepted. */
    private static long pauseMs(long jumpMs) {
        return Math.min(Math.abs(jumpMs), LONGEST_PAUSE_MS);
    }

    static boolean agree(long oneMs, long otherMs) {
        return Math.abs(oneMs - otherMs) <= TOLERANCE_MS;
    }

    @Override
    public long millis() {
        return time().nowMs();
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }

    @Override
    public ZoneId getZone() {
        return ZoneOffset.UTC;
    }

    @Override
    public Clock withZone(ZoneId zone) {
        InstantSource source = this::instant;
        return source.withZone(zone);
    }
}
