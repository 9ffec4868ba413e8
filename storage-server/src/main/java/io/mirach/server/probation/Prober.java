package io.mirach.server.probation;

import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbeMessages.Probe;
import io.mirach.server.probation.ProbePath.Network;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Probes the data dirs of other nodes in rounds, and judges them. All probes of a round leave
 * together, so a pause of this process delays all alike. Thread-safe; never blocks.
 */
final class Prober {
    private static final long ROUND_MS = 1_000;
    private static final long QUICK_ROUND_MS = 250;
    // Odd, so that large probes alternate between the networks too.
    private static final int LARGE_EVERY = 15;
    private static final int BUSY_LARGE_EVERY = 3;
    private static final long BUSY_BYTES_PER_SECOND = 256 << 10;
    private static final int QUICK_LARGE_EVERY = 4;
    // With which a doubted dir is compared.
    private static final int WITNESSES = 2;

    private final String self;
    private final ProbeChannel channel;
    private final LongSupplier nanoTime;
    private final LongSupplier ownBytesPerSecond;
    private final Predicate<String> isMaintained;
    private final long begunNanos;

    // Guarded by this.
    private final RandomGenerator random;
    private Map<Probers.Target, ProbedDir> dirs = Map.of();
    private long rounds;
    private long quickRounds;
    private long roundNanos;

    /**
     * @param isMaintained whether a node is in maintenance
     */
    Prober(
            String self,
            ProbeChannel channel,
            LongSupplier nanoTime,
            RandomGenerator random,
            LongSupplier ownBytesPerSecond,
            Predicate<String> isMaintained) {
        this.self = self;
        this.channel = channel;
        this.nanoTime = nanoTime;
        this.random = random;
        this.rounds = random.nextInt(2 * LARGE_EVERY);
        this.ownBytesPerSecond = ownBytesPerSecond;
        this.isMaintained = isMaintained;
        this.begunNanos = nanoTime.getAsLong();
        this.roundNanos = begunNanos;
    }

    synchronized void aimAt(List<Probers.Target> targets) {
        Map<Probers.Target, ProbedDir> next = new LinkedHashMap<>();
        for (Probers.Target target : targets) {
            next.put(target, dirs.getOrDefault(target, new ProbedDir(target)));
        }
        dirs = next;
    }

    synchronized List<Finding> verdicts() {
        long now = nanoTime.getAsLong();
        return dirs.values().stream().flatMap(dir -> dir.verdict(now).stream()).toList();
    }

    /**
     * The evidence that this node reaches nobody on one network. If only its outgoing connections
     * are blocked, it answers all probes. But it cannot have its leaders confirmed, or cannot
     * replicate.
     */
    synchronized Optional<String> ownCut() {
        long now = nanoTime.getAsLong();
        return Arrays.stream(Network.values())
                .filter(network -> reachesNobody(network, now))
                .findFirst()
                .map(network -> network.name().toLowerCase(Locale.ROOT))
                .map(name -> "reached no other node on the " + name + " network");
    }

    private boolean reachesNobody(Network network, long now) {
        long limitNanos = ProbedDir.ownCutNanos(List.copyOf(dirs.values()), now);
        long nodes =
                dirs.values().stream()
                        .filter(dir -> dir.answersOnlyBeside(network, limitNanos, now))
                        .map(dir -> dir.target.node())
                        .distinct()
                        .count();
        return nodes > 1
                && dirs.values().stream()
                        .allMatch(dir -> dir.path(network).silentNanos(now) >= limitNanos);
    }

    /** Judges, and sends what is due. Returns the milliseconds until the next call. */
    long tick() {
        List<Runnable> probes = new ArrayList<>();
        long pauseMs = plan(probes);
        probes.forEach(Runnable::run);
        return pauseMs;
    }

    private synchronized long plan(List<Runnable> probes) {
        long now = nanoTime.getAsLong();
        dirs.values().forEach(dir -> dir.judge(peersOf(dir), now));
        List<ProbedDir> watched = doubtedAndWitnesses(now);
        boolean quickLarge = ++quickRounds % QUICK_LARGE_EVERY == 0;
        for (ProbedDir dir : watched) {
            for (Network network : Network.values()) {
                begin(dir, network, quickLarge, probes);
            }
        }
        if (now - roundNanos >= 0) {
            // At a fixed pace, probes could keep missing a periodic pause.
            long pauseMs = random.nextLong(ROUND_MS * 3 / 4, ROUND_MS * 5 / 4);
            roundNanos = now + Duration.ofMillis(pauseMs).toNanos();
            Network network = ++rounds % 2 == 0 ? Network.CLIENT : Network.REPLICATION;
            Set<String> nodes = new HashSet<>();
            for (ProbedDir dir : dirs.values()) {
                // Under load a slow link is felt, and has to be found soon. A node's dirs share it.
                boolean busy =
                        nodes.add(dir.target.node())
                                && dir.bytesPerSecond() + ownBytesPerSecond.getAsLong()
                                        >= BUSY_BYTES_PER_SECOND;
                begin(dir, network, rounds % (busy ? BUSY_LARGE_EVERY : LARGE_EVERY) == 0, probes);
            }
        }
        return watched.isEmpty()
                ? Duration.ofNanos(roundNanos - now).toMillis() + 1
                : QUICK_ROUND_MS;
    }

    private List<ProbedDir> peersOf(ProbedDir dir) {
        return dirs.values().stream()
                .filter(other -> !other.target.node().equals(dir.target.node()))
                .toList();
    }

    private List<ProbedDir> doubtedAndWitnesses(long now) {
        Set<String> nodes =
                dirs.values().stream()
                        .filter(dir -> dir.isDoubted(now))
                        .map(dir -> dir.target.node())
                        .collect(Collectors.toSet());
        List<ProbedDir> doubted =
                dirs.values().stream().filter(dir -> nodes.contains(dir.target.node())).toList();
        List<ProbedDir> watched = new ArrayList<>(doubted);
        if (!doubted.isEmpty()) {
            peersOf(doubted.get(0)).stream()
                    .filter(dir -> !doubted.contains(dir) && dir.canWitness(now))
                    // One that has just restarted gives no samples.
                    .sorted(
                            Comparator.comparing((ProbedDir dir) -> isCold(dir, now))
                                    .thenComparing(dir -> dir.verdict(now).isPresent()))
                    .limit(WITNESSES)
                    .forEach(watched::add);
        }
        return watched;
    }

    private void begin(ProbedDir dir, Network network, boolean large, List<Runnable> probes) {
        long now = nanoTime.getAsLong();
        if (!dir.path(network).begin(now)) {
            return;
        }
        List<Finding> verdicts =
                dirs.values().stream()
                        .filter(each -> each.target.node().equals(dir.target.node()))
                        .flatMap(each -> each.verdict(now).stream())
                        .toList();
        byte[] probe =
                ProbeMessages.encode(
                        new Probe(self, dir.target.dataDir(), verdicts, dir.isDoubtedHere(now)),
                        large ? ProbeMessages.LARGE_BYTES : ProbeMessages.SMALL_BYTES);
        probes.add(() -> send(dir, network, large, probe));
    }

    private void send(ProbedDir dir, Network network, boolean large, byte[] probe) {
        long sentNanos = nanoTime.getAsLong();
        ProbePath path = dir.path(network);
        channel.send(dir.target, network, probe)
                .thenAccept(
                        reply -> answered(dir, path, large, sentNanos, nanoTime.getAsLong(), reply))
                .exceptionally(
                        failure -> {
                            failed(path);
                            return null;
                        });
    }

    private synchronized void failed(ProbePath path) {
        path.failed();
    }

    private synchronized void answered(
            ProbedDir dir,
            ProbePath path,
            boolean large,
            long sentNanos,
            long nowNanos,
            Optional<byte[]> reply) {
        path.answered(sentNanos, nowNanos);
        if (reply.isEmpty()) {
            dir.refused();
            return;
        }
        dir.answered(
                ProbeMessages.decode(reply.get(), Answer.class),
                isMaintained.test(dir.target.node()),
                nowNanos);
        dir.loaded(
                Peers.loadFactor(
                        dir.bytesPerSecond(),
                        LongStream.concat(
                                LongStream.of(ownBytesPerSecond.getAsLong()),
                                peersOf(dir).stream().mapToLong(ProbedDir::bytesPerSecond))),
                nowNanos);
        if (!isCold(dir, nowNanos)) {
            path.times(large).add(nowNanos - sentNanos, nowNanos);
        }
    }

    private boolean isCold(ProbedDir dir, long nowNanos) {
        return dir.isCold(Duration.ofNanos(nowNanos - begunNanos).toMillis());
    }
}
