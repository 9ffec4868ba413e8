package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EPOCH;
import static io.mirach.server.chunk.Commands.PG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Base;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.protocol.data.BlockStatusRequest;
import io.mirach.protocol.data.ReadReply;
import io.mirach.protocol.data.ReadRequest;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.server.Seeds;
import io.mirach.server.chunk.service.ChunkService;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.chunk.service.PeerRoom;
import io.mirach.server.store.StoreConfigs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Volumes and clones of them are written to, resized, sealed, rolled back and partly forgotten,
 * while their layers are merged in every direction and clones get free of their parents. After each
 * step, wherever a merge is, what is told to have changed between any two versions has every block
 * that differs, and none that nobody touched in between. The seed is the test's parameter; run one
 * again with {@code -Dmirach.seed=N}.
 */
class ChangesModelTest {
    private static final int STEPS = 500;
    private static final int MAX_VOLUMES = 4;
    private static final int MAX_SNAPSHOTS = 5;
    private static final int EXTENTS = 4;
    private static final int BLOCKS_PER_EXTENT = 8;
    private static final int BLOCKS = EXTENTS * BLOCKS_PER_EXTENT;
    private static final int EXTENT_BYTES = BLOCKS_PER_EXTENT * Block.BYTES;

    /** What a volume holds at one time, and which blocks were touched since the state below. */
    private static final class State {
        final Optional<State> below;
        final int[] values;
        final BitSet touched = new BitSet();
        int size;

        State(Optional<State> below, int size) {
            this.below = below;
            this.values = below.map(state -> state.values.clone()).orElse(new int[BLOCKS]);
            this.size = size;
        }

        void set(int from, int end, int value) {
            Arrays.fill(values, from, end, value);
            touched.set(from, end);
        }

        Set<State> withAllBelow() {
            Set<State> all = new HashSet<>(Set.of(this));
            below.ifPresent(state -> all.addAll(state.withAllBelow()));
            return all;
        }

        /** What was touched on the way from one state to another. */
        static BitSet touchedBetween(State one, State other) {
            Set<State> between = one.withAllBelow();
            for (State state : other.withAllBelow()) {
                if (!between.remove(state)) {
                    between.add(state);
                }
            }
            BitSet touched = new BitSet();
            between.forEach(state -> touched.or(state.touched));
            return touched;
        }
    }

    private static final class Guest {
        final VolumeId volume;
        final State first;
        final long[] sequences = new long[EXTENTS];
        final Map<Long, State> snapshots = new TreeMap<>();
        LayerId head;
        State state;
        long sizeVersion;

        Guest(VolumeId volume, LayerId head, State first) {
            this.volume = volume;
            this.head = head;
            this.first = first;
            this.state = first;
        }
    }

    /** A snapshot or a head, as it is asked for. */
    private record Version(Guest guest, LayerId layer, State state) {}

    @TempDir Path dir;
    private final List<Guest> guests = new ArrayList<>();
    private Random random;
    private RandomMerges merges;
    private Replica replica;
    private ChunkService service;
    private long nextId = 100;
    private int merged;
    private int rolledBack;
    private int freed;

    static List<Long> seeds() {
        return Seeds.upTo(6);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("slow")
    void allThatDiffersIsToldAndNothingThatWasNotTouched(long seed) {
        random = new Random(seed);
        merges = new RandomMerges(random);
        replica = new Replica(dir, StoreConfigs.unflushed());
        service =
                new ChunkService(
                        new ChunkServiceConfig(1 << 20, 1 << 20, 1, 100, 4),
                        new PeerRoom(() -> 0),
                        (volume, layer) -> CompletableFuture.completedFuture(Optional.empty()),
                        ByteBufAllocator.DEFAULT);
        try {
            serve();
            open(Optional.empty(), new State(Optional.empty(), BLOCKS));
            // With less than that it shows nothing.
            for (int step = 0;
                    step < STEPS || merged < 50 || rolledBack == 0 || freed == 0;
                    step++) {
                assertThat(step).as("steps until all has happened").isLessThan(20 * STEPS);
                change();
                compareAny();
            }
            compareAll();
        } finally {
            service.close();
            replica.close();
        }
    }

    private void serve() {
        service.serve(Replica.DIR, PG, new DirectLog(replica), replica.machine);
    }

    private void change() {
        Guest guest = any(guests);
        switch (random.nextInt(40)) {
            case 0, 1, 2, 3, 4 -> seal(guest, Optional.empty());
            case 5, 6 -> rollBack(guest);
            case 7, 8, 9 -> forget(guest);
            case 10 -> cloneOf(guest);
            case 11 -> flatten(guest);
            case 12 -> resize(guest);
            case 13 -> drop(guest);
            case 14 -> {
                replica.restart();
                serve();
            }
            case 15, 16, 17, 18, 19, 20, 21, 22, 23, 24 -> merge();
            default -> write(guest);
        }
    }

    // ---- what changes the versions ----

    private void open(Optional<Long> parent, State first) {
        Guest guest = new Guest(new VolumeId(nextId++), new LayerId(nextId++), first);
        order(
                new GroupOrder.OpenVolume(
                        PG,
                        guest.volume,
                        EXTENT_BYTES,
                        (long) first.size * Block.BYTES,
                        Commands.allSlots(),
                        guest.head,
                        parent,
                        Optional.empty(),
                        Optional.empty()));
        order(new GroupOrder.Admit(PG, guest.volume, 1, List.of(EPOCH), List.of()));
        guests.add(guest);
    }

    private void write(Guest guest) {
        int first = random.nextInt(guest.state.size);
        int extent = first / BLOCKS_PER_EXTENT;
        int end = Math.min(guest.state.size, (extent + 1) * BLOCKS_PER_EXTENT);
        int count = 1 + random.nextInt(end - first);
        long offset = (long) first * Block.BYTES;
        int length = count * Block.BYTES;
        WriteIdentity identity =
                new WriteIdentity(
                        guest.volume,
                        EPOCH,
                        new Slot(extent),
                        ++guest.sequences[extent],
                        1,
                        guest.head);
        // Few values, so that some blocks become again what they were.
        int value = random.nextInt(4);
        boolean discards = value == 0 && random.nextBoolean();
        ByteBuf command =
                discards
                        ? Commands.zero(identity, offset, length)
                        : Commands.write(
                                identity,
                                offset,
                                Commands.filled(length, value),
                                random.nextBoolean());
        assertThat(apply(command)).isEqualTo(ErrorCode.OK);
        guest.state.set(first, first + count, value);
    }

    private void resize(Guest guest) {
        int size = 1 + random.nextInt(BLOCKS);
        order(
                new GroupOrder.ResizeVolume(
                        PG, guest.volume, ++guest.sizeVersion, (long) size * Block.BYTES));
        if (size < guest.state.size) {
            guest.state.set(size, guest.state.size, 0);
        }
        guest.state.size = size;
    }

    /**
     * @param target the snapshot that the new head rests on, if it is a rollback
     */
    private void seal(Guest guest, Optional<Long> target) {
        if (guest.snapshots.size() == MAX_SNAPSHOTS) {
            return;
        }
        LayerId newHead = new LayerId(nextId++);
        long id = guest.head.value();
        order(
                new GroupOrder.SealLayer(
                        PG,
                        guest.volume,
                        guest.head,
                        newHead,
                        id,
                        target.map(snapshot -> new Base(snapshot, newHead))));
        guest.snapshots.put(id, guest.state);
        State below = target.map(guest.snapshots::get).orElse(guest.state);
        guest.state = new State(Optional.of(below), guest.state.size);
        guest.head = newHead;
    }

    private void rollBack(Guest guest) {
        List<Long> targets =
                guest.snapshots.entrySet().stream()
                        .filter(snapshot -> snapshot.getValue().size <= guest.state.size)
                        .map(Map.Entry::getKey)
                        .toList();
        if (targets.isEmpty()) {
            return;
        }
        seal(guest, Optional.of(any(targets)));
        rolledBack++;
    }

    private void forget(Guest guest) {
        List<Long> gone = new ArrayList<>(guest.snapshots.keySet());
        guest.snapshots.keySet().removeIf(id -> random.nextBoolean());
        gone.removeAll(guest.snapshots.keySet());
        order(
                new GroupOrder.KeepSnapshots(
                        PG,
                        guest.volume,
                        guest.head.value(),
                        List.copyOf(guest.snapshots.keySet())));
        // Merging makes of them what it likes: nothing can be compared with them any more.
        Version head = new Version(guest, guest.head, guest.state);
        for (long id : gone) {
            Version old = new Version(guest, new LayerId(id), guest.state);
            assertThatThrownBy(() -> changed(old, head, Optional.empty(), BLOCKS))
                    .rootCause()
                    .isInstanceOf(MirachException.class)
                    .extracting(e -> ((MirachException) e).code())
                    .isEqualTo(ErrorCode.UNKNOWN_LAYER);
        }
    }

    private void cloneOf(Guest parent) {
        if (parent.snapshots.isEmpty() || guests.size() == MAX_VOLUMES) {
            return;
        }
        long snapshot = any(List.copyOf(parent.snapshots.keySet()));
        State below = parent.snapshots.get(snapshot);
        int size = below.size + random.nextInt(BLOCKS - below.size + 1);
        open(Optional.of(snapshot), new State(Optional.of(below), size));
    }

    private void flatten(Guest guest) {
        if (apply(Commands.order(new GroupOrder.Flatten(PG, guest.volume))) != ErrorCode.OK) {
            // From now on the clone's first state may get blocks of those below.
            guest.first.withAllBelow().forEach(state -> guest.first.touched.or(state.touched));
        }
    }

    private void drop(Guest guest) {
        if (guests.size() > 1 && apply(Commands.drop(guest.volume)) == ErrorCode.OK) {
            guests.remove(guest);
        }
    }

    // ---- what must not ----

    private void merge() {
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
            long tied = tiedVolumes();
            Optional<ByteBuf> command = merges.command(replica.machine.tables());
            if (command.isPresent() && apply(command.get()) == ErrorCode.OK) {
                merged++;
                freed += tiedVolumes() < tied ? 1 : 0;
            }
        }
    }

    private long tiedVolumes() {
        GroupTables tables = replica.machine.tables();
        return guests.stream().filter(g -> tables.tiedLayer(g.volume).isPresent()).count();
    }

    private void order(GroupOrder order) {
        assertThat(apply(Commands.order(order))).as("%s", order).isEqualTo(ErrorCode.OK);
    }

    private ErrorCode apply(ByteBuf command) {
        return replica.apply(command).get(0).code();
    }

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    // ---- what is told ----

    private List<Version> snapshots() {
        List<Version> all = new ArrayList<>();
        for (Guest guest : guests) {
            guest.snapshots.forEach(
                    (id, state) -> all.add(new Version(guest, new LayerId(id), state)));
        }
        return all;
    }

    private List<Version> versions() {
        List<Version> all = snapshots();
        guests.forEach(guest -> all.add(new Version(guest, guest.head, guest.state)));
        return all;
    }

    private void compareAny() {
        List<Version> snapshots = snapshots();
        for (int pair = 0; pair < 4 && !snapshots.isEmpty(); pair++) {
            compare(any(snapshots), any(versions()));
        }
    }

    private void compareAll() {
        for (Version to : versions()) {
            assertThat(read(to)).as("%s", to.layer()).isEqualTo(to.state().values);
            snapshots().forEach(from -> compare(from, to));
        }
    }

    private void compare(Version from, Version to) {
        // Who has it attached asks like one who has not, but not beyond its end.
        boolean attached = to.layer().equals(to.guest().head) && random.nextBoolean();
        int end = attached ? to.state().size : BLOCKS;
        BitSet changed = changed(from, to, attached ? Optional.of(EPOCH) : Optional.empty(), end);
        for (int block = 0; block < end; block++) {
            if (from.state().values[block] != to.state().values[block]) {
                assertThat(changed.get(block))
                        .as("block %d from %s to %s", block, from.layer(), to.layer())
                        .isTrue();
            }
        }
        changed.andNot(State.touchedBetween(from.state(), to.state()));
        assertThat(changed)
                .as("never touched from %s to %s", from.layer(), to.layer())
                .isEqualTo(new BitSet());
    }

    /** Asked in parts of any length, each of few runs. */
    private BitSet changed(Version from, Version to, Optional<Epoch> epoch, int end) {
        BitSet changed = new BitSet();
        long block = 0;
        while (block < end) {
            BlockRange range = new BlockRange(block, 1 + random.nextInt((int) (end - block)));
            BlockStatusReply reply =
                    service.blockStatus(
                                    new BlockStatusRequest(
                                            PG,
                                            to.guest().volume,
                                            epoch,
                                            to.layer(),
                                            range,
                                            1 + random.nextInt(8),
                                            Optional.of(from.layer()),
                                            OptionalLong.empty()))
                            .join();
            assertThat(reply.coveredEndBlock()).isGreaterThan(block);
            reply.allocated()
                    .forEach(run -> changed.set((int) run.firstBlock(), (int) run.endBlock()));
            block = reply.coveredEndBlock();
        }
        return changed;
    }

    private int[] read(Version version) {
        boolean isHead = version.layer().equals(version.guest().head);
        int[] values = new int[BLOCKS];
        for (int block = 0; block < version.state().size; block++) {
            ReadReply reply =
                    service.read(
                                    new ReadRequest(
                                            PG,
                                            version.guest().volume,
                                            isHead ? Optional.of(EPOCH) : Optional.empty(),
                                            version.layer(),
                                            block,
                                            1,
                                            Optional.empty()))
                            .join();
            values[block] = reply.data().isReadable() ? reply.data().readByte() : 0;
            reply.data().release();
        }
        return values;
    }
}
