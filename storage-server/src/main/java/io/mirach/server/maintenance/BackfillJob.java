package io.mirach.server.maintenance;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.maintenance.BackfillMessages.Need;
import io.mirach.server.metadata.MetaStateCopy;
import io.mirach.server.metadata.MetadataStateMachine;
import io.mirach.server.store.copy.StatePage;
import io.mirach.server.store.failure.StoreException;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica that waits for its turn or is being brought up, over all attempts. It runs on its data
 * dir's thread; any thread tells of it and asks for its progress.
 */
final class BackfillJob {
    private static final Logger LOG = LoggerFactory.getLogger(BackfillJob.class);
    // Raft tells every second.
    private static final long CURRENT_SECONDS = 3;
    private static final int TOLERATED_FAILURES = 3;
    private static final long FAILING_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    final Backfills.Dir dir;
    final UUID group;
    private final Backfills.Node node;
    private final Predicate<BackfillJob> mustGiveWay;
    private final CopyPace pace;
    private final AtomicBoolean asking = new AtomicBoolean();
    private volatile Need need = Need.UNKNOWN;
    private volatile long toldNanos = Scheduler.nanoTime();
    private volatile long firstAvailable = -1;
    private volatile boolean due;
    private volatile boolean copying;
    private volatile long leftBytes;
    private volatile Optional<String> problem = Optional.empty();
    // Confined to the dir's thread.
    private int failures;
    private long failedNanos;
    private long beganNanos;
    private String loggedRound = "";

    BackfillJob(
            Backfills.Dir dir,
            UUID group,
            Backfills.Node node,
            Predicate<BackfillJob> mustGiveWay) {
        this.dir = dir;
        this.group = group;
        this.node = node;
        this.mustGiveWay = mustGiveWay;
        this.pace = new CopyPace(node.limit());
    }

    /** Raft says that the log cannot help. Never blocks. */
    void told(LogPosition available) {
        firstAvailable = available.index();
        toldNanos = Scheduler.nanoTime();
        due = true;
        SourceLink.to(this, node).ifPresent(this::askNeed);
    }

    private void askNeed(SourceLink source) {
        if (asking.compareAndSet(false, true)) {
            source.need(copying ? pace.writeBytesPerSecond() : 0)
                    .thenAccept(answer -> need = answer)
                    .whenComplete((done, failure) -> asking.set(false));
        }
    }

    boolean wasToldWithin(long seconds) {
        return Scheduler.nanoTime() - toldNanos < TimeUnit.SECONDS.toNanos(seconds);
    }

    boolean isMixed() {
        return dir.host().copyControl(group).filter(CopyControl::isMixed).isPresent();
    }

    /** While it waited, another leader's log may have brought it up. */
    private boolean isNeeded() {
        return isMixed()
                || (wasToldWithin(CURRENT_SECONDS)
                        && dir.host()
                                .log(group)
                                .filter(log -> log.applied().index() < firstAvailable)
                                .isPresent());
    }

    boolean isDue() {
        return due && isNeeded() && SourceLink.to(this, node).isPresent();
    }

    /** The lowest goes first. The cluster map takes a moment. */
    int rank() {
        return dir.metaGroup(group).isPresent() ? -1 : need.rank();
    }

    boolean isUrgent() {
        return need.urgent();
    }

    /** Then it must not keep the others from their turn. */
    boolean keepsFailing() {
        return failures > TOLERATED_FAILURES && Scheduler.nanoTime() - failedNanos < FAILING_NANOS;
    }

    Optional<NodeHeartbeat.Backfill> progress() {
        if (!copying && !isNeeded()) {
            return Optional.empty();
        }
        long done = pace.doneBytes() / Block.BYTES;
        return Optional.of(
                new NodeHeartbeat.Backfill(
                        dir.dataDir(),
                        group,
                        copying ? pace.round() : 0,
                        done,
                        done + leftBytes / Block.BYTES,
                        copying ? pace.bytesPerSecond() : 0,
                        Optional.of(isMixed()),
                        copying ? outrun() : problem));
    }

    private Optional<String> outrun() {
        return need.unbraked().map(any -> "its group writes faster than it is copied");
    }

    // ---- On the dir's thread ----

    /** One attempt. */
    void run(Executor syncs) {
        beganNanos = Scheduler.nanoTime();
        try (SourceLink source =
                SourceLink.to(this, node).orElseThrow(() -> notYet("its leader is not known"))) {
            LogPosition whole = copy(source, syncs);
            LOG.info("{} is whole as of entry {}", this, whole.index());
            firstAvailable = -1;
            problem = Optional.empty();
            failures = 0;
        } catch (CancellationException e) {
            problem = Optional.empty();
        } catch (MirachException | StoreException | IOException e) {
            if (failed(e)) {
                LOG.warn("{} is not brought up yet, tried again: {}", this, e.getMessage());
            }
        } catch (RuntimeException e) {
            if (failed(e)) {
                LOG.error("{} is not brought up yet, tried again", this, e);
            }
        } finally {
            copying = false;
            due = false;
        }
    }

    private LogPosition copy(SourceLink source, Executor syncs) throws IOException {
        Optional<MetadataStateMachine> meta = dir.metaGroup(group);
        if (meta.isPresent()) {
            return copyMap(source, meta.get());
        }
        ChunkStateMachine machine = dir.chunkMachine(group).orElseThrow(BackfillJob::gone);
        CopyControl raft = dir.host().copyControl(group).orElseThrow(BackfillJob::gone);
        return new CopyInPlace(this, source, machine, raft, syncs).run();
    }

    /** Brings the meta group's whole state beside the one in use, for Raft to install. */
    private static LogPosition copyMap(SourceLink source, MetadataStateMachine meta) {
        LogPosition position = source.openMap();
        MetaStateCopy.Decoder copy = new MetaStateCopy.Decoder();
        byte[] from = new byte[0];
        do {
            source.askForPage(from);
            StatePage page = source.page();
            try {
                copy.add(page.entries());
                from = page.next();
            } finally {
                page.entries().release();
            }
        } while (from.length > 0);
        meta.offer(copy.end(position));
        return position;
    }

    /** Returns whether the reason is news. */
    private boolean failed(Exception cause) {
        failedNanos = Scheduler.nanoTime();
        failures = failedNanos - beganNanos > FAILING_NANOS ? 1 : failures + 1;
        Optional<String> before = problem;
        problem = Optional.of(String.valueOf(cause.getMessage()));
        return !problem.equals(before);
    }

    long lastRoundBytes() {
        return pace.lastRoundBytes();
    }

    /** See {@link CopyPace#opened}. */
    void opened(SourceLink source, long bytes, boolean last) {
        pace.opened(bytes, last, Scheduler.nanoTime());
        leftBytes = bytes;
        copying = true;
        String round = source.address() + ": round " + pace.round() + (last ? ", the last" : "");
        if (!round.equals(loggedRound)) {
            loggedRound = round;
            LOG.info("bringing up {} from {}, {} MiB", this, round, bytes >> 20);
        }
    }

    /** A page is stored. Waits as the pace asks. */
    void taken(long bytes, long left) {
        leftBytes = left;
        long syncMs = Math.max(need.syncMs(), dir.diskTime().toMillis());
        long now = Scheduler.nanoTime();
        // It yields to the cleaner as the writers of one group do.
        long allowed = dir.stores().freeSpace().gate().bytesPerSecond();
        long slowedNanos =
                allowed == 0 ? 0 : TimeUnit.SECONDS.toNanos(Math.min(bytes, allowed)) / allowed;
        long until = now + Math.max(slowedNanos, pace.taken(bytes, need.urgent(), syncMs, now));
        for (; left > 0 && until - now > 0; now = Scheduler.nanoTime()) {
            giveWay();
            Scheduler.pause(Math.min(LOOK_NANOS, until - now));
        }
    }

    /** Waits a moment, unless it has to give way. */
    void pause() {
        giveWay();
        Scheduler.pause(LOOK_NANOS);
    }

    void roundEnded() {
        pace.ended();
        LOG.info("{} has received {} KiB in round {}", this, pace.doneBytes() >> 10, pace.round());
    }

    /** Ends the attempt if the dir stops, or another group needs its turn more. */
    void giveWay() {
        if (mustGiveWay.test(this)) {
            throw new CancellationException();
        }
    }

    static MirachException gone() {
        return notYet("its replica is not served here");
    }

    static MirachException notYet(String because) {
        return new MirachException(ErrorCode.NOT_READY, because);
    }

    @Override
    public String toString() {
        return "group " + group + " in data dir " + dir.dataDir();
    }
}
