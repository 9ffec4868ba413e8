package io.mirach.server.cluster.observation;

import io.mirach.server.probation.Cause;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.Peers;
import io.mirach.server.probation.ProbationReport.Reads;
import io.mirach.server.probation.ProbationTerm;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * Which disks are slow, by what heartbeats say: a sync or a read takes long there, and much longer
 * than on the other disks of its device class. Not thread-safe.
 */
final class SlowDisks {
    private static final long SLOW_SYNC_MS = 100;
    // Its node is cold, and its disk takes a backlog besides the writes of guests.
    private static final long SLOW_SYNC_WHILE_CATCHING_UP_MS = 250;
    // Being busy excuses no read that waits so long.
    private static final long UNANSWERED_MS = 2_000;
    private static final long ACTIVE_MS = 5_000;
    private static final long BEGIN_NANOS = TimeUnit.SECONDS.toNanos(3);

    /**
     * What is heard of one disk.
     *
     * @param syncMs 0 if it was not written
     * @param reads empty if its node tells none
     */
    record Speed(UUID dataDir, String deviceClass, long syncMs, Optional<Reads> reads) {
        long bytesPerSecond() {
            return reads.map(Reads::bytesPerSecond).orElse(0L);
        }
    }

    private static final class Disk {
        final ProbationTerm term = new ProbationTerm();
        Speed speed;
        OptionalLong slowSinceNanos = OptionalLong.empty();
        String evidence = "";
        long evidenceNanos;

        Disk(Speed speed) {
            this.speed = speed;
        }
    }

    private final Map<UUID, Disk> disks = new LinkedHashMap<>();

    void clear() {
        disks.clear();
    }

    void heard(List<Speed> speeds, long nowNanos) {
        speeds.forEach(speed -> diskOf(speed).speed = speed);
        speeds.forEach(speed -> judge(diskOf(speed), nowNanos));
    }

    private Disk diskOf(Speed speed) {
        return disks.computeIfAbsent(speed.dataDir(), id -> new Disk(speed));
    }

    private void judge(Disk disk, long nowNanos) {
        Optional<String> evidence = slowSyncs(disk.speed).or(() -> slowReads(disk.speed));
        if (evidence.isEmpty()) {
            disk.slowSinceNanos = OptionalLong.empty();
            return;
        }
        long sinceNanos = disk.slowSinceNanos.orElse(nowNanos);
        disk.slowSinceNanos = OptionalLong.of(sinceNanos);
        if (nowNanos - sinceNanos >= BEGIN_NANOS) {
            disk.term.extend(nowNanos);
            disk.evidence = evidence.get();
            disk.evidenceNanos = nowNanos;
        }
    }

    // The median takes a look at all disks, and a quick one needs none.
    private Optional<String> slowSyncs(Speed speed) {
        boolean catchesUp = speed.reads().filter(Reads::catchesUp).isPresent();
        if (speed.syncMs() < (catchesUp ? SLOW_SYNC_WHILE_CATCHING_UP_MS : SLOW_SYNC_MS)) {
            return Optional.empty();
        }
        long usual = Peers.usual(ofPeers(speed, Speed::syncMs).filter(ms -> ms > 0));
        return Peers.isSlow(speed.syncMs(), usual, SLOW_SYNC_MS)
                ? Optional.of(took("a write", speed.syncMs(), usual))
                : Optional.empty();
    }

    private Optional<String> slowReads(Speed speed) {
        return slowReads(speed, Reads::ms, Reads.SLOW_MS, true)
                .or(() -> slowReads(speed, Reads::pendingMs, Reads.HUNG_MS, true))
                .or(() -> slowReads(speed, Reads::pendingMs, UNANSWERED_MS, false));
    }

    private Optional<String> slowReads(
            Speed speed, ToLongFunction<Reads> measure, long leastMs, boolean loadExcuses) {
        ToLongFunction<Speed> msOf = disk -> disk.reads().map(measure::applyAsLong).orElse(-1L);
        long own = msOf.applyAsLong(speed);
        if (own < leastMs) {
            return Optional.empty();
        }
        long[] others = ofPeers(speed, msOf).filter(ms -> ms >= 0).toArray();
        long usual = Peers.upperMedian(Arrays.stream(others));
        double factor =
                loadExcuses
                        ? Peers.loadFactor(
                                speed.bytesPerSecond(), ofPeers(speed, Speed::bytesPerSecond))
                        : 1;
        return others.length > 0 && Peers.isSlow((long) (own / factor), usual, leastMs)
                ? Optional.of(took("a read", own, usual))
                : Optional.empty();
    }

    private static String took(String what, long ms, long usualMs) {
        return "took " + ms + " ms for " + what + ", and others " + usualMs + " ms";
    }

    private LongStream ofPeers(Speed speed, ToLongFunction<Speed> measure) {
        return disks.values().stream()
                .map(disk -> disk.speed)
                .filter(peer -> !peer.dataDir().equals(speed.dataDir()))
                .filter(peer -> peer.deviceClass().equals(speed.deviceClass()))
                .mapToLong(measure);
    }

    Optional<Finding> against(UUID dataDir, long nowNanos) {
        return Optional.ofNullable(disks.get(dataDir)).flatMap(disk -> finding(disk, nowNanos));
    }

    List<Finding> findings(long nowNanos) {
        return disks.values().stream().flatMap(disk -> finding(disk, nowNanos).stream()).toList();
    }

    private static Optional<Finding> finding(Disk disk, long nowNanos) {
        long leftMs = disk.term.leftMs(nowNanos);
        long ageMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - disk.evidenceNanos);
        return leftMs == 0
                ? Optional.empty()
                : Optional.of(
                        Finding.of(disk.speed.dataDir(), Cause.SLOW_DISK, disk.evidence, leftMs)
                                .activeFor(ACTIVE_MS - ageMs));
    }
}
