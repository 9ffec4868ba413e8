package io.mirach.server.node.dir;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.FileStores;
import io.mirach.server.cluster.observation.DiskReport;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder that is or may become a data dir, until it fails. Its files are touched by its own
 * threads alone, so whoever calls this never waits for the disk. Thread-safe.
 */
final class Disk {
    static final Duration TICK = Duration.ofSeconds(1);
    // Ticks, not time: a process that was suspended must not take its disks for hung.
    static final int HUNG_TICKS = 30;
    static final int PROBE_TICKS = 5;
    private static final Logger LOG = LoggerFactory.getLogger(Disk.class);
    private static final long IDLE_SECONDS = 20;

    interface Task {
        void run() throws IOException;
    }

    interface DirTask {
        void run(NodeDir dir) throws IOException;
    }

    /** What was last seen at the path. */
    record Sight(
            Optional<UUID> id,
            String device,
            String fileSystem,
            long capacityBytes,
            long availableBytes,
            long ballastBytes,
            Optional<DiskReport.Luks> luks) {
        static final Sight NOTHING = new Sight(Optional.empty(), "", "", 0, 0, 0, Optional.empty());
    }

    private final Path path;
    // For work so small that its duration says whether the disk hangs.
    private final Executor watched;
    private final CompletableFuture<DiskFault> fault = new CompletableFuture<>();
    private final Set<CompletableFuture<Void>> pending = ConcurrentHashMap.newKeySet();
    private final AtomicInteger busyTicks = new AtomicInteger();
    private volatile Optional<NodeDir> dir = Optional.empty();
    private volatile Sight sight = Sight.NOTHING;
    // Confined to the thread that ticks.
    private int ticks;

    Disk(Path path) {
        this.path = path;
        this.watched = thread("mirach-disk-" + path.getFileName());
    }

    /** It ends when it is idle. Nobody interrupts it: that waits for a channel that is in use. */
    static Executor thread(String name) {
        return Scheduler.workers(
                1,
                Duration.ofSeconds(IDLE_SECONDS),
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory(name, true));
    }

    Path path() {
        return path;
    }

    Sight sight() {
        return sight;
    }

    /** Empty unless it is locked and sound. */
    Optional<NodeDir> dir() {
        return fault.isDone() ? Optional.empty() : dir;
    }

    Optional<DirIdentity> identity() {
        return dir().flatMap(NodeDir::identity);
    }

    /** Of the data dir that is or was here. */
    Optional<UUID> id() {
        return dir.flatMap(NodeDir::identity).map(DirIdentity::dirId).or(sight::id);
    }

    Optional<DiskFault> fault() {
        return Optional.ofNullable(fault.getNow(null));
    }

    /** Completes on the thread that met the fault, which may hold any lock. */
    CompletableFuture<DiskFault> whenFailed() {
        return fault;
    }

    /** Only the first call counts. */
    void fail(String what, Throwable cause) {
        fault.complete(new DiskFault(what, cause));
    }

    /** It stays locked until all that worked in it has ended. */
    boolean isLocked() {
        return dir.isPresent();
    }

    /** Locks the folder and reads who it is; see {@link NodeDir#open}. A refusal is a fault. */
    CompletableFuture<Void> open(String node) {
        return run(
                () -> {
                    if (dir.isPresent() || fault.isDone()) {
                        return;
                    }
                    try {
                        dir = Optional.of(NodeDir.open(path, node));
                        see();
                    } catch (RuntimeException e) {
                        see();
                        fail("It cannot be opened", e);
                    }
                });
    }

    /** Renews the {@link #sight}; writes nothing. */
    CompletableFuture<Void> look() {
        return run(this::see);
    }

    private void see() {
        try {
            FileStore store = FileStores.of(path);
            // Subvolumes of one device have numbers of their own; names such as tmpfs repeat.
            String fileSystem =
                    store.name().startsWith("/dev/")
                            ? store.name()
                            : Files.getAttribute(path, "unix:dev").toString();
            sight =
                    new Sight(
                            NodeDir.idAt(path),
                            store.name(),
                            fileSystem,
                            store.getTotalSpace(),
                            store.getUsableSpace(),
                            new Ballast(path).bytes(),
                            DirEncryption.of(path));
        } catch (IOException e) {
            LOG.debug("nothing is seen at {}", path, e);
            sight = Sight.NOTHING;
        }
    }

    /**
     * Small work in the data dir, if that is sound and still here. An error other than a shortage
     * is a fault.
     */
    CompletableFuture<Void> use(String what, DirTask task) {
        return run(
                () -> {
                    Optional<NodeDir> sound = dir();
                    try {
                        if (sound.isPresent()) {
                            sound.get().requireAtItsPath();
                            task.run(sound.get());
                        }
                    } catch (IOException | MirachException e) {
                        if (!new DiskFault(what, e).isShortage()) {
                            fail(what, e);
                        }
                        throw e;
                    }
                });
    }

    /** Unlocks the folder, behind what is under way. */
    CompletableFuture<Void> release() {
        return run(
                () -> {
                    try {
                        dir.ifPresent(NodeDir::close);
                    } finally {
                        see();
                        dir = Optional.empty();
                    }
                });
    }

    /** Runs a task unless the disk hangs, or else as soon as it answers again. */
    CompletableFuture<Void> whenResponsive(Runnable task) {
        return CompletableFuture.runAsync(task, watched);
    }

    /** The result fails with the task, and when the disk is found to hang. */
    CompletableFuture<Void> run(Task task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        pending.add(done);
        watched.execute(
                () -> {
                    try {
                        try {
                            task.run();
                        } finally {
                            pending.remove(done);
                            busyTicks.set(0);
                        }
                        done.complete(null);
                    } catch (IOException | RuntimeException e) {
                        done.completeExceptionally(e);
                    }
                });
        return done;
    }

    /** To be called once per {@link #TICK}. */
    void tick() {
        if (!pending.isEmpty()) {
            if (busyTicks.incrementAndGet() >= HUNG_TICKS) {
                hangs();
            }
        } else if (++ticks % PROBE_TICKS == 0 || (identity().isEmpty() && !fault.isDone())) {
            if (identity().isPresent()) {
                probe();
            }
            look();
        }
    }

    CompletableFuture<Void> probe() {
        return use("The disk failed a probe", NodeDir::probe);
    }

    void hangs() {
        IOException cause =
                new IOException(
                        path
                                + " has not answered for "
                                + TICK.multipliedBy(HUNG_TICKS).toSeconds()
                                + " s");
        fail("The disk hangs", cause);
        pending.forEach(task -> task.completeExceptionally(cause));
    }
}
