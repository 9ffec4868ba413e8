package io.mirach.ops.chaos.workload;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.Block;
import io.mirach.nbd.client.NbdClient;
import io.mirach.nbd.client.NbdErrorException;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.ops.chaos.cluster.BlockDevice;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;

/** An export, over one NBD connection. One call at a time; may be closed by any thread. */
public final class NbdDisk implements BlockDevice, AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int PIECE_BYTES = 256 << 10;

    private final NbdClient client;

    private interface Call<T> {
        T make() throws InterruptedException;
    }

    /** Connects; fails with {@link DeviceGoneException} if nobody is there. */
    public NbdDisk(NbdUriParts uri, EventLoops loops) throws InterruptedException {
        try {
            client = new NbdClient(uri, loops, LIMIT);
        } catch (MirachException e) {
            throw new DeviceGoneException("no connection", e);
        }
    }

    @Override
    public byte[] read(long block) throws InterruptedException {
        return call(() -> client.read(block * Block.BYTES, Block.BYTES));
    }

    /** So many blocks from the first on, in pieces. */
    public byte[] readAll(int blocks) throws InterruptedException {
        byte[] content = new byte[blocks * Block.BYTES];
        for (int offset = 0; offset < content.length; offset += PIECE_BYTES) {
            int from = offset;
            int length = Math.min(PIECE_BYTES, content.length - offset);
            byte[] piece = call(() -> client.read(from, length));
            System.arraycopy(piece, 0, content, offset, length);
        }
        return content;
    }

    @Override
    public void write(long block, byte[] content, boolean durable) throws InterruptedException {
        call(
                () -> {
                    client.write(block * Block.BYTES, content, durable);
                    return content;
                });
    }

    @Override
    public void flush() throws InterruptedException {
        call(
                () -> {
                    client.flush();
                    return client;
                });
    }

    private static <T> T call(Call<T> request) throws InterruptedException {
        try {
            return request.make();
        } catch (NbdErrorException e) {
            throw new DeviceGoneException("a request failed: " + e, e);
        } catch (MirachException e) {
            if (e.code() == ErrorCode.TIMEOUT) {
                throw new ChaosException(e.getMessage(), e);
            }
            throw new DeviceGoneException("a request failed: " + e, e);
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
