package io.mirach.ops.chaos.backup;

import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.backup.Region;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.protocol.FutureFailure;
import io.mirach.transfer.Runs;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * What is written to a volume; it follows from the seed alone. Each step changes a range, and then
 * writes its number into block 0. So a restored volume says itself which bytes it must have.
 */
record Steps(long seed) {
    private static final long REGION_BLOCKS = Block.indexOf(Region.bytesFor(1));
    private static final int BORDERS = 3;
    private static final int REACH_BLOCKS = 32;
    static final long SIZE_BYTES = BORDERS * REGION_BLOCKS * Block.BYTES + (1 << 20);

    private record Change(long firstBlock, int blocks, boolean zeroes) {}

    /** Near a border of two regions. Now and then it empties the last region. */
    private Change change(long step) {
        SplittableRandom random = new SplittableRandom(seed + step);
        long first = (1 + random.nextInt(BORDERS)) * REGION_BLOCKS - REACH_BLOCKS;
        int blocks = 1 + random.nextInt(8);
        return random.nextInt(50) == 0
                ? new Change(first, 2 * REACH_BLOCKS, true)
                : new Change(
                        first + random.nextInt(2 * REACH_BLOCKS - blocks),
                        blocks,
                        random.nextInt(5) == 0);
    }

    /** Step 0 stands for zeroes. */
    private byte[] content(long step, long block) {
        byte[] bytes = new byte[Block.BYTES];
        if (step > 0) {
            new SplittableRandom(seed + (step << 20) + block).nextBytes(bytes);
            ByteBuffer.wrap(bytes).putLong(step);
        }
        return bytes;
    }

    void write(long step, VolumeIo volume) throws InterruptedException {
        Change change = change(step);
        long offset = change.firstBlock() * Block.BYTES;
        FutureFailure.await(
                change.zeroes()
                        ? volume.writeZeroes(
                                offset, (long) change.blocks() * Block.BYTES, step % 2 == 0)
                        : volume.write(
                                offset,
                                Unpooled.wrappedBuffer(
                                        IntStream.range(0, change.blocks())
                                                .mapToObj(
                                                        i -> content(step, change.firstBlock() + i))
                                                .toArray(byte[][]::new))));
        FutureFailure.await(volume.write(0, Unpooled.wrappedBuffer(content(step, 0))));
    }

    /** For each block, the step that wrote it last. */
    private Map<Long, Long> writers(long lastStep) {
        Map<Long, Long> writers = new HashMap<>(Map.of(0L, lastStep));
        for (long step = 1; step <= lastStep; step++) {
            Change change = change(step);
            for (int i = 0; i < change.blocks(); i++) {
                writers.put(change.firstBlock() + i, change.zeroes() ? 0 : step);
            }
        }
        return writers;
    }

    /**
     * Compares every byte, and returns the last whole step. Any blocks of the next one may be there
     * too.
     */
    long check(VolumeIo volume, long minStep, long maxStep) throws InterruptedException {
        Map<Long, byte[]> found = read(volume);
        byte[] zeroes = content(0, 0);
        long step = ByteBuffer.wrap(found.getOrDefault(0L, zeroes)).getLong();
        if (volume.sizeBytes() != SIZE_BYTES || step < minStep || step > maxStep) {
            throw new ChaosException(
                    "%s has %d bytes of step %d, not %d bytes of a step from %d to %d"
                            .formatted(
                                    volume.name(),
                                    volume.sizeBytes(),
                                    step,
                                    SIZE_BYTES,
                                    minStep,
                                    maxStep));
        }
        List<Map<Long, Long>> allowed = List.of(writers(step), writers(step + 1));
        allowed.get(0).keySet().forEach(block -> found.putIfAbsent(block, zeroes));
        found.forEach(
                (block, bytes) -> {
                    if (allowed.stream()
                            .noneMatch(
                                    writers ->
                                            Arrays.equals(
                                                    bytes,
                                                    content(
                                                            writers.getOrDefault(block, 0L),
                                                            block)))) {
                        throw new ChaosException(
                                "block %d of %s is not that of step %d"
                                        .formatted(block, volume.name(), step));
                    }
                });
        return step;
    }

    private static Map<Long, byte[]> read(VolumeIo volume) throws InterruptedException {
        Map<Long, byte[]> found = new HashMap<>();
        Runs runs = Runs.allocated(volume, new BlockRange(0, Block.indexOf(volume.sizeBytes())));
        for (BlockRange run = runs.next(); run != null; run = runs.next()) {
            ByteBuf data =
                    FutureFailure.await(
                            volume.read(
                                    run.firstBlock() * Block.BYTES,
                                    Math.toIntExact(
                                            (run.endBlock() - run.firstBlock()) * Block.BYTES)));
            for (long block = run.firstBlock(); data.isReadable(); block++) {
                found.put(block, ByteBufUtil.getBytes(data.readSlice(Block.BYTES)));
            }
            data.release();
        }
        return found;
    }
}
