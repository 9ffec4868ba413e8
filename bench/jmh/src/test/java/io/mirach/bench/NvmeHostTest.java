package io.mirach.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.bench.nvme.NvmeHost;
import io.mirach.client.VolumeIo;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.model.HostOrder;
import io.mirach.model.HostSecrets;
import io.mirach.model.NvmeAddress;
import io.mirach.model.VolumeId;
import io.mirach.nvme.NvmeLimits;
import io.mirach.nvme.NvmeServer;
import io.mirach.nvme.Subsystem;
import io.mirach.nvme.SubsystemCatalog;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.serving.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The host against the real target in this JVM, with a volume in memory. */
class NvmeHostTest {
    private static final int SIZE_BYTES = 8 << 20;
    private static final String HOST = "nqn.2014-08.org.example:host";
    private static final Duration LIMIT = Duration.ofSeconds(20);

    // One thread each: the volume is confined to the target's.
    private final EventLoops targetLoops = EventLoops.start("nvme-target", 1);
    private final EventLoops hostLoops = EventLoops.start("nvme-host", 1);
    private final MemoryVolume volume = new MemoryVolume("disk", SIZE_BYTES);
    private final HostOrder order =
            new HostOrder(
                    new VolumeId(1),
                    HOST,
                    Attachment.Mode.READ_WRITE,
                    UUID.randomUUID(),
                    List.of(new HostOrder.Path("gateway", false)),
                    List.of(),
                    Optional.empty(),
                    Optional.empty());
    private final OneOrder cluster = new OneOrder();
    private final Subsystem subsystem =
            new Subsystem(
                    new Subsystem.Names("disk", UUID.randomUUID(), "gateway"),
                    order,
                    SIZE_BYTES,
                    cluster);
    private final NvmeServer server =
            new NvmeServer(
                    cluster,
                    new NvmeLimits(
                            16,
                            LIMIT,
                            LIMIT,
                            LIMIT,
                            4 << 20,
                            NvmeLimits.WithoutSecret.LOCAL_ROOT,
                            true),
                    new MemoryBudget(1 << 20, 8 << 20),
                    targetLoops);
    private NvmeAddress address;
    private NvmeHost host;

    /** The attachment comes with the first I/O, so that needs the round trip of an event. */
    private final class OneOrder implements Subsystem.Cluster, SubsystemCatalog {
        @Override
        public CompletableFuture<VolumeIo> takeOver() {
            return CompletableFuture.supplyAsync(() -> volume, targetLoops.next());
        }

        @Override
        public boolean isDue() {
            return false;
        }

        @Override
        public boolean hasKey() {
            return true;
        }

        @Override
        public boolean hearsLeader() {
            return true;
        }

        @Override
        public void changed() {}

        @Override
        public List<Subsystem> all() {
            return List.of(subsystem);
        }

        @Override
        public CompletableFuture<HostSecrets> secretsOf(HostOrder asked) {
            throw new AssertionError("the order has no secrets");
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public Optional<Subsystem> known(String nqn) {
            return Optional.of(subsystem).filter(only -> nqn.equals(order.subsystemNqn()));
        }

        @Override
        public CompletableFuture<Void> refresh() {
            return CompletableFuture.completedFuture(null);
        }
    }

    @BeforeEach
    void listen() {
        address = server.listen(NvmeAddress.parse("nvme://127.0.0.1:0"));
    }

    @AfterEach
    void close() {
        if (host != null) {
            host.close();
        }
        server.close();
        hostLoops.close();
        targetLoops.close();
        volume.detach();
    }

    private void connect(String nqn, String hostNqn, int queues, boolean digests) {
        host =
                NvmeHost.connect(
                        new NvmeHost.Settings(address, nqn, hostNqn, queues, digests), hostLoops);
    }

    private <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> request) {
        return CompletableFuture.supplyAsync(request, host.loop())
                .thenCompose(reply -> reply)
                .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS);
    }

    private CompletableFuture<Void> write(byte[] disk, int offsetBytes, int lengthBytes) {
        ByteBuf data = ByteBufAllocator.DEFAULT.directBuffer(lengthBytes);
        return host.write(offsetBytes, data.writeBytes(disk, offsetBytes, lengthBytes));
    }

    private byte[] read(int offsetBytes, int lengthBytes) {
        return bytesOf(start(() -> host.read(offsetBytes, lengthBytes)).join());
    }

    private static byte[] bytesOf(ByteBuf data) {
        byte[] bytes = ByteBufUtil.getBytes(data);
        data.release();
        return bytes;
    }

    private static byte[] noise() {
        byte[] disk = new byte[SIZE_BYTES];
        new SplittableRandom(1).nextBytes(disk);
        return disk;
    }

    private static void assertFails(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .satisfies(e -> assertThat(FutureFailure.named(e).code()).isEqualTo(code));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesOfEverySizeAndDiscardsReachTheirPlace(boolean digests) {
        connect(order.subsystemNqn(), HOST, 2, digests);
        assertThat(host.sizeBytes()).isEqualTo(SIZE_BYTES);
        assertThat(host.readOnly()).isFalse();
        byte[] disk = noise();
        int end = 0;
        // Inside the command, by R2T, and in several commands.
        for (int bytes : new int[] {512, 4096, 16_384, 16_896, 1 << 20, (2 << 20) + 512}) {
            int at = end;
            end += bytes;
            start(() -> write(disk, at, bytes)).join();
            assertThat(Arrays.mismatch(read(at, bytes), Arrays.copyOfRange(disk, at, end)))
                    .as("the first wrong byte of %d", bytes)
                    .isEqualTo(-1);
        }
        start(() -> host.discard(8192, 65_536)).join();
        Arrays.fill(disk, 8192, 8192 + 65_536, (byte) 0);
        Arrays.fill(disk, end, SIZE_BYTES, (byte) 0);
        assertThat(Arrays.mismatch(bytesOf(volume.read(0, SIZE_BYTES).join()), disk)).isEqualTo(-1);
    }

    @Test
    void moreRequestsThanTheQueueAndTheTargetsMemoryHoldAreAllAnswered() {
        connect(order.subsystemNqn(), HOST, 1, false);
        byte[] disk = noise();
        start(
                        () -> {
                            List<CompletableFuture<?>> writes = new ArrayList<>();
                            for (int at = 0; at < SIZE_BYTES; at += 131_072) {
                                writes.add(write(disk, at, 4096));
                                writes.add(write(disk, at + 4096, 4096));
                                writes.add(write(disk, at + 8192, 131_072 - 8192));
                            }
                            return CompletableFuture.allOf(
                                    writes.toArray(CompletableFuture<?>[]::new));
                        })
                .join();
        assertThat(Arrays.mismatch(read(0, SIZE_BYTES), disk)).isEqualTo(-1);
    }

    @Test
    void theSizeFollowsEachResize() {
        connect(order.subsystemNqn(), HOST, 1, false);
        for (long size : new long[] {2L * SIZE_BYTES, 1L << 42}) {
            subsystem.follow(order, size);
            await().atMost(LIMIT).until(() -> host.sizeBytes() == size);
        }
    }

    @Test
    void failuresHaveTheirCodes() {
        assertFails(ErrorCode.NO_SUCH_VOLUME, () -> connect("nqn.other", HOST, 1, false));
        assertFails(ErrorCode.FORBIDDEN, () -> connect(order.subsystemNqn(), "nqn.x", 1, false));
        connect(order.subsystemNqn(), HOST, 1, false);
        assertFails(ErrorCode.OUT_OF_RANGE, () -> read(SIZE_BYTES, 512));
        assertFails(ErrorCode.INVALID_ARGUMENT, () -> read(1, 512));
        assertThat(read(0, 512)).containsOnly(0);
        server.close();
        assertFails(ErrorCode.UNREACHABLE, () -> read(0, 512));
        assertFails(ErrorCode.UNREACHABLE, () -> connect(order.subsystemNqn(), HOST, 1, false));
    }
}
