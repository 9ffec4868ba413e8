package io.mirach.server.probation;

import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbePath.Network;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * What one prober has seen of one data dir, and its verdict. A verdict affects the dir's rank only
 * once a second prober agrees. Not thread-safe.
 *
 * <p>The first row that applies is the dir's state:
 *
 * <pre>
 * state      begins when                        ends                     verdict
 * ---------  ---------------------------------  -----------------------  -----------------
 * silent     it does not answer on a network    when it answers on both  ABSENT or CUT_OFF
 *            on which a peer does               networks, or restarts
 * suspected  it has been slow for 3 s           5 s after the evidence   SLOW_ANSWERS or
 *                                                                        CATCHING_UP
 *            a silence ends without a restart                            WAS_SILENT
 * on a term  a silence has ended so, or it is   with its ProbationTerm   the last one, at
 *            slow and reports that two probers                           rank RETURNING
 *            suspect it
 * restarted  it restarts twice in an hour,      with its ProbationTerm   RESTARTED
 *            outside of maintenance
 * doubted    a probe is overdue or slow, here   5 s after the doubt      none; it is probed
 *            or by the dir's own report                                  more often
 * sound      otherwise                                                   none
 * </pre>
 */
final class ProbedDir {
    private static final long SLOW_NANOS = Duration.ofMillis(10).toNanos();
    // Few samples of a busy machine differ fivefold by chance, but not for long.
    private static final long SLOW_FOR_NANOS = Duration.ofSeconds(3).toNanos();
    private static final long SILENT_NANOS = ProbePath.SILENT_NANOS;
    private static final long OVERDUE_NANOS = Duration.ofMillis(200).toNanos();
    // Once the peers' probes take this long, the limit for a silence grows in proportion.
    private static final long SILENCE_GROWS_NANOS = Duration.ofMillis(80).toNanos();
    // A process is slow while it loads and compiles its code; see isCold.
    private static final long YOUNG_MS = 30_000;
    private static final long NEWBORN_MS = 10_000;
    // How long a suspicion lasts, so that a second prober can agree with it.
    private static final long SUSPECTED_MS = 5_000;
    private static final long DOUBTED_NANOS = Duration.ofSeconds(5).toNanos();

    private interface Measure extends Function<ProbeTimes, OptionalLong> {}

    private record Evidence(Cause cause, String text, long atNanos) {}

    private record LoadFactor(double value, long atNanos) {}

    private record Delay(ProbePath path, boolean large, long nanos, long usualNanos) {
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "answered probes of %s in %.0f ms on %s, and others in %.1f ms",
                    large ? "128 KiB" : "10 KB",
                    nanos / 1e6,
                    path.address,
                    usualNanos / 1e6);
        }
    }

    final Probers.Target target;
    private final List<ProbePath> paths;
    private final ProbationTerm faults = new ProbationTerm();
    private final ProbationTerm restarts = new ProbationTerm();
    // The highest of the window first, then the highest since that one, and so on.
    private final Deque<LoadFactor> loads = new ArrayDeque<>();
    private Optional<Answer> last = Optional.empty();
    private Optional<Evidence> evidence = Optional.empty();
    private Optional<Evidence> silence = Optional.empty();
    private OptionalLong restartedNanos = OptionalLong.empty();
    private OptionalLong slowSinceNanos = OptionalLong.empty();
    private OptionalLong doubtedNanos = OptionalLong.empty();

    ProbedDir(Probers.Target target) {
        this.target = target;
        this.paths =
                List.of(
                        new ProbePath(Network.CLIENT, target.nativeAddress(), target.distant()),
                        new ProbePath(Network.REPLICATION, target.raftAddress(), target.distant()));
    }

    ProbePath path(Network network) {
        return paths.get(network == Network.CLIENT ? 0 : 1);
    }

    /**
     * @param maintained whether its node is in maintenance, so that it may restart or be away
     */
    void answered(Answer answer, boolean maintained, long nowNanos) {
        if (last.filter(before -> before.run() != answer.run()).isPresent()) {
            restarted(maintained, nowNanos);
        }
        last = Optional.of(answer);
    }

    /** A refusal says nothing of the dir, so it counts as catching up until it answers again. */
    void refused() {
        last = Optional.empty();
    }

    /** One restart in an hour is ordinary, as in an upgrade. A restart explains a silence. */
    private void restarted(boolean maintained, long nowNanos) {
        silence = Optional.empty();
        paths.forEach(ProbePath::forgetTimes);
        if (!maintained) {
            if (isWithin(restartedNanos, ProbationTerm.FORGOTTEN_AFTER.toNanos(), nowNanos)) {
                restarts.extend(nowNanos);
            }
            restartedNanos = OptionalLong.of(nowNanos);
        }
    }

    private boolean isCatchingUp() {
        return last.map(Answer::catchingUp).orElse(true);
    }

    /**
     * Whether the dir's start may explain its delays. A prober that started with it is as slow, and
     * judges it sooner.
     */
    boolean isCold(long probersAgeMs) {
        long ageMs = last.map(Answer::ageMs).orElse(0L);
        return ageMs < (probersAgeMs - ageMs < NEWBORN_MS ? NEWBORN_MS : YOUNG_MS);
    }

    long bytesPerSecond() {
        return last.map(Answer::bytesPerSecond).orElse(0L);
    }

    /** See {@link Peers#loadFactor}. A factor holds as long as the samples that it explains. */
    void loaded(double factor, long nowNanos) {
        loads.removeIf(
                load ->
                        load.value() <= factor
                                || nowNanos - load.atNanos() > ProbeTimes.WINDOW_NANOS);
        loads.add(new LoadFactor(factor, nowNanos));
    }

    private double loadFactor() {
        return loads.isEmpty() ? 1 : loads.element().value();
    }

    boolean isDoubtedHere(long nowNanos) {
        return isWithin(doubtedNanos, DOUBTED_NANOS, nowNanos);
    }

    boolean isDoubted(long nowNanos) {
        return isDoubtedHere(nowNanos)
                || (last.filter(Answer::doubted).isPresent() && silence.isEmpty());
    }

    /**
     * Whether other dirs may be compared with this one. A dir that only serves out a term
     * qualifies, since a cluster of three nodes has no other.
     */
    boolean canWitness(long nowNanos) {
        return verdict(nowNanos).stream().allMatch(held -> held.rank().isBetterThan(Rank.SLOW));
    }

    private static boolean isWithin(OptionalLong atNanos, long spanNanos, long nowNanos) {
        return atNanos.isPresent() && nowNanos - atNanos.getAsLong() < spanNanos;
    }

    /**
     * @param peers the dirs of other nodes that this prober probes
     */
    void judge(List<ProbedDir> peers, long nowNanos) {
        long overdueNanos = stretched(OVERDUE_NANOS, overloadNanos(peers, nowNanos), SLOW_NANOS);
        boolean overdue =
                silence.isEmpty()
                        && paths.stream().anyMatch(path -> path.isOverdue(overdueNanos, nowNanos));
        Measure latest = times -> times.leastNanos(2, nowNanos);
        Measure rough = times -> times.roughNanos(nowNanos);
        Measure mean = times -> times.meanNanos(nowNanos);
        if (overdue
                || !narrowLinks(peers, 1, nowNanos).isEmpty()
                || !delays(peers, latest, latest, nowNanos).isEmpty()
                || !delays(peers, rough, rough, nowNanos).isEmpty()) {
            doubtedNanos = OptionalLong.of(nowNanos);
        }
        long limitNanos = silenceLimitNanos(peers, nowNanos);
        List<ProbePath> silent =
                paths.stream().filter(path -> silentNanos(path, peers) >= limitNanos).toList();
        if (!silent.isEmpty()) {
            silence = Optional.of(silence(silent.get(0), peers, nowNanos));
            return;
        }
        // A silence ends with an answer, not when the peers fall silent too.
        if (silence.isPresent()
                && paths.stream().anyMatch(p -> p.silentNanos(nowNanos) >= SILENT_NANOS)) {
            return;
        }
        if (silence.isPresent() && !isCatchingUp()) {
            evidence = Optional.of(new Evidence(Cause.WAS_SILENT, silence.get().text(), nowNanos));
            // The term begins unconfirmed, since a silent dir cannot report that probers agree. It
            // still takes a second prober to lower the rank.
            faults.extend(nowNanos);
        }
        silence = Optional.empty();
        // This dir's mean leaves out its worst sample. The peers' means keep theirs, so pauses that
        // hit all nodes convict none.
        List<Delay> delays = delays(peers, mean, rough, nowNanos);
        delays.addAll(narrowLinks(peers, ProbePath.ENOUGH_LARGE, nowNanos));
        slowSinceNanos =
                delays.isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(slowSinceNanos.orElse(nowNanos));
        if (slowSinceNanos.isPresent() && !isWithin(slowSinceNanos, SLOW_FOR_NANOS, nowNanos)) {
            suspect(delays.get(0).toString(), nowNanos);
        }
    }

    /** How long the small probes of some dirs take, on the worse network. */
    private static long overloadNanos(List<ProbedDir> dirs, long nowNanos) {
        return Arrays.stream(Network.values())
                .map(network -> dirs.stream().map(dir -> dir.path(network).times(false)))
                .map(all -> all.flatMapToLong(times -> times.roughNanos(nowNanos).stream()))
                .mapToLong(Peers::upperMedian)
                .max()
                .orElse(0);
    }

    private static long silenceLimitNanos(List<ProbedDir> peers, long nowNanos) {
        return stretched(SILENT_NANOS, overloadNanos(peers, nowNanos), SILENCE_GROWS_NANOS);
    }

    /**
     * How long all dirs must be silent before the prober takes itself for cut off. That is longer
     * than for one dir, since no second prober has to agree.
     */
    static long ownCutNanos(List<ProbedDir> all, long nowNanos) {
        return silenceLimitNanos(all, nowNanos) * 3 / 2;
    }

    /**
     * Raises a limit under overload. Overloaded nodes differ much by chance, and none could take
     * over more groups.
     */
    private static long stretched(long nanos, long overloadNanos, long fromNanos) {
        return (long) (nanos * Math.max(1, (double) overloadNanos / fromNanos));
    }

    /**
     * A silence counts only while a peer answers on that network. Otherwise the fault may be the
     * prober's.
     */
    private static long silentNanos(ProbePath path, List<ProbedDir> peers) {
        return peers.stream()
                .mapToLong(peer -> path.silentNanosBeside(peer.path(path.network)))
                .max()
                .orElse(0);
    }

    private Evidence silence(ProbePath path, List<ProbedDir> peers, long nowNanos) {
        ProbePath other = paths.get(1 - paths.indexOf(path));
        long seconds = TimeUnit.NANOSECONDS.toSeconds(silentNanos(path, peers));
        boolean otherAnswers =
                other.answeredNanos().stream()
                                .anyMatch(at -> path.silentNanos(at) >= SILENT_NANOS / 2)
                        && other.silentNanos(nowNanos) < SILENT_NANOS;
        return otherAnswers && !isCatchingUp()
                ? new Evidence(
                        Cause.CUT_OFF,
                        "gave no answer on %s for %d s, though it answered on %s"
                                .formatted(path.address, seconds, other.address),
                        nowNanos)
                : new Evidence(Cause.ABSENT, "gave no answer for " + seconds + " s", nowNanos);
    }

    /** Whether the dir has kept answering on the other network while it was silent on this one. */
    boolean answersOnlyBeside(Network network, long forNanos, long nowNanos) {
        ProbePath path = path(network);
        ProbePath other = paths.get(1 - paths.indexOf(path));
        return !isCatchingUp()
                && other.silentNanos(nowNanos) < SILENT_NANOS
                && path.silentNanosBeside(other) >= forNanos;
    }

    /** The paths and probe sizes at which the dir's round trips are much longer than its peers'. */
    private List<Delay> delays(
            List<ProbedDir> peers, Measure measure, Measure ofPeers, long nowNanos) {
        List<Delay> delays = new ArrayList<>();
        for (ProbePath path : paths) {
            for (boolean large : List.of(false, true)) {
                long own = measure.apply(path.times(large)).orElse(0);
                if (own < SLOW_NANOS) {
                    continue;
                }
                long[] others =
                        peers.stream()
                                .map(peer -> peer.path(path.network).times(large))
                                .filter(times -> measure.apply(times).isPresent())
                                .flatMapToLong(times -> ofPeers.apply(times).stream())
                                .toArray();
                long usual = Peers.upperMedian(Arrays.stream(others));
                long excused = stretched(usual, overloadNanos(peers, nowNanos), SLOW_NANOS);
                if (others.length > 0
                        && Peers.isSlow((long) (own / loadFactor()), excused, SLOW_NANOS)) {
                    delays.add(new Delay(path, large, own, usual));
                }
            }
        }
        return delays;
    }

    /** On busy cores, a slow link vanishes in the peers' mean delays, but not in their shortest. */
    private List<Delay> narrowLinks(List<ProbedDir> peers, int samples, long nowNanos) {
        long leastNanos = Math.max(SLOW_NANOS, overloadNanos(peers, nowNanos) * 3 / 2);
        List<Delay> delays = new ArrayList<>();
        for (ProbePath path : paths) {
            long own =
                    path.times(true).count(nowNanos) < samples
                            ? 0
                            : path.transferNanos(samples, nowNanos).orElse(0);
            long[] others =
                    peers.stream()
                            .flatMapToLong(
                                    peer ->
                                            peer
                                                    .path(path.network)
                                                    .transferNanos(ProbePath.ENOUGH_LARGE, nowNanos)
                                                    .stream())
                            .toArray();
            long usual = Peers.upperMedian(Arrays.stream(others));
            if (others.length > 0 && Peers.isSlow((long) (own / loadFactor()), usual, leastNanos)) {
                delays.add(new Delay(path, true, own, usual));
            }
        }
        return delays;
    }

    /**
     * Records a delay. It extends the term only if the dir reports that probers agree. Otherwise
     * chance delays would lengthen each prober's term, until two overlap and convict a sound dir.
     */
    private void suspect(String text, long nowNanos) {
        Cause cause = isCatchingUp() ? Cause.CATCHING_UP : Cause.SLOW_ANSWERS;
        evidence = Optional.of(new Evidence(cause, text, nowNanos));
        if (last.stream()
                .flatMap(answer -> answer.findings().stream())
                .anyMatch(finding -> finding.cause().isSuspicion())) {
            faults.extend(nowNanos);
        }
    }

    Optional<Finding> verdict(long nowNanos) {
        if (silence.isPresent()) {
            return silence.map(seen -> finding(seen.cause(), seen.text(), SUSPECTED_MS));
        }
        if (evidence.isPresent()) {
            long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - evidence.get().atNanos());
            long leftMs = Math.max(faults.leftMs(nowNanos), SUSPECTED_MS - ageMs);
            if (leftMs > 0) {
                return evidence.map(seen -> finding(seen.cause(), seen.text(), leftMs))
                        .map(finding -> finding.activeFor(SUSPECTED_MS - ageMs));
            }
        }
        return Optional.of(restarts.leftMs(nowNanos))
                .filter(leftMs -> leftMs > 0)
                .map(leftMs -> finding(Cause.RESTARTED, "has restarted repeatedly", leftMs));
    }

    private Finding finding(Cause cause, String text, long leftMs) {
        return Finding.of(target.dataDir(), cause, text, leftMs);
    }
}
