package io.mirach.ops.clients;

import static io.mirach.ops.clients.NbdWriter.BLOCK_BYTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.client.NbdConnection;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** A leader is killed in the middle of writes. The quick run has no other case with processes. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class KilledLeaderCases {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @Test
    void aClientKeepsItsConnectionAndEveryAcknowledgedWrite() throws Exception {
        TestCluster cluster = SharedCluster.get();
        try (EventLoops loops = EventLoops.start("nbd-client", 1);
                NbdConnection disk =
                        NbdConnection.open(cluster.gateway().tcpUri("demo"), loops, false).get()) {
            // Spread over the volume, so that each third reaches all placement groups.
            List<Integer> blocks =
                    new Random(1)
                            .ints(0, (int) (disk.sizeBytes() / BLOCK_BYTES))
                            .distinct()
                            .limit(300)
                            .boxed()
                            .toList();
            write(disk, blocks.subList(0, 100)).get(LIMIT.toSeconds(), SECONDS);

            ClusterNode leader = cluster.processes().awaitLeader(1);
            CompletableFuture<Void> underWay = write(disk, blocks.subList(100, 200));
            leader.kill();
            underWay.get(LIMIT.toSeconds(), SECONDS);
            write(disk, blocks.subList(200, 300)).get(LIMIT.toSeconds(), SECONDS);

            for (int block : blocks) {
                ByteBuf read =
                        onLoop(disk, () -> disk.read((long) block * BLOCK_BYTES, BLOCK_BYTES))
                                .get(LIMIT.toSeconds(), SECONDS);
                byte[] found = ByteBufUtil.getBytes(read);
                read.release();
                assertThat(found).as("block %d", block).isEqualTo(NbdWriter.content(block, 1));
            }
        }
    }

    /** First, or the killed node would be started for it. */
    @Test
    @Order(1)
    void qemuReadsWhatItWrote() {
        RealClient.require("qemu-io");
        String uri = SharedCluster.get().uri("demo");
        Command.of("qemu-io", "-f", "raw", "-c", "write -P 7 0 1M", "-c", "read -P 7 0 1M", uri)
                .run(LIMIT);
    }

    private static CompletableFuture<Void> write(NbdConnection disk, List<Integer> blocks) {
        return CompletableFuture.allOf(
                blocks.stream().map(block -> write(disk, block)).toArray(CompletableFuture[]::new));
    }

    private static CompletableFuture<Void> write(NbdConnection disk, int block) {
        ByteBuf content = Unpooled.wrappedBuffer(NbdWriter.content(block, 1));
        return onLoop(disk, () -> disk.write((long) block * BLOCK_BYTES, content, false));
    }

    private static <T> CompletableFuture<T> onLoop(
            NbdConnection disk, Supplier<CompletableFuture<T>> request) {
        return CompletableFuture.supplyAsync(request, disk.loop()).thenCompose(reply -> reply);
    }
}
