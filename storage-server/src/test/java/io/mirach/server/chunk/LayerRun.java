package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Base;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.TestRecords;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.copy.StateDigests;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.read.AllocatedRuns;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** The users, leaders, readers and replicas of {@link LayerModelTest}, and their random steps. */
final class LayerRun implements AutoCloseable {
    private static final int MAX_VOLUMES = 4;
    private static final int MAX_SNAPSHOTS = 4;
    private static final int SLOW_CHAINS = 3;
    private static final int EXTENTS = 3;
    private static final int BLOCKS_PER_EXTENT = 8;
    private static final int EXTENT_BYTES = BLOCKS_PER_EXTENT * Block.BYTES;
    private static final int SIZE_BYTES = EXTENTS * EXTENT_BYTES;

    // To look for leaks takes most of the time, and every read here is let go at once.
    private static final ByteBufAllocator UNTRACED = new UnpooledByteBufAllocator(true, true);

    /** A volume, and what each of its versions holds. */
    static final class Guest {
        final VolumeId volume;
        final long[] sequences = new long[EXTENTS];
        final Map<Long, RandomWriter.Model> snapshots = new TreeMap<>();
        // What slow readers took, oldest first.
        final List<List<LayerId>> chains = new ArrayList<>();
        LayerId head;
        RandomWriter.Model model;

        Guest(VolumeId volume, LayerId head, RandomWriter.Model model) {
            this.volume = volume;
            this.head = head;
            this.model = model;
        }
    }

    final Random random;
    final RandomMerges merges;
    final Replica first;
    final Replica lagging;
    final Replica imported;
    final PagedCopy pages;
    final List<Guest> guests = new ArrayList<>();
    final List<ByteBuf> sent = new ArrayList<>();
    final List<ByteBuf> delayed = new ArrayList<>();
    final Set<VolumeId> flattened = new HashSet<>();
    long nextId = 100;
    long nowNanos;
    Optional<MergePlan> plan = Optional.empty();
    int merged;
    int imports;

    LayerRun(Path dir, long seed) {
        first = new Replica(dir.resolve("first"), StoreConfigs.unflushed());
        lagging = new Replica(dir.resolve("lagging"), StoreConfigs.unflushed());
        imported = new Replica(dir.resolve("imported"), StoreConfigs.unflushed());
        random = new Random(seed);
        merges = new RandomMerges(random);
        pages = new PagedCopy(random, first, imported);
        open();
    }

    // ---- the users ----

    void open() {
        LayerId head = new LayerId(nextId++);
        VolumeId volume = new VolumeId(nextId++);
        apply(
                Commands.order(
                        TestRecords.openVolume(
                                Commands.PG,
                                volume,
                                EXTENT_BYTES,
                                SIZE_BYTES,
                                Commands.allSlots(),
                                head)),
                Commands.admit(volume, 1, Commands.EPOCH));
        guests.add(new Guest(volume, head, new RandomWriter.Model(SIZE_BYTES)));
    }

    void write() {
        write(any(guests), random.nextInt(3) == 0);
    }

    void write(Guest guest, boolean zeroes) {
        int extent = random.nextInt(EXTENTS);
        int from = random.nextInt(EXTENT_BYTES);
        int length = 1 + random.nextInt(EXTENT_BYTES - from);
        if (random.nextInt(4) > 0) {
            from &= -Block.BYTES;
            length = Math.min((length | (Block.BYTES - 1)) + 1, EXTENT_BYTES - from);
        }
        int offset = extent * EXTENT_BYTES + from;
        WriteIdentity identity =
                new WriteIdentity(
                        guest.volume,
                        Commands.EPOCH,
                        new Slot(extent),
                        ++guest.sequences[extent],
                        1,
                        guest.head);
        if (zeroes) {
            guest.model.zero(offset, length);
            apply(Commands.zero(identity, offset, length));
        } else {
            byte[] data = Commands.filled(length, 1 + random.nextInt(255));
            boolean keepZeroes = random.nextInt(8) == 0;
            if (random.nextInt(6) == 0) {
                Arrays.fill(data, (byte) 0);
            }
            guest.model.write(offset, data, keepZeroes);
            apply(Commands.write(identity, offset, data, keepZeroes));
        }
    }

    void writeMuch(Guest guest) {
        for (int i = 0; i < 3 * EXTENTS; i++) {
            write(guest, false);
        }
    }

    /** Shrinks a volume, and gives it its size back. */
    void cut(Guest guest) {
        int end = Block.BYTES * (1 + random.nextInt(SIZE_BYTES / Block.BYTES - 1));
        for (int size : new int[] {end, SIZE_BYTES}) {
            var order = new GroupOrder.ResizeVolume(Commands.PG, guest.volume, nextId++, size);
            assertThat(apply(Commands.order(order))).isEqualTo(ErrorCode.OK);
        }
        guest.model.zero(end, SIZE_BYTES - end);
    }

    void seal(Guest guest) {
        if (guest.snapshots.size() == MAX_SNAPSHOTS) {
            forget(guest);
        }
        LayerId newHead = new LayerId(nextId++);
        long id = guest.head.value();
        guest.snapshots.put(id, guest.model.copy());
        apply(
                Commands.order(
                        new GroupOrder.SealLayer(
                                Commands.PG,
                                guest.volume,
                                guest.head,
                                newHead,
                                id,
                                Optional.empty())));
        guest.head = newHead;
    }

    void rollBack(Guest guest) {
        if (guest.snapshots.isEmpty() || guest.snapshots.size() == MAX_SNAPSHOTS) {
            return;
        }
        long target = any(List.copyOf(guest.snapshots.keySet()));
        LayerId newHead = new LayerId(nextId++);
        long id = guest.head.value();
        GroupOrder order =
                new GroupOrder.SealLayer(
                        Commands.PG,
                        guest.volume,
                        guest.head,
                        newHead,
                        id,
                        Optional.of(new Base(target, newHead)));
        assertThat(apply(Commands.order(order))).isEqualTo(ErrorCode.OK);
        guest.snapshots.put(id, guest.model);
        guest.model = guest.snapshots.get(target).copy();
        guest.head = newHead;
    }

    void forget(Guest guest) {
        guest.snapshots.keySet().removeIf(id -> random.nextInt(3) > 0);
        apply(
                Commands.order(
                        new GroupOrder.KeepSnapshots(
                                Commands.PG,
                                guest.volume,
                                guest.head.value(),
                                List.copyOf(guest.snapshots.keySet()))));
    }

    void cloneOne() {
        Guest parent = any(guests);
        if (parent.snapshots.isEmpty() || guests.size() == MAX_VOLUMES) {
            return;
        }
        long snapshot = any(List.copyOf(parent.snapshots.keySet()));
        LayerId head = new LayerId(nextId++);
        VolumeId volume = new VolumeId(nextId++);
        apply(
                Commands.order(
                        new GroupOrder.OpenVolume(
                                Commands.PG,
                                volume,
                                EXTENT_BYTES,
                                SIZE_BYTES,
                                Commands.allSlots(),
                                head,
                                Optional.of(snapshot),
                                Optional.empty(),
                                Optional.empty())));
        apply(Commands.admit(volume, 1, Commands.EPOCH));
        guests.add(new Guest(volume, head, parent.snapshots.get(snapshot).copy()));
    }

    void drop(Guest guest) {
        if (guests.size() < 2) {
            return;
        }
        if (apply(Commands.drop(guest.volume)) == ErrorCode.OK) {
            guests.remove(guest);
            flattened.remove(guest.volume);
        }
    }

    void flatten(Guest guest) {
        ErrorCode answer = apply(Commands.order(new GroupOrder.Flatten(Commands.PG, guest.volume)));
        if (answer == ErrorCode.OK) {
            assertThat(first.machine.tables().tiedLayer(guest.volume)).isEmpty();
            flattened.remove(guest.volume);
        } else {
            assertThat(answer).isEqualTo(ErrorCode.VOLUME_NOT_READY);
            flattened.add(guest.volume);
        }
    }

    // ---- the leaders ----

    /** Some leader, which may be behind, goes on with what there is. */
    void merge() {
        Replica leader = random.nextInt(3) == 0 ? lagging : first;
        int left = random.nextInt(12);
        while (left-- > 0) {
            if (random.nextBoolean()) {
                merges.command(leader.machine.tables()).ifPresent(this::logMerge);
            } else {
                asPlanned(leader);
            }
        }
    }

    private void asPlanned(Replica leader) {
        if (plan.isEmpty() || random.nextInt(20) == 0) {
            plan = Optional.of(new MergePlan(() -> nowNanos));
        }
        nowNanos += random.nextInt(1 << 30);
        GroupTables tables = leader.machine.tables();
        List<LayerId> candidates = plan.get().candidates(tables);
        if (!candidates.isEmpty()) {
            plan.get()
                    .next(tables, leader.machine.store(), random.nextInt(4) > 0, any(candidates))
                    .flatMap(MergePlan.Step::command)
                    .ifPresent(this::logMerge);
        }
    }

    void logMerge(ByteBuf command) {
        if (random.nextInt(8) == 0) {
            delayed.add(command);
            return;
        }
        sent.add(command.copy());
        if (apply(command) == ErrorCode.OK) {
            merged++;
        }
        if (random.nextInt(10) == 0) {
            apply(any(sent).copy());
        }
    }

    Optional<ByteBuf> anyMerge() {
        return merges.command(first.machine.tables());
    }

    /** A command comes into the log for the first time, long after it was planned. */
    void mergeLate() {
        if (!delayed.isEmpty()) {
            logMerge(delayed.remove(random.nextInt(delayed.size())));
        }
    }

    // ---- the slow readers ----

    /** What they find is thrown away, but what they leave in the caches stays. */
    void readSlowly() {
        for (Guest guest : guests) {
            List<LayerId> now = volume(first, guest.volume).chain();
            if (!guest.chains.contains(now)) {
                guest.chains.add(now);
            }
            if (guest.chains.size() > SLOW_CHAINS) {
                guest.chains.remove(0);
            }
            content(first, any(guest.chains));
        }
    }

    // ---- the replicas ----

    List<Replica> replicas() {
        return List.of(first, lagging, imported);
    }

    void crash() {
        Replica replica = any(replicas());
        if (replica != lagging) {
            pages.giveUp();
        }
        if (random.nextBoolean()) {
            replica.machine.checkpoint();
        }
        replica.restart();
    }

    void follow() {
        lagging.follow(first, 1 + random.nextInt(40));
        if (random.nextInt(4) == 0) {
            lagging.follow(first);
            requireSame(lagging);
        }
    }

    void importSome() {
        if (pages.readSome()) {
            imports++;
            imported.follow(first);
            requireSame(imported);
        }
    }

    void requireSame(Replica replica) {
        assertThat(digest(replica)).isEqualTo(digest(first));
    }

    static String digest(Replica replica) {
        try (StateExport state = replica.machine.export()) {
            return StateDigests.of(state);
        }
    }

    private ErrorCode apply(ByteBuf... commands) {
        List<ChunkReply> replies = first.apply(commands);
        return replies.get(0).code();
    }

    <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    void requireModels(Replica replica) {
        PlainTables.requireSame(replica.machine.tables(), replica.machine.store().tables());
        for (Guest guest : guests) {
            VolumeState state = volume(replica, guest.volume);
            requireEqual(replica, state.chain(), guest.model);
            assertThat(state.snapshots().keySet()).isEqualTo(guest.snapshots.keySet());
            guest.snapshots.forEach(
                    (id, model) ->
                            requireEqual(
                                    replica,
                                    replica.machine
                                            .tables()
                                            .snapshotChain(state, new LayerId(id))
                                            .orElseThrow(),
                                    model));
        }
    }

    /** Merges on until only what is needed is left. */
    void settle() {
        mergeAll();
        for (VolumeId volume : flattened) {
            // An order that finds its layer busy is to be given again.
            while (apply(Commands.order(new GroupOrder.Flatten(Commands.PG, volume)))
                    != ErrorCode.OK) {
                mergeAll();
            }
        }
        mergeAll();
        GroupTables tables = first.machine.tables();
        flattened.forEach(volume -> assertThat(tables.tiedLayer(volume)).isEmpty());
    }

    private void mergeAll() {
        MergePlan last = new MergePlan(() -> nowNanos);
        boolean any = true;
        while (any) {
            any = false;
            nowNanos += 1L << 40;
            for (LayerId layer : last.candidates(first.machine.tables())) {
                any |= goOn(last, layer);
            }
        }
        assertThat(last.waitingBlocks()).isZero();
        GroupTables tables = first.machine.tables();
        for (LayerRecord layer : RandomMerges.unwanted(tables)) {
            List<LayerId> children = tables.childrenOf(layer.layer());
            boolean stays = children.size() > 1 || !tables.layer(children.get(0)).get().sealed();
            assertThat(stays).as("%s stays below %s", layer, children).isTrue();
        }
    }

    private boolean goOn(MergePlan last, LayerId layer) {
        boolean any = false;
        while (true) {
            GroupTables tables = first.machine.tables();
            Optional<MergePlan.Step> step = last.next(tables, first.machine.store(), true, layer);
            if (step.isEmpty()) {
                return any;
            }
            if (step.get().command().isPresent()) {
                any = true;
                assertThat(apply(step.get().command().get())).isEqualTo(ErrorCode.OK);
            }
        }
    }

    @Override
    public void close() {
        pages.giveUp();
        replicas().forEach(Replica::close);
        sent.forEach(ByteBuf::release);
        delayed.forEach(ByteBuf::release);
    }

    private static VolumeState volume(Replica replica, VolumeId volume) {
        return replica.machine.tables().volume(volume).orElseThrow();
    }

    private static byte[] content(Replica replica, List<LayerId> chain) {
        byte[] actual = new byte[SIZE_BYTES];
        int perExtent = BLOCKS_PER_EXTENT;
        for (int first = 0; first < SIZE_BYTES / Block.BYTES; first += perExtent) {
            BlocksRead read =
                    replica.machine.store().read(chain, perExtent, first, perExtent, UNTRACED);
            BitSet present = BitSet.valueOf(read.present());
            int next = read.data().readerIndex();
            for (int i = present.nextSetBit(0); i >= 0; i = present.nextSetBit(i + 1)) {
                read.data().getBytes(next, actual, (first + i) * Block.BYTES, Block.BYTES);
                next += Block.BYTES;
            }
            read.data().release();
        }
        return actual;
    }

    private static void requireEqual(
            Replica replica, List<LayerId> chain, RandomWriter.Model model) {
        assertThat(Arrays.mismatch(content(replica, chain), model.bytes))
                .as("first byte that differs")
                .isEqualTo(-1);
        AllocatedRuns runs =
                replica.machine
                        .store()
                        .allocated(
                                chain,
                                BLOCKS_PER_EXTENT,
                                new BlockRange(0, SIZE_BYTES / Block.BYTES),
                                1000);
        BitSet reported = new BitSet();
        runs.runs().forEach(run -> reported.set((int) run.firstBlock(), (int) run.endBlock()));
        assertThat(reported).isEqualTo(model.allocated);
    }
}
