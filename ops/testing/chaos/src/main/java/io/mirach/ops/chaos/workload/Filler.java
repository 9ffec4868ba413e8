package io.mirach.ops.chaos.workload;

import static io.mirach.ops.chaos.workload.ClientCalls.result;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.RegisterValue;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Fills the disks of three nodes with one volume, and overwrites it at random beside the workload.
 * The blocks of both share segments, so the cleaner moves them while faults strike. No write may
 * fail. Its methods are called by one thread.
 */
public final class Filler implements AutoCloseable {
    /** How large each disk is, and how much of its file system the volume takes. */
    public record Level(int diskMib, int livePercent) {}

    /** Concurrent requests of one length. */
    private record Batch(List<Integer> firsts, int blocks) {}

    private static final String NAME = "filler";
    private static final int MIB_BLOCKS = (1 << 20) / Block.BYTES;
    private static final int DEPTH = 8;
    private static final int MAX_WRITE_BLOCKS = 32;
    private static final int REPORT_BLOCKS = 512 * MIB_BLOCKS;
    // At most 5 MiB/s, which leaves the workload its share.
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final Cluster cluster;
    private final Random random;
    private final Consumer<String> progress;
    private final MirachClient client;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private AttachedVolume volume;
    private Future<Long> overwriting;
    // How often each block was written. Confined to the executor while that overwrites.
    private int[] versions;
    private volatile boolean ending;

    public Filler(Cluster cluster, long seed, Consumer<String> progress)
            throws InterruptedException {
        this.cluster = cluster;
        this.random = new Random(seed);
        this.progress = progress;
        MirachClientConfig config =
                MirachClientConfig.of(
                        cluster.endpoints(), NAME, "chaos", UUID.randomUUID().toString());
        this.client = result(MirachClients.connect(config.with(cluster.credentialsOf(NAME))));
    }

    /** Returns when a whole disk's worth is written, so the cleaner must be at work. */
    public void start(int livePercent) throws InterruptedException {
        long diskMib =
                cluster.nodes().get(0).smallDisk().mountPoint().toFile().getTotalSpace() >> 20;
        int mib = Math.toIntExact(diskMib * livePercent / 100 / DEPTH * DEPTH);
        versions = new int[mib * MIB_BLOCKS];
        cluster.createVolume(NAME, (long) mib << 20, Volume.DEFAULT_EXTENT_BYTES);
        volume = result(client.attach(NAME, Attachment.Mode.READ_WRITE));
        for (long done = 0; done < diskMib * MIB_BLOCKS; ) {
            long before = done;
            done += write(done < versions.length ? inOrder((int) done) : atRandom(MIB_BLOCKS));
            if (done / REPORT_BLOCKS > before / REPORT_BLOCKS) {
                progress.accept(
                        "the filler wrote %d of %d MiB".formatted(done / MIB_BLOCKS, diskMib));
            }
        }
        progress.accept("%d of %d MiB are live".formatted(mib, diskMib));
        overwriting = thread.submit(this::overwriteUntilTheEnd);
    }

    private static Batch inOrder(int first) {
        return new Batch(
                IntStream.range(0, DEPTH).mapToObj(i -> first + i * MIB_BLOCKS).toList(),
                MIB_BLOCKS);
    }

    /** Each request has its own part of the volume, since overlapping ones have no order. */
    private Batch atRandom(int blocks) {
        int part = versions.length / DEPTH;
        return new Batch(
                IntStream.range(0, DEPTH)
                        .mapToObj(i -> i * part + random.nextInt(part - blocks + 1))
                        .toList(),
                blocks);
    }

    private long overwriteUntilTheEnd() throws InterruptedException {
        long blocks = 0;
        while (!ending) {
            Batch batch = atRandom(1 + random.nextInt(MAX_WRITE_BLOCKS));
            // The writes would hide a block that was lost.
            verify(batch);
            blocks += write(batch);
            cluster.clock().pause(PAUSE);
        }
        return blocks;
    }

    /** Returns the number of blocks. */
    private int write(Batch batch) throws InterruptedException {
        for (Future<?> call :
                batch.firsts().stream().map(first -> write(first, batch.blocks())).toList()) {
            result(call);
        }
        return DEPTH * batch.blocks();
    }

    private Future<?> write(int first, int blocks) {
        ByteBuf content = Unpooled.wrappedBuffer(new byte[blocks * Block.BYTES]).clear();
        for (int block = first; block < first + blocks; block++) {
            content.writeBytes(RegisterValue.encode(block, ++versions[block]));
        }
        return volume.write((long) first * Block.BYTES, content);
    }

    private void verify(Batch batch) throws InterruptedException {
        List<Future<ByteBuf>> reads = new ArrayList<>();
        for (long first : batch.firsts()) {
            reads.add(volume.read(first * Block.BYTES, batch.blocks() * Block.BYTES));
        }
        for (int i = 0; i < DEPTH; i++) {
            verify(batch.firsts().get(i), batch.blocks(), result(reads.get(i)));
        }
    }

    private void verify(int first, int blocks, ByteBuf content) {
        try {
            for (int block = first; block < first + blocks; block++) {
                OptionalLong found = RegisterValue.decode(block, content.readSlice(Block.BYTES));
                if (found.isEmpty() || found.getAsLong() != versions[block]) {
                    throw new PromiseBrokenException(
                            "block %d of the filler was written %d times, and holds %s"
                                    .formatted(block, versions[block], found));
                }
            }
        } finally {
            content.release();
        }
    }

    /** Fails if a request has failed, or a block was wrong. */
    public void check() throws InterruptedException {
        if (overwriting.isDone()) {
            result(overwriting);
        }
    }

    /** Stops writing, and verifies every block. */
    public void conclude() throws InterruptedException {
        ending = true;
        progress.accept(
                "the filler overwrote "
                        + result(overwriting) / MIB_BLOCKS
                        + " MiB beside the workload");
        for (int first = 0; first < versions.length; first += DEPTH * MIB_BLOCKS) {
            verify(inOrder(first));
        }
        progress.accept("every block of the filler is right");
    }

    @Override
    public void close() {
        thread.shutdownNow();
        client.close();
    }
}
