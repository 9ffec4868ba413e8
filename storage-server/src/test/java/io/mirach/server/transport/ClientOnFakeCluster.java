package io.mirach.server.transport;

import static io.mirach.server.transport.ClientDataPathTest.attach;
import static io.mirach.server.transport.ClientDataPathTest.bytesOf;
import static io.mirach.server.transport.ClientDataPathTest.config;
import static io.mirach.server.transport.ClientDataPathTest.random;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.model.Attachment;
import io.mirach.model.IoLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;

/** A real client with a volume attached, on a {@link FakeCluster} whose nodes a test makes fail. */
@Timeout(90)
abstract class ClientOnFakeCluster {
    FakeCluster cluster;
    MirachClient client;
    AttachedVolume volume;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(1L << 30);
        client = connect(config(cluster));
        volume = attach(client, Attachment.Mode.READ_WRITE);
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    static MirachClient connect(MirachClientConfig config) throws Exception {
        return MirachClients.connect(config).get(30, TimeUnit.SECONDS);
    }

    void limit(IoLimits limits) {
        var volumes = Map.of(FakeCluster.VOLUME_ID, cluster.volume().withLimits(limits));
        cluster.change(old -> FakeCluster.with(old, volumes, old.access(), old.placementGroups()));
    }

    List<CompletableFuture<Void>> writeBlocks(int count) {
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            // Over all extents, so over all placement groups.
            writes.add(volume.write(blockOffset(i), random(new Random(i), 4096)));
        }
        return writes;
    }

    static long blockOffset(int i) {
        return i % 64 * (long) FakeCluster.EXTENT_BYTES + i / 64 * 4096L;
    }

    void assertBlocks(int count) {
        for (int i = 0; i < count; i++) {
            ByteBuf expected = random(new Random(i), 4096);
            assertThat(bytesOf(volume.read(blockOffset(i), 4096)))
                    .isEqualTo(ByteBufUtil.getBytes(expected));
            expected.release();
        }
    }

    static void join(List<CompletableFuture<Void>> all) throws Exception {
        CompletableFuture.allOf(all.toArray(new CompletableFuture<?>[0])).get(60, TimeUnit.SECONDS);
    }
}
