package io.mirach.server.transport;

import static io.mirach.server.transport.ClientDataPathTest.assertFails;
import static io.mirach.server.transport.ClientDataPathTest.attach;
import static io.mirach.server.transport.ClientDataPathTest.bytesOf;
import static io.mirach.server.transport.ClientDataPathTest.config;
import static io.mirach.server.transport.FakeCluster.EXTENT_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.Requester;
import io.mirach.model.Attachment;
import io.mirach.model.IoLimits;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A zeroing of any length runs in steps, each of which is like one request. */
@Tag("slow")
class LongZeroingTest extends ClientOnFakeCluster {
    private static final int MIB = 1 << 20;
    private static final int EXTENTS_PER_STEP = 64;

    private final Queue<CompletableFuture<Void>> held = new ConcurrentLinkedQueue<>();

    /** Nodes run each command that makes a hole when the test lets them. */
    private void holdHoles() {
        cluster.fault =
                (node, opcode, body, real) -> {
                    CompletableFuture<Void> go = new CompletableFuture<>();
                    if (opcode == Opcode.ZERO) {
                        held.add(go);
                    } else {
                        go.complete(null);
                    }
                    return go.thenCompose(now -> real.handle(Caller.anyone(""), body));
                };
    }

    private void awaitStep() {
        await().until(() -> held.size() == EXTENTS_PER_STEP);
    }

    private void finishStep() {
        awaitStep();
        for (int i = 0; i < EXTENTS_PER_STEP; i++) {
            held.remove().complete(null);
        }
    }

    /** Returns the length of a range whose holes take so many steps. */
    private long allocate(int steps) throws Exception {
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (long extent = 0; extent < (long) steps * EXTENTS_PER_STEP; extent++) {
            writes.add(mark(extent * EXTENT_BYTES));
        }
        join(writes);
        return (long) writes.size() * EXTENT_BYTES;
    }

    private CompletableFuture<Void> mark(long offsetBytes) {
        return volume.write(offsetBytes, Unpooled.wrappedBuffer(new byte[] {1}));
    }

    private void attachWithTimeout(Duration timeout) throws Exception {
        volume.detach().join();
        client.close();
        client = connect(config(cluster).withRequestTimeout(timeout));
        volume = attach(client, Attachment.Mode.READ_WRITE);
    }

    /** Returns once the limit is in force and has its next turn after about one second. */
    private void limitWrites(long iops, long bytesPerSecond) {
        limit(new IoLimits(0, iops, 0, bytesPerSecond, IoLimits.MIN_BURST_MS));
        await().until(
                        () ->
                                !volume.writeTurns().tryTake(bytesPerSecond + 1)
                                        || !volume.writeTurns().tryTake(1));
    }

    @Test
    void storedZeroesCoverAnUnalignedRangeAndTearNoBlock() throws Exception {
        long end = 33L * MIB + 1;
        join(List.of(mark(99), mark(100), mark(32 * MIB), mark(end - 1), mark(end)));
        int before = cluster.blocks.effects();
        volume.writeZeroes(100, end - 100, true).join();
        assertThat(cluster.blocks.effects() - before).as("parts of up to 1 MiB").isEqualTo(34);
        assertThat(cluster.blocks.blockCount()).isEqualTo(33 * 256 + 1);
        assertThat(bytesOf(volume.read(99, 2))).containsExactly(1, 0);
        assertThat(bytesOf(volume.read(32 * MIB, 1))).containsExactly(0);
        assertThat(bytesOf(volume.read(end - 1, 2))).containsExactly(0, 1);
    }

    @Test
    void storedZeroesKeepToTheRateLimitAndAFlushPassesThem() throws Exception {
        // The second step is due after eight minutes.
        limitWrites(0, IoLimits.MIN_BYTES_PER_SECOND);
        CompletableFuture<Void> zeroing = volume.writeZeroes(0, 33 * MIB, true);
        await().atMost(Duration.ofMinutes(1)).until(() -> cluster.blocks.effects() >= 32);
        volume.flush().get(30, TimeUnit.SECONDS);
        assertThat(zeroing).isNotDone();
        assertThat(cluster.blocks.effects()).isEqualTo(32);
        limit(IoLimits.NONE);
        zeroing.get(30, TimeUnit.SECONDS);
        assertThat(cluster.blocks.effects()).isEqualTo(33);
    }

    @Test
    void aFlushWaitsForOneStepAndADetachForAll() throws Exception {
        long lengthBytes = allocate(2);
        holdHoles();
        CompletableFuture<Void> discard = volume.discard(0, lengthBytes);
        awaitStep();
        CompletableFuture<Void> flush = volume.flush();
        CompletableFuture<Void> detach = volume.detach();
        assertThat(flush).isNotDone();
        finishStep();
        flush.get(30, TimeUnit.SECONDS);
        awaitStep();
        assertThat(List.of(discard, detach)).noneMatch(CompletableFuture::isDone);
        finishStep();
        join(List.of(discard, detach));
        assertThat(cluster.blocks.blockCount()).isZero();
    }

    @Test
    void aRequestMayTakeLongerThanTheTimeoutOfEachStep() throws Exception {
        long lengthBytes = allocate(4);
        attachWithTimeout(Duration.ofSeconds(2));
        // Each step then waits a second.
        limitWrites(1, 0);
        long begun = System.nanoTime();
        volume.discard(0, lengthBytes).get(60, TimeUnit.SECONDS);
        assertThat(Duration.ofNanos(System.nanoTime() - begun))
                .isGreaterThan(Duration.ofSeconds(3));
        assertThat(cluster.blocks.blockCount()).isZero();
    }

    @Test
    void afterATimeoutOnlyOneStepIsLeftAndLaterWritesOutliveIt() throws Exception {
        long lengthBytes = allocate(2);
        attachWithTimeout(Duration.ofSeconds(2));
        holdHoles();
        assertFails(volume.discard(0, lengthBytes), ErrorCode.TIMEOUT);
        mark(lengthBytes - 1).get(30, TimeUnit.SECONDS);
        CompletableFuture<Void> overlapping = mark(1);
        finishStep();
        overlapping.get(30, TimeUnit.SECONDS);
        assertThat(bytesOf(volume.read(0, 2))).containsExactly(0, 1);
        volume.detach().get(30, TimeUnit.SECONDS);
        assertThat(held).isEmpty();
        assertThat(cluster.blocks.blockCount()).isEqualTo(EXTENTS_PER_STEP + 2);
    }

    @Test
    void theRestOfADeadClientsRequestIsDropped() throws Exception {
        long lengthBytes = allocate(2);
        holdHoles();
        Requester requester = new Requester();
        CompletableFuture<Void> discard = volume.forRequester(requester).discard(0, lengthBytes);
        awaitStep();
        requester.cancel();
        finishStep();
        assertFails(discard, ErrorCode.NOT_ATTACHED);
        volume.detach().get(30, TimeUnit.SECONDS);
        assertThat(cluster.blocks.blockCount()).isEqualTo(EXTENTS_PER_STEP);
    }
}
