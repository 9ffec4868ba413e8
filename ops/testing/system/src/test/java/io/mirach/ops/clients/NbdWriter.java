package io.mirach.ops.clients;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.client.NbdConnection;
import io.mirach.nbd.client.NbdErrorException;
import io.mirach.nbd.client.NbdUriParts;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps {@code depth} writes of one block in flight over NBD and remembers, per block, the newest
 * write that was acknowledged and the newest that was sent. Ends when the connection breaks. It
 * works on the connection's event loop; what it remembers is for others once it has ended.
 */
final class NbdWriter implements AutoCloseable {
    static final int BLOCK_BYTES = 4096;
    static final int BLOCK_COUNT = 4096;

    private final NbdConnection connection;
    private final Random random;
    private final int firstBlock;
    private final int depth;
    private final AtomicLong acknowledgedWrites = new AtomicLong();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** By block: the number of its newest write that was acknowledged, and that was sent. */
    private final Map<Integer, Long> acknowledged = new HashMap<>();

    private final Map<Integer, Long> sent = new HashMap<>();
    private final Set<Integer> blocksInFlight = new HashSet<>();
    private long nextNumber;
    private boolean broken;

    /**
     * Connects and takes the export; the writer owns {@link #BLOCK_COUNT} blocks from {@code
     * firstBlock} on.
     */
    NbdWriter(
            NbdUriParts export,
            EventLoops loops,
            long seed,
            long firstNumber,
            int firstBlock,
            int depth) {
        this.connection = NbdConnection.open(export, loops, false).join();
        this.random = new Random(seed);
        this.nextNumber = firstNumber;
        this.firstBlock = firstBlock;
        this.depth = depth;
    }

    void start() {
        connection.loop().execute(this::fill);
    }

    long acknowledgedWrites() {
        return acknowledgedWrites.get();
    }

    Map<Integer, Long> acknowledged() {
        return acknowledged;
    }

    Map<Integer, Long> sent() {
        return sent;
    }

    /** What the write of that number puts into a block: its block and number, over and over. */
    static byte[] content(int block, long number) {
        ByteBuffer buffer = ByteBuffer.allocate(BLOCK_BYTES);
        while (buffer.hasRemaining()) {
            buffer.putLong(((long) block << 40) ^ (number * 0x9E3779B97F4A7C15L));
        }
        return buffer.array();
    }

    private void fill() {
        while (!broken && blocksInFlight.size() < depth) {
            int block = nextIdleBlock();
            long number = nextNumber++;
            sent.put(block, number);
            blocksInFlight.add(block);
            connection
                    .write(
                            (long) block * BLOCK_BYTES,
                            Unpooled.wrappedBuffer(content(block, number)),
                            false)
                    .whenComplete((done, failure) -> answered(block, number, failure));
        }
        if (broken && blocksInFlight.isEmpty()) {
            ended.complete(null);
        }
    }

    /** Two writes of one block in flight would have no order. */
    private int nextIdleBlock() {
        int block;
        do {
            block = firstBlock + random.nextInt(BLOCK_COUNT);
        } while (blocksInFlight.contains(block));
        return block;
    }

    private void answered(int block, long number, Throwable failure) {
        blocksInFlight.remove(block);
        if (failure == null) {
            acknowledged.put(block, number);
            acknowledgedWrites.incrementAndGet();
        } else if (!(failure.getCause() instanceof NbdErrorException)) {
            broken = true;
        }
        fill();
    }

    /** Waits until the connection is gone and no answer can come any more. */
    void awaitEnd() {
        ended.join();
    }

    @Override
    public void close() {
        connection.close();
    }
}
