package io.mirach.server.chunk.service;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.GroupTables;
import io.mirach.server.chunk.MergePlan;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.failure.FailingJobs;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.space.FreeSpace;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rids the placement groups that this node leads of layers that no snapshot names, and clones of
 * their parents. Each data dir has a thread, which logs one command at a time at a limited rate.
 * Groups and layers take turns, so that a small one does not wait for a large one. It can be broken
 * off at any moment, and whoever leads next goes on. Thread-safe.
 */
public final class LayerReaper implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LayerReaper.class);
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long ANSWER_SECONDS = 30;
    private static final long END_SECONDS = 10;
    private static final long BYTES_PER_SECOND_AND_DIR = 16L << 20;

    /** Spaces commands to a rate. Thread-safe. */
    static final class Rate {
        private final long bytesPerSecond;
        private long dueNanos = Long.MIN_VALUE;

        private Rate(long bytesPerSecond) {
            this.bytesPerSecond = bytesPerSecond;
        }

        /** Gives each data dir its rate. All share one that is set. */
        static Supplier<Rate> ofDirs(long bytesPerSecond) {
            if (bytesPerSecond == 0) {
                return () -> new Rate(BYTES_PER_SECOND_AND_DIR);
            }
            Rate shared = new Rate(bytesPerSecond);
            return () -> shared;
        }

        /** Notes a command, and returns when its thread may begin the next. */
        synchronized long taken(long beganNanos, int blocks) {
            dueNanos =
                    Math.max(dueNanos, beganNanos)
                            + (long) (1e9 * blocks * Block.BYTES / bytesPerSecond);
            return dueNanos;
        }
    }

    /** The merges of one data dir. */
    private static final class Dir {
        final UUID id;
        final Rate rate;
        final ExecutorService thread;
        // Confined to the thread.
        final Map<PlacementGroupId, MergePlan> plans = new HashMap<>();
        // By Raft group; of those that are led here.
        volatile Map<UUID, Long> waitingBytes = Map.of();
        // Layers for which the last round found nothing to do.
        volatile Map<PlacementGroupId, Set<LayerId>> resting = Map.of();

        Dir(UUID id, Rate rate) {
            this.id = id;
            this.rate = rate;
            this.thread = Scheduler.timer("mirach-merge-" + id);
        }
    }

    private interface Round {
        /** Returns whether there was anything to do. */
        boolean run() throws InterruptedException;
    }

    private final ChunkService chunks;
    private final Supplier<Rate> rates;
    // Changed under this.
    private final Map<UUID, Dir> dirs = new ConcurrentHashMap<>();
    private final Set<PlacementGroupId> pausedFlattens = ConcurrentHashMap.newKeySet();
    private final ExecutorService thread = Scheduler.timer("mirach-merge");

    /**
     * @param bytesPerSecond of blocks that are copied, over all groups that this node leads; 0 for
     *     a default rate on each data dir
     */
    public LayerReaper(ChunkService chunks, long bytesPerSecond) {
        this.chunks = chunks;
        this.rates = Rate.ofDirs(bytesPerSecond);
    }

    public void start() {
        thread.execute(() -> run(thread, this::followDirs));
    }

    /**
     * How much is still to be dropped or copied in a group until nothing is left of its deleted
     * snapshots; 0 if this node does not lead it.
     */
    public long waitingBytes(UUID raftGroupId) {
        return dirs.values().stream()
                .mapToLong(dir -> dir.waitingBytes.getOrDefault(raftGroupId, 0L))
                .max()
                .orElse(0);
    }

    /** Whether a layer that awaits a merge cannot be merged now, say for lack of space. */
    public boolean rests(PlacementGroupId group, LayerId layer) {
        return dirs.values().stream()
                .anyMatch(dir -> dir.resting.getOrDefault(group, Set.of()).contains(layer));
    }

    /** Keeps a thread for each data dir that has groups. */
    private synchronized boolean followDirs() {
        Set<UUID> served = new TreeSet<>();
        chunks.groups().forEach(group -> served.add(group.dataDir()));
        for (Dir dir : dirs.values()) {
            if (!served.remove(dir.id)) {
                dir.thread.shutdownNow();
                dirs.remove(dir.id);
            }
        }
        if (!thread.isShutdown()) {
            for (UUID id : served) {
                Dir dir = new Dir(id, rates.get());
                dirs.put(id, dir);
                dir.thread.execute(() -> run(dir.thread, () -> round(dir)));
            }
        }
        return false;
    }

    private static void run(ExecutorService thread, Round round) {
        try {
            while (true) {
                if (!round.run()) {
                    pause(thread, IDLE_NANOS);
                }
            }
        } catch (InterruptedException e) {
            LOG.debug("stopping; whoever leads goes on", e);
        } catch (RuntimeException | VirtualMachineError | LinkageError | AssertionError e) {
            // The executor would hide it.
            LOG.error(
                    "merging of layers has stopped; restart this node to free the space of deleted snapshots",
                    e);
            throw e;
        }
    }

    /** Gives every group a turn; returns whether there was anything to do. */
    private boolean round(Dir dir) throws InterruptedException {
        boolean any = false;
        Map<UUID, Long> waiting = new HashMap<>();
        Map<PlacementGroupId, Set<LayerId>> resting = new HashMap<>();
        for (ServedGroup group : chunks.groups()) {
            if (!group.dataDir().equals(dir.id)) {
                continue;
            }
            if (!group.leads()) {
                dir.plans.remove(group.id());
                continue;
            }
            MergePlan plan =
                    dir.plans.computeIfAbsent(group.id(), id -> new MergePlan(Scheduler::nanoTime));
            FailingJobs.Job job = group.machine().store().job("merging of layers");
            try {
                for (LayerId layer : plan.candidates(group.machine().tables())) {
                    GroupTables tables = group.machine().tables();
                    if (turn(dir, group, plan, layer)) {
                        any = true;
                    } else if (tables.layer(layer)
                            .filter(known -> MergePlan.isHeld(tables, known))
                            .isEmpty()) {
                        resting.computeIfAbsent(group.id(), id -> new HashSet<>()).add(layer);
                    }
                }
                job.succeeded();
            } catch (MirachException e) {
                LOG.debug("{} merges no layers now", group.id(), e);
            } catch (RuntimeException e) {
                // It is being closed or replaced; or its disk fails.
                LOG.warn("{} cannot merge layers now: {}", group.id(), e.toString());
                job.failed(e);
            }
            waiting.put(
                    group.machine().groupId(),
                    dir.plans.get(group.id()).waitingBlocks() * Block.BYTES);
        }
        dir.waitingBytes = waiting;
        dir.resting = resting;
        return any;
    }

    private boolean turn(Dir dir, ServedGroup group, MergePlan plan, LayerId layer)
            throws InterruptedException {
        long begun = Scheduler.nanoTime();
        boolean any = false;
        while (Scheduler.nanoTime() - begun < TURN_NANOS && group.leads()) {
            long from = Scheduler.nanoTime();
            Optional<MergePlan.Step> step = next(dir, group, plan, layer);
            if (step.isEmpty()) {
                return any;
            }
            any = true;
            if (step.get().command().isPresent() && !isDone(group, step.get())) {
                plan.refused(layer);
                return any;
            }
            pause(dir.thread, dir.rate.taken(from, step.get().blocks()) - Scheduler.nanoTime());
        }
        return any;
    }

    private Optional<MergePlan.Step> next(Dir dir, ServedGroup group, MergePlan plan, LayerId layer)
            throws InterruptedException {
        ChunkStateMachine machine = group.machine();
        try {
            return Scheduler.get(
                    group.readAside(
                            () ->
                                    plan.next(
                                            machine.tables(),
                                            machine.store(),
                                            hasSpace(group, layer),
                                            layer)));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            // The reader may yet go on with it.
            dir.plans.put(group.id(), new MergePlan(Scheduler::nanoTime));
            throw new MirachException(ErrorCode.TIMEOUT, "the disk of " + group.id() + " hangs", e);
        }
    }

    private boolean hasSpace(ServedGroup group, LayerId layer) {
        ChunkStore store = group.machine().store();
        UUID id = group.machine().groupId();
        if (group.machine()
                .tables()
                .layer(layer)
                .flatMap(LayerRecord::work)
                .filter(work -> !work.isMerge())
                .isPresent()) {
            // A flattened clone shares its parent's blocks, but not on a rebuilt replica.
            boolean fits =
                    !store.freeSpace().isLow()
                            && chunks.peerRoom().gate(id).admitsWrites()
                            && store.diskLiveBytes()
                                    < FreeSpace.maxLiveBytes(store.freeSpace().totalBytes());
            if (fits) {
                pausedFlattens.remove(group.id());
            } else if (pausedFlattens.add(group.id())) {
                LOG.warn("Flattening in {} waits for space; see `mirach df`", group.id());
            }
            return fits;
        }
        // What a layer further up hides is freed only after a merge.
        return chunks.peerRoom().admitsMerges(id) && store.hasSpaceToMerge();
    }

    /** Returns false if the tables are not what the step was for. */
    private static boolean isDone(ServedGroup group, MergePlan.Step step)
            throws InterruptedException {
        try {
            Scheduler.get(
                    group.propose(step.command().orElseThrow()), ANSWER_SECONDS, TimeUnit.SECONDS);
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof MirachException refusal) {
                if (refusal.code() == ErrorCode.CONFLICT) {
                    return false;
                }
                throw refusal;
            }
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new MirachException(ErrorCode.TIMEOUT, group.id() + " does not answer", e);
        }
    }

    private static void pause(ExecutorService thread, long nanos) throws InterruptedException {
        if (!thread.isShutdown()) {
            Scheduler.pause(nanos);
        }
        if (thread.isShutdown()) {
            throw new InterruptedException("stopping");
        }
    }

    /** Waits for the commands under way. */
    @Override
    public void close() {
        List<ExecutorService> threads = new ArrayList<>(List.of(thread));
        synchronized (this) {
            dirs.values().forEach(dir -> threads.add(dir.thread));
            threads.forEach(ExecutorService::shutdownNow);
        }
        long untilNanos = Scheduler.nanoTime() + TimeUnit.SECONDS.toNanos(END_SECONDS);
        try {
            for (ExecutorService each : threads) {
                each.awaitTermination(untilNanos - Scheduler.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
