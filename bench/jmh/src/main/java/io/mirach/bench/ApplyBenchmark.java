package io.mirach.bench;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.data.WriteIdentity;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.raft.CommittedEntry;
import io.mirach.server.chunk.ChunkCommandCodec;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.DamageListener;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.StoreMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * What a replica's state machine takes to apply an entry of one random 4 KiB write. Writing the log
 * and checkpoints are not timed. At the end, every byte is compared with what was written.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@OperationsPerInvocation(ApplyBenchmark.ENTRIES)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class ApplyBenchmark {
    static final int ENTRIES = 32;
    private static final int ENTRIES_PER_CHECKPOINT = 1 << 16;
    private static final int BLOCKS_PER_EXTENT = Volume.DEFAULT_EXTENT_BYTES / Block.BYTES;
    private static final PlacementGroupId GROUP = new PlacementGroupId(1);
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final Epoch EPOCH = new Epoch(1);
    private static final LayerId HEAD = new LayerId(1);

    @Param("256")
    int workingSetMiB;

    private final SplittableRandom random = new SplittableRandom(1);
    private final long[] sequences = new long[Slot.COUNT];
    private final List<CommittedEntry> entries = new ArrayList<>();
    private TemporaryFolder folder;
    private KnownBlocks known;
    private PlainLog log;
    private StoreMemory memory;
    private ChunkStores stores;
    private ChunkStateMachine machine;

    @Setup
    public void open() throws IOException {
        known = new KnownBlocks(workingSetMiB << 20 >> Block.SHIFT);
        folder = new TemporaryFolder("apply");
        log = new PlainLog(folder.path());
        memory = new StoreMemory(StoreConfig.defaults());
        stores = ChunkStores.open(folder.path().resolve("store"), memory);
        machine =
                new ChunkStateMachine(
                        new UUID(1, 1), stores, new NoDamage(), (group, order, state) -> {});
        machine.opened(List.of());
        List<Integer> slots = IntStream.range(0, Slot.COUNT).boxed().toList();
        order(
                new GroupOrder.OpenVolume(
                        GROUP,
                        VOLUME,
                        Volume.DEFAULT_EXTENT_BYTES,
                        (long) workingSetMiB << 20,
                        slots,
                        HEAD,
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()));
        order(new GroupOrder.Admit(GROUP, VOLUME, 1, List.of(EPOCH), List.of()));
        for (int block = 0; block < known.blockCount(); block++) {
            apply(write(block));
        }
    }

    @Setup(Level.Invocation)
    public void logWrites() throws IOException {
        if (machine.appliedPosition().index() - machine.durablePosition().index()
                >= ENTRIES_PER_CHECKPOINT) {
            machine.checkpoint();
        }
        entries.clear();
        while (entries.size() < ENTRIES) {
            entries.add(write(random.nextInt(known.blockCount())));
        }
    }

    /** Each entry by itself. */
    @Benchmark
    public void leader() {
        entries.forEach(this::apply);
    }

    /** All as one run. */
    @Benchmark
    public void follower() {
        machine.applyAll(entries);
    }

    private void apply(CommittedEntry entry) {
        machine.apply(entry.position(), entry.commands(), entry.place());
    }

    private void order(GroupOrder order) throws IOException {
        apply(log.append(ChunkCommandCodec.encode(order, ByteBufAllocator.DEFAULT)));
    }

    private CommittedEntry write(int block) throws IOException {
        int content = known.draw();
        known.wrote(block, 1, content);
        Slot slot = Slot.ofExtent(block / BLOCKS_PER_EXTENT);
        long sequence = ++sequences[slot.index()];
        WriteRequest request =
                new WriteRequest(
                        GROUP,
                        new WriteIdentity(VOLUME, EPOCH, slot, sequence, sequence, HEAD),
                        (long) block << Block.SHIFT,
                        false,
                        false,
                        new int[] {known.crc(content)},
                        known.run(content, 1));
        return log.append(ChunkCommandCodec.encode(request, ByteBufAllocator.DEFAULT));
    }

    @TearDown
    public void checkAndClose() throws IOException {
        try (TemporaryFolder removed = folder;
                KnownBlocks expected = known;
                StoreMemory freed = memory;
                ChunkStores closed = stores;
                ChunkStateMachine replica = machine) {
            int count = KnownBlocks.MAX_RUN_BLOCKS;
            for (int block = 0; block < expected.blockCount(); block += count) {
                ByteBuf data =
                        replica.store()
                                .read(
                                        List.of(HEAD),
                                        BLOCKS_PER_EXTENT,
                                        block,
                                        count,
                                        ByteBufAllocator.DEFAULT)
                                .data();
                try {
                    expected.check(block, count, data);
                } finally {
                    data.release();
                }
            }
        }
    }

    private static final class NoDamage implements DamageListener {
        @Override
        public void damaged(UUID group, LayerId layer, long block, String how) {
            throw new IllegalStateException(how);
        }

        @Override
        public void recordsDamaged(UUID group, String how) {
            throw new IllegalStateException(how);
        }

        @Override
        public void mayDiffer(UUID group, String why) {
            throw new IllegalStateException(why);
        }
    }
}
