package io.mirach.ops.chaos.workload.registers;

import io.mirach.model.Block;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.workload.Workload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * A few hot blocks in every placement group, each a register: many calls at once write values that
 * nobody else writes, and read. Half of the blocks are written through the ordinary client, half by
 * the {@link DirectClient}, which also reads them all. The ordinary client reads none of that half:
 * its permits take it for the only writer under its epoch. Further blocks, the cold ones, are
 * written once and then read.
 */
public final class RegistersWorkload implements Workload {
    /**
     * Each placement group needs three of the volume's slots for registers, and one for ballast.
     */
    public static final int MAX_GROUPS = Slot.COUNT / 4;

    private static final String VOLUME = "registers";
    private static final int EXTENT_BYTES = Volume.MIN_EXTENT_BYTES;
    private static final int[] BLOCKS_IN_EXTENT = {0, 5};
    // Of each placement group, in the order of their numbers: whose blocks they hold.
    private static final int SESSION_EXTENT = 0;
    private static final int DIRECT_EXTENT = 1;
    private static final int COLD_EXTENT = 2;
    private static final int BLOCKS_PER_EXTENT = EXTENT_BYTES / Block.BYTES;
    // The registers lie in the first extent of their slots; the others take ballast.
    private static final int EXTENTS_PER_SLOT = 20;
    private static final int SESSION_WRITERS = 4;
    private static final int SESSION_READERS = 2;
    private static final int DIRECT_WRITERS = 6;
    private static final int DIRECT_READERS = 2;
    private static final int WRITE_PAUSE_MS = 50;
    private static final int READ_PAUSE_MS = 12;
    // Every refused write is one more of unknown outcome to keep.
    private static final int FENCED_PAUSE_MS = 500;
    private static final int CALM_PAUSES = 20;
    private static final int CALM_STEP_MS = 100;

    private final Cluster cluster;
    private final Random random;
    private final Pace pace = new Pace("chaos-pace");
    private final Holders holders;

    private final List<Long> sessionBlocks = new ArrayList<>();
    private final List<Long> directBlocks = new ArrayList<>();
    private final List<Long> coldBlocks = new ArrayList<>();
    // By extent.
    private final List<Integer> groups = new ArrayList<>();
    // For ballast, which nobody reads.
    private final Map<PlacementGroupId, List<Integer>> otherExtents = new HashMap<>();
    private final AtomicInteger turn = new AtomicInteger();
    private volatile boolean calm;

    public RegistersWorkload(Cluster cluster, History history, Random random) {
        this.cluster = cluster;
        this.random = random;
        this.holders = new Holders(VOLUME, cluster, history, random, pace, this::startLanes);
    }

    @Override
    public void start() throws InterruptedException {
        cluster.createVolume(
                VOLUME, (long) EXTENTS_PER_SLOT * Slot.COUNT * EXTENT_BYTES, EXTENT_BYTES);
        Holder first = holders.begin();
        chooseBlocks(first.volume());
        renewColdBlocks();
        startLanes(first);
    }

    /** Who has the volume, which faults may change. */
    public Holders holders() {
        return holders;
    }

    /** One of those that may use the volume, another one each time. */
    private SessionClient session() {
        return holder().session();
    }

    private Holder holder() {
        List<Holder> all = holders.all();
        return all.get(Math.floorMod(turn.getAndIncrement(), all.size()));
    }

    private void chooseBlocks(Volume volume) {
        Map<PlacementGroupId, List<Integer>> extents = new TreeMap<>();
        for (int extent = 0; extent < Slot.COUNT; extent++) {
            groups.add(volume.placementGroupOfExtent(extent).value());
            extents.computeIfAbsent(volume.placementGroupOfExtent(extent), id -> new ArrayList<>())
                    .add(extent);
        }
        extents.forEach(
                (group, its) -> {
                    for (int block : BLOCKS_IN_EXTENT) {
                        sessionBlocks.add(firstBlock(its.get(SESSION_EXTENT)) + block);
                        directBlocks.add(firstBlock(its.get(DIRECT_EXTENT)) + block);
                    }
                    for (int block = 0; block < BLOCKS_PER_EXTENT; block++) {
                        coldBlocks.add(firstBlock(its.get(COLD_EXTENT)) + block);
                    }
                    otherExtents.put(group, its.subList(COLD_EXTENT + 1, its.size()));
                });
    }

    private static long firstBlock(int extent) {
        return (long) extent * BLOCKS_PER_EXTENT;
    }

    /** The blocks that are read only, since they were written once: they come to lie in files. */
    public List<Long> coldBlocks() {
        return List.copyOf(coldBlocks);
    }

    /** The placement group in which a block lies. */
    public int groupOf(long block) {
        return groups.get((int) (block / BLOCKS_PER_EXTENT % Slot.COUNT));
    }

    /** Writes the cold blocks anew. */
    void renewColdBlocks() throws InterruptedException {
        Awaiting.all(
                coldBlocks.stream().map(session()::write).toList(),
                "the cold blocks to be written");
    }

    /**
     * Writes to every placement group, and reads every register; returns the groups that refused
     * with NO_SPACE. Fails with {@link ChaosException} if anything else failed.
     */
    public Set<Integer> refusingGroups() throws InterruptedException {
        Set<Integer> refusing = new ConcurrentSkipListSet<>();
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (long block : sessionBlocks) {
            calls.add(
                    session()
                            .write(block)
                            .exceptionally(
                                    failure -> {
                                        if (!SessionClient.isRefusal(failure)) {
                                            throw new CompletionException(failure);
                                        }
                                        refusing.add(groupOf(block));
                                        return null;
                                    }));
        }
        readBySession().forEach(block -> calls.add(session().read(block)));
        directBlocks.forEach(block -> calls.add(holder().direct().readUntilAnswered(block)));
        Awaiting.all(calls, "writes to be taken or refused, and reads to be answered");
        return refusing;
    }

    private List<Long> readBySession() {
        return Stream.concat(sessionBlocks.stream(), coldBlocks.stream()).toList();
    }

    private List<Long> allBlocks() {
        return Stream.concat(readBySession().stream(), directBlocks.stream()).toList();
    }

    /** Writes so much to one placement group, beside the registers: its log grows. */
    public void fill(PlacementGroupId group, long bytes) throws InterruptedException {
        fill(group, bytes, EXTENT_BYTES);
    }

    /**
     * The same by writes of a size.
     *
     * @param writeBytes a part of 64 KiB
     */
    public void fill(PlacementGroupId group, long bytes, int writeBytes)
            throws InterruptedException {
        List<Integer> extents = otherExtents.get(group);
        for (long done = 0; done < bytes; ) {
            List<CompletableFuture<Void>> calls = new ArrayList<>();
            for (int extent : extents) {
                for (int at = 0; at < EXTENT_BYTES; at += writeBytes) {
                    long block = firstBlock(extent) + at / Block.BYTES;
                    calls.add(session().writeBallast(block, writeBytes));
                }
                done += EXTENT_BYTES;
            }
            Awaiting.all(calls, "ballast to be written");
        }
    }

    /** Writes ballast to many different blocks of a placement group: its state grows. */
    public void spread(PlacementGroupId group) throws InterruptedException {
        for (int row = 1; row < EXTENTS_PER_SLOT; row++) {
            List<CompletableFuture<Void>> calls = new ArrayList<>();
            for (int slot : otherExtents.get(group)) {
                calls.add(
                        session().writeBallast(firstBlock(row * Slot.COUNT + slot), EXTENT_BYTES));
            }
            Awaiting.all(calls, "ballast to be written");
        }
    }

    private void startLanes(Holder holder) {
        for (int i = 0; i < SESSION_WRITERS; i++) {
            sessionLane(holder, sessionBlocks, holder.session()::write, WRITE_PAUSE_MS);
        }
        List<Long> all = allBlocks();
        for (int i = 0; i < SESSION_READERS; i++) {
            sessionLane(holder, readBySession(), holder.session()::read, READ_PAUSE_MS);
        }
        for (int i = 0; i < DIRECT_WRITERS; i++) {
            directWrites(holder, WRITE_PAUSE_MS);
        }
        for (int i = 0; i < DIRECT_READERS; i++) {
            directReads(holder, all);
        }
    }

    /** One call after the other, until the attachment is over. */
    private void sessionLane(
            Holder holder,
            List<Long> blocks,
            LongFunction<CompletableFuture<Void>> call,
            int pauseMs) {
        afterPause(
                pauseMs,
                () -> {
                    if (!holder.isClosed()) {
                        call.apply(oneOf(blocks))
                                .whenComplete(
                                        (done, failure) -> {
                                            if (failure == null
                                                    || SessionClient.isRefusal(failure)) {
                                                sessionLane(holder, blocks, call, pauseMs);
                                            }
                                        });
                    }
                });
    }

    /** One call after the other, fenced or not. */
    private void directWrites(Holder holder, int pauseMs) {
        afterPause(
                pauseMs,
                () -> {
                    if (!holder.isClosed()) {
                        holder.direct()
                                .write(oneOf(directBlocks))
                                .whenComplete(
                                        (done, failure) ->
                                                directWrites(
                                                        holder,
                                                        failure == null
                                                                ? WRITE_PAUSE_MS
                                                                : FENCED_PAUSE_MS));
                    }
                });
    }

    /** At a fixed rate, whether they are answered or not. */
    private void directReads(Holder holder, List<Long> blocks) {
        afterPause(
                READ_PAUSE_MS,
                () -> {
                    if (!holder.isClosed()) {
                        holder.direct().read(oneOf(blocks));
                        directReads(holder, blocks);
                    }
                });
    }

    /** The pause is longer where several share the work. */
    private void afterPause(int maxMs, Runnable call) {
        int pauseMs = random.nextInt(maxMs * holders.all().size());
        pace.after(pauseMs, () -> afterCalm((CALM_PAUSES - 1) * pauseMs, call));
    }

    /** Waits in steps, so that the full load is back as soon as the calm ends or leaders change. */
    private void afterCalm(int leftMs, Runnable call) {
        if (leftMs <= 0
                || !calm
                || holders.all().stream().anyMatch(each -> each.direct().seesLeadersChange())) {
            call.run();
        } else {
            pace.after(
                    Math.min(leftMs, CALM_STEP_MS), () -> afterCalm(leftMs - CALM_STEP_MS, call));
        }
    }

    @Override
    public void setCalm(boolean calm) {
        this.calm = calm;
    }

    private long oneOf(List<Long> blocks) {
        return blocks.get(random.nextInt(blocks.size()));
    }

    @Override
    public void confirmAll() throws InterruptedException {
        pace.failure()
                .ifPresent(
                        e -> {
                            throw new ChaosException("the workload itself failed: " + e, e);
                        });
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        for (long block : sessionBlocks) {
            calls.add(session().write(block).thenCompose(written -> session().read(block)));
        }
        for (long block : directBlocks) {
            DirectClient direct = holder().direct();
            calls.add(direct.write(block).thenCompose(written -> direct.readUntilAnswered(block)));
        }
        for (long block : coldBlocks) {
            calls.add(session().read(block));
        }
        Awaiting.all(calls, "every register to be written and read");
    }

    @Override
    public void close() {
        pace.close();
        holders.close();
    }
}
