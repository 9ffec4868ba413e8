package io.mirach.server.maintenance;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.DamageListener;
import io.mirach.server.chunk.DigestOrder;
import io.mirach.server.cluster.ReplicaDigest;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hashes this node's replicas as of the entries that order it, and verifies every block on the way.
 * Each data dir has its own thread and rate. A certification interrupts a scrub after its page.
 * Results are kept in memory, the newest few. Thread-safe; never blocks its caller.
 */
public final class Digests implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Digests.class);
    private static final int KEPT_PER_SERIES = 4;
    private static final int KEPT_PER_DIR = 1024;
    // So much of a pause that took too long is made up for.
    private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    // Also the gap between two pieces, or a certification would be slower than its copy.
    private static final long URGENT_SLACK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long END_SECONDS = 10;

    /** Finds how far a replica of this node is. */
    public interface Replicas {
        /** The newest index that it has applied; empty if it is not here. */
        OptionalLong appliedIndex(UUID dataDir, UUID raftGroupId);
    }

    /**
     * How fast replicas are read, in bytes per second over all replicas of one data dir.
     *
     * @param leisurely 0 for a rate by the disk's size
     * @param urgent while something waits for the result
     * @param maxHold how long a digest may hold its state while writers are heavily slowed
     */
    public record Pace(long leisurely, long urgent, Duration maxHold) {
        public static final Duration MAX_HOLD = Duration.ofSeconds(10);
        private static final long MIN_BYTES_PER_SECOND = 32L << 20;
        // A quarter of the default period: a scrub waits until all disks of its group are free.
        private static final long WHOLE_DISK_SECONDS = Duration.ofDays(7).toSeconds() / 4;

        long ofScrubs(long diskBytes) {
            return leisurely > 0
                    ? leisurely
                    : Math.max(MIN_BYTES_PER_SECOND, diskBytes / WHOLE_DISK_SECONDS);
        }
    }

    /** Spaces pages to a rate, from one digest to the next. Confined to a data dir's thread. */
    static final class Turns {
        private final long bytesPerSecond;
        private final long slackNanos;
        private long dueNanos;

        Turns(long bytesPerSecond, long slackNanos, long nowNanos) {
            this.bytesPerSecond = bytesPerSecond;
            this.slackNanos = slackNanos;
            this.dueNanos = nowNanos;
        }

        void taken(long beganNanos, long bytes) {
            long lateNanos = Math.max(0, Math.min(beganNanos - dueNanos, slackNanos));
            dueNanos = beganNanos - lateNanos + (long) (1e9 * bytes / bytesPerSecond);
        }

        long waitNanos(long nowNanos) {
            return Math.max(0, dueNanos - nowNanos);
        }
    }

    private final Replicas replicas;
    private final Function<UUID, DamageListener> damageOfDir;
    private final Pace pace;
    private final ByteBufAllocator allocator;
    private final Map<UUID, Dir> dirs = new ConcurrentHashMap<>();
    private volatile boolean closed;

    public Digests(
            Replicas replicas,
            Function<UUID, DamageListener> damageOfDir,
            Pace pace,
            ByteBufAllocator allocator) {
        this.replicas = replicas;
        this.damageOfDir = damageOfDir;
        this.pace = pace;
        this.allocator = allocator;
    }

    /**
     * A replica is to be hashed. The first order of an id counts.
     *
     * @param state owned by this from now on
     * @param gate of the disk, which keeps what is overwritten meanwhile
     * @param diskBytes the size of that disk
     */
    public void begin(
            UUID dataDir,
            UUID raftGroupId,
            DigestOrder order,
            StateExport state,
            Supplier<WriteGate> gate,
            long diskBytes) {
        DigestJob job = new DigestJob(raftGroupId, order, state, gate, damageOfDir.apply(dataDir));
        if (!dirs.computeIfAbsent(dataDir, id -> new Dir(id, diskBytes)).add(job)) {
            job.close();
        }
    }

    /**
     * A data dir has failed or is let go. If it is opened again it gets another thread, for this
     * one may hang.
     */
    public void release(UUID dataDir) {
        Optional.ofNullable(dirs.remove(dataDir)).ifPresent(Dir::stop);
    }

    /** The opcode that this answers. */
    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.DIGEST,
                (caller, body) -> {
                    ReplicaDigest.Query query = JsonBody.decode(body, ReplicaDigest.Query.class);
                    return CompletableFuture.completedFuture(
                            JsonBody.encode(answer(query), allocator));
                });
    }

    /** What is known of an order. */
    public ReplicaDigest answer(ReplicaDigest.Query query) {
        // Asked before: an order that is applied in between is then not taken for an old one.
        OptionalLong applied = replicas.appliedIndex(query.dataDir(), query.raftGroupId());
        Optional<DigestJob> known =
                Optional.ofNullable(dirs.get(query.dataDir()))
                        .flatMap(dir -> dir.find(query.raftGroupId(), query.id()));
        if (known.isPresent()) {
            return known.get().answer();
        }
        if (applied.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                    "group " + query.raftGroupId() + " is not here");
        }
        return new ReplicaDigest(
                ReplicaDigest.State.UNKNOWN,
                applied.getAsLong(),
                "",
                0,
                0,
                0,
                "",
                OptionalLong.empty());
    }

    /** The jobs of one data dir. It has a thread only while one of them runs. */
    private final class Dir {
        private final UUID id;
        private final Turns leisurely;
        private final Turns urgent;
        // Guarded by this; the oldest first.
        private final List<DigestJob> jobs = new ArrayList<>();
        // Those whose state the thread has yet to close.
        private final List<DigestJob> open = new ArrayList<>();
        private boolean works;

        Dir(UUID id, long diskBytes) {
            this.id = id;
            long now = Scheduler.nanoTime();
            this.leisurely = new Turns(pace.ofScrubs(diskBytes), SLACK_NANOS, now);
            this.urgent = new Turns(pace.urgent(), URGENT_SLACK_NANOS, now);
        }

        private Turns turnsOf(DigestJob job) {
            return job.order.urgent() ? urgent : leisurely;
        }

        synchronized Optional<DigestJob> find(UUID group, long order) {
            return jobs.stream()
                    .filter(job -> job.order.id() == order && job.group.equals(group))
                    .findFirst();
        }

        synchronized boolean add(DigestJob job) {
            if (closed || find(job.group, job.order.id()).isPresent()) {
                return false;
            }
            List<DigestJob> earlier =
                    jobs.stream()
                            .filter(
                                    each ->
                                            each.group.equals(job.group)
                                                    && job.order.replaces(each.order))
                            .toList();
            earlier.forEach(each -> each.giveUp("a newer digest of this replica was requested"));
            if (earlier.size() >= KEPT_PER_SERIES) {
                jobs.remove(earlier.get(0));
            } else if (jobs.size() >= KEPT_PER_DIR) {
                jobs.remove(0).giveUp("too many digests were requested");
            }
            jobs.add(job);
            open.add(job);
            notifyAll();
            if (!works) {
                Scheduler.start("mirach-digest-" + id, this::work);
                works = true;
            }
            return true;
        }

        private void work() {
            for (Optional<DigestJob> next = next(); next.isPresent(); next = next()) {
                DigestJob job = next.get();
                if (!job.isRunning()) {
                    job.close();
                    forget(job);
                    continue;
                }
                if (!awaitDue(job)) {
                    continue;
                }
                if (job.lacksSpace()) {
                    // What has been overwritten since cannot be freed while the state is held.
                    job.giveUp("the disk is nearly full");
                    continue;
                }
                long now = Scheduler.nanoTime();
                turnsOf(job).taken(now, job.step(allocator));
                job.tookTurn(Scheduler.nanoTime());
            }
        }

        private synchronized Optional<DigestJob> next() {
            // Those that wait for their turn hold a state too.
            for (DigestJob job : open) {
                if (job.holdsBackWriters(pace.maxHold(), Scheduler.nanoTime())) {
                    job.giveUp("writers wait for the space that the digest holds");
                }
            }
            Optional<DigestJob> next = first();
            works = next.isPresent();
            notifyAll();
            return next;
        }

        private synchronized void forget(DigestJob job) {
            open.remove(job);
        }

        private Optional<DigestJob> first() {
            return open.stream()
                    .reduce((older, newer) -> newer.rank() < older.rank() ? newer : older);
        }

        /** Returns false as soon as it has ended, or it is another job's turn. */
        private synchronized boolean awaitDue(DigestJob job) {
            try {
                while (job.isRunning() && first().equals(Optional.of(job))) {
                    long leftNanos = turnsOf(job).waitNanos(Scheduler.nanoTime());
                    if (leftNanos <= 0) {
                        return true;
                    }
                    Scheduler.waitOn(this, leftNanos);
                }
            } catch (InterruptedException e) {
                stop();
            }
            return false;
        }

        synchronized void stop() {
            jobs.forEach(job -> job.giveUp("its data dir is being closed"));
            notifyAll();
        }

        synchronized void awaitEnd(long untilNanos) throws InterruptedException {
            while (works && untilNanos - Scheduler.nanoTime() > 0) {
                Scheduler.waitOn(this, untilNanos - Scheduler.nanoTime());
            }
            if (works) {
                LOG.warn("a digest in data dir {} takes long to break off", id);
            }
        }
    }

    /** Breaks off what is under way, and lets go of what is held. Waits for it. */
    @Override
    public void close() {
        closed = true;
        dirs.values().forEach(Dir::stop);
        long untilNanos = Scheduler.nanoTime() + TimeUnit.SECONDS.toNanos(END_SECONDS);
        try {
            for (Dir dir : dirs.values()) {
                dir.awaitEnd(untilNanos);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
