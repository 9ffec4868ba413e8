package io.mirach.bench;

import io.mirach.model.Block;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.read.PendingRead;
import io.netty.buffer.ByteBuf;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * The store of one replica without a read cache, with a volume that was filled and then overwritten
 * at random by as many blocks as it has. At the end of each trial every byte is compared.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class OldVolumeBenchmark {
    private static final int WRITES_PER_ENTRY = 16;
    private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    // The segments that are being written, by the benchmark and by the cleaner.
    private static final long OPEN_BYTES = 16 << 20;

    @Param("64")
    int workingSetMiB;

    private final SplittableRandom random = new SplittableRandom(1);
    private TemporaryFolder folder;
    private KnownBlocks known;
    private StoredVolume volume;

    /** The reads that go to the disk together. */
    @State(Scope.Benchmark)
    public static class Reads {
        /** How many, and the blocks of each. */
        @Param({"1x1", "16x1", "4x32"})
        String batch;

        private int count;
        private int blocks;

        @Setup
        public void parse() {
            count = Integer.parseInt(batch.substring(0, batch.indexOf('x')));
            blocks = Integer.parseInt(batch.substring(batch.indexOf('x') + 1));
        }
    }

    /** Makes the garbage that one cleaning takes away. */
    @State(Scope.Benchmark)
    public static class Garbage {
        @Setup(Level.Invocation)
        public void make(OldVolumeBenchmark old) {
            old.overwrite();
        }
    }

    @Setup
    public void open() throws IOException {
        StoreConfig usual = StoreConfig.defaults();
        known = new KnownBlocks(workingSetMiB << 20 >> Block.SHIFT);
        folder = new TemporaryFolder("store");
        volume =
                new StoredVolume(
                        folder.path(),
                        known.blockCount(),
                        new StoreConfig(
                                usual.blockCacheBytes(),
                                0,
                                usual.writeBufferBytes(),
                                usual.groupWriteBufferBytes(),
                                usual.blobFileBytes(),
                                usual.backgroundJobs(),
                                usual.maxOpenFiles(),
                                usual.reclaimBytesPerSecond(),
                                usual.defragmentAfter(),
                                usual.flushOnClose()));
        volume.fill(known);
        overwrite();
        volume.checkpoint();
    }

    private void overwrite() {
        for (int done = 0; done < known.blockCount(); done += WRITES_PER_ENTRY) {
            volume.applyEntry(
                    known, random.ints(WRITES_PER_ENTRY, 0, known.blockCount()).toArray(), 1);
        }
    }

    /** One batch of reads at random places, from the disk, every block's checksum verified. */
    @Benchmark
    public void coldRead(Reads reads) {
        ReadBatch batch = new ReadBatch();
        int[] places = random.ints(reads.count, 0, known.blockCount() / reads.blocks).toArray();
        List<PendingRead> begun = new ArrayList<>();
        for (int place : places) {
            begun.add(volume.begin(place * reads.blocks, reads.blocks, batch));
        }
        batch.run();
        for (int i = 0; i < places.length; i++) {
            ByteBuf data = begun.get(i).finish().data();
            try {
                known.checkStart(places[i] * reads.blocks, reads.blocks, data);
            } finally {
                data.release();
            }
        }
    }

    /** One block whose place has to be read from RocksDB, and whose segment has to be opened. */
    @Benchmark
    @Fork(
            value = 1,
            jvmArgsPrepend = {"-Dmirach.stripeRecords=4", "-Dmirach.openSegments=1"})
    public void readMissingTheIndex() {
        int block = random.nextInt(known.blockCount());
        ByteBuf data = volume.read(block, 1);
        try {
            known.checkStart(block, 1, data);
        } finally {
            data.release();
        }
    }

    /** From a checkpoint after such overwriting until the segments hold twice what lives. */
    @Benchmark
    public void clean(Garbage made) {
        File segments = folder.path().resolve("segments").toFile();
        while (bytesOf(segments) > 2L * known.blockCount() * Block.BYTES + OPEN_BYTES) {
            volume.checkpoint();
            LockSupport.parkNanos(LOOK_NANOS);
        }
    }

    private static long bytesOf(File file) {
        File[] within = file.listFiles();
        return within == null
                ? file.length()
                : Arrays.stream(within).mapToLong(OldVolumeBenchmark::bytesOf).sum();
    }

    @TearDown
    public void checkAndClose() throws IOException, InterruptedException {
        try (TemporaryFolder removed = folder;
                KnownBlocks expected = known;
                StoredVolume stored = volume) {
            stored.check(expected);
        }
    }
}
