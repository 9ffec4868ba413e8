package io.mirach.ops.chaos.workload.recovery;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.Attachment;
import io.mirach.model.Block;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;

/** Writes and compares small volumes that have blocks in every placement group. Blocks. */
final class Contents implements AutoCloseable {
    private static final String GATEWAY = "inventory";
    private static final int SIZE_BYTES = 1 << 20;

    /** What a volume holds. */
    enum Content {
        FIRST,
        /** Every other block is still that of FIRST, so that reads need both layers. */
        CLONED,
        BEFORE_LOSS,
        AFTER_RECOVERY;

        private byte[] bytes() {
            byte[] bytes = new byte[SIZE_BYTES];
            new Random(name().hashCode()).nextBytes(bytes);
            if (this == CLONED) {
                byte[] parent = FIRST.bytes();
                for (int at = Block.BYTES; at < SIZE_BYTES; at += 2 * Block.BYTES) {
                    System.arraycopy(parent, at, bytes, at, Block.BYTES);
                }
            }
            return bytes;
        }
    }

    private final Cluster cluster;
    private final MirachClient client;

    Contents(Cluster cluster) throws InterruptedException {
        this.cluster = cluster;
        this.client =
                FutureFailure.await(
                        MirachClients.connect(
                                MirachClientConfig.of(
                                                cluster.endpoints(), GATEWAY, "chaos", "chaos")
                                        .with(cluster.credentialsOf(GATEWAY))
                                        .withRequestTimeout(Cluster.LIMIT)));
    }

    void create(String volume) throws InterruptedException {
        cluster.createVolume(volume, SIZE_BYTES, Volume.MIN_EXTENT_BYTES);
        write(volume, Content.FIRST);
    }

    void write(String name, Content content) throws InterruptedException {
        AttachedVolume volume =
                FutureFailure.await(client.attach(name, Attachment.Mode.READ_WRITE));
        byte[] bytes = content.bytes();
        int length = content == Content.CLONED ? Block.BYTES : SIZE_BYTES;
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (int at = 0; at < SIZE_BYTES; at += 2 * length) {
            writes.add(volume.write(at, Unpooled.wrappedBuffer(bytes, at, length)));
        }
        for (CompletableFuture<Void> write : writes) {
            FutureFailure.await(write);
        }
        FutureFailure.await(volume.detach());
    }

    void requireRefusesWrites(String name) throws InterruptedException {
        AttachedVolume volume =
                FutureFailure.await(client.attach(name, Attachment.Mode.READ_WRITE));
        ErrorCode outcome =
                FutureFailure.await(
                        volume.discard(0, SIZE_BYTES)
                                .handle(
                                        (done, failure) ->
                                                failure == null
                                                        ? ErrorCode.OK
                                                        : FutureFailure.named(failure).code()));
        if (outcome != ErrorCode.READ_ONLY) {
            throw new PromiseBrokenException(
                    "nobody has accepted " + name + ", but a discard ends with " + outcome);
        }
        FutureFailure.await(volume.detach());
    }

    void require(String name, Content expected) throws InterruptedException {
        AttachedVolume volume =
                FutureFailure.await(client.attach(name, Attachment.Mode.READ_WRITE));
        require(name, volume, expected);
        FutureFailure.await(volume.detach());
    }

    void require(SnapshotName name, Content expected) throws InterruptedException {
        try (OpenSnapshot snapshot = FutureFailure.await(client.openSnapshot(name))) {
            require(name.toString(), snapshot, expected);
        }
    }

    private static void require(String name, VolumeIo volume, Content expected)
            throws InterruptedException {
        ByteBuf read = FutureFailure.await(volume.read(0, SIZE_BYTES));
        int wrong = Arrays.mismatch(ByteBufUtil.getBytes(read), expected.bytes());
        read.release();
        if (wrong >= 0) {
            throw new PromiseBrokenException(
                    name + " differs from its content " + expected + " at byte " + wrong);
        }
    }

    @Override
    public void close() {
        client.close();
    }
}
