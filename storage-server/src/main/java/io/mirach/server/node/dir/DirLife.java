package io.mirach.server.node.dir;

import static java.util.Objects.requireNonNull;

import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.space.Claim;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One data dir from its opening to its end. All that may wait for its disk runs on threads of its
 * own. Thread-safe; never blocks.
 */
final class DirLife {
    private static final Logger LOG = LoggerFactory.getLogger(DirLife.class);

    interface Opener {
        HostedDir open(NodeDir dir) throws IOException;
    }

    private final UUID id;
    private final Disk disk;
    private final HostedGroups groups;
    private final Executor thread;
    private final CompletableFuture<Void> serving = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final AtomicBoolean measuring = new AtomicBoolean();
    private volatile @Nullable DiskUsage usage;
    private volatile DiskUsage.@Nullable Space space;
    // Guarded by this.
    private Optional<HostedDir> hosted = Optional.empty();
    private final TroubleWatch trouble = new TroubleWatch();
    private boolean ended;
    private int stalledTicks;

    DirLife(UUID id, Disk disk, HostedGroups groups) {
        this.id = id;
        this.disk = disk;
        this.groups = groups;
        this.thread = Disk.thread("mirach-dir-" + disk.path().getFileName());
    }

    Disk disk() {
        return disk;
    }

    /** Never completes if it ends before it serves. */
    CompletableFuture<Void> whenServing() {
        return serving;
    }

    /** Completes when nothing of this life is at work in the folder; never while the disk hangs. */
    CompletableFuture<Void> whenClosed() {
        return closed;
    }

    /** Opens the dir once it is {@code locked}. */
    void begin(CompletableFuture<Void> locked, Opener opener) {
        thread.execute(
                () -> {
                    try {
                        Scheduler.join(locked);
                        NodeDir dir = disk.dir().orElseThrow();
                        dir.freeGarbageIfFull();
                        usage = new DiskUsage(dir);
                        space = usage.measure();
                        opened(opener.open(dir));
                    } catch (IOException | RuntimeException | OutOfMemoryError e) {
                        disk.fail("It cannot be opened", FutureFailure.cause(e));
                    }
                });
    }

    private synchronized void opened(HostedDir dir) {
        hosted = Optional.of(dir);
        if (ended) {
            stop(dir);
        } else {
            groups.add(dir);
            serving.complete(null);
        }
    }

    /** To be called once per {@link Disk#TICK}. */
    synchronized void tick() {
        if (!serves()) {
            return;
        }
        long syncTicks = hosted.orElseThrow().host().pendingSyncTime().dividedBy(Disk.TICK);
        stalledTicks = (int) Math.min(stalledTicks + 1, syncTicks);
        if (stalledTicks >= Disk.HUNG_TICKS) {
            disk.hangs();
        } else if (measuring.compareAndSet(false, true)) {
            HostedDir dir = hosted.orElseThrow();
            thread.execute(() -> measure(dir));
        }
    }

    private void measure(HostedDir dir) {
        FailingJobs.Job job = dir.stores().failingJobs().job("measuring the used space");
        try {
            space = requireNonNull(usage).measure();
            job.succeeded();
            growBallast(dir);
        } catch (IOException e) {
            LOG.warn("cannot measure {}: {}", disk.path(), e.toString());
            job.failed(e);
        } finally {
            measuring.set(false);
        }
    }

    private void growBallast(HostedDir dir) {
        Ballast ballast = new Ballast(disk.path());
        long bytes = ballast.nextBytes(requireNonNull(space), dir.host().groups().size());
        // The mount point of a disk that was pulled must stay empty.
        if (bytes > ballast.bytes()
                && NodeDir.idAt(disk.path()).equals(Optional.of(id))
                && dir.stores().freeSpace().grant(Claim.ESSENTIAL, bytes - ballast.bytes())) {
            FailingJobs.Job job = dir.stores().failingJobs().job("growing the ballast");
            try {
                ballast.growTo(bytes);
                job.succeeded();
            } catch (IOException e) {
                LOG.warn("cannot grow the ballast of {}: {}", disk.path(), e.toString());
                job.failed(e);
            }
            disk.look();
        }
    }

    synchronized boolean serves() {
        return hosted.isPresent() && !ended;
    }

    synchronized boolean hasEnded() {
        return ended;
    }

    /** Empty unless it serves. */
    synchronized Optional<NodeHeartbeat.DirUsage> usage() {
        DiskUsage.Space last = space;
        if (last == null) {
            return Optional.empty();
        }
        return hosted.filter(dir -> !ended)
                .map(
                        dir ->
                                new NodeHeartbeat.DirUsage(
                                        id,
                                        disk.path().toString(),
                                        last.capacityBytes(),
                                        last.usedBytes(),
                                        OptionalLong.of(last.logBytes()),
                                        last.availableBytes(),
                                        dir.room(),
                                        dir.diskTime().toMillis(),
                                        OptionalLong.of(last.reservedBytes()),
                                        trouble.look(
                                                dir.gate(),
                                                dir.stores().failingJobs().lasting(),
                                                Scheduler.nanoTime())));
    }

    /** Stops serving now, and closes in the background: without writing, if it has failed. */
    synchronized void end() {
        if (!ended) {
            ended = true;
            hosted.ifPresent(this::stop);
            thread.execute(this::close);
        }
    }

    private void stop(HostedDir dir) {
        disk.fault().ifPresent(fault -> dir.abandon(fault.cause()));
        groups.withdraw(dir);
        dir.release();
    }

    private void close() {
        Optional<HostedDir> open;
        synchronized (this) {
            open = hosted;
            hosted = Optional.empty();
        }
        Optional.ofNullable(usage).ifPresent(DiskUsage::close);
        try {
            open.ifPresent(HostedDir::close);
        } catch (RuntimeException e) {
            LOG.warn("data dir {} did not close cleanly", disk.path(), e);
            disk.fail("It cannot be closed", e);
        }
        if (disk.fault().isPresent()) {
            disk.release().whenComplete((done, failure) -> closed.complete(null));
        } else {
            closed.complete(null);
        }
    }
}
