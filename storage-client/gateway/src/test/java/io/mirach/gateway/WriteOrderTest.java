package io.mirach.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.VolumeIo;
import io.mirach.nbd.ClientPresence;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WriteOrderTest {
    private static final int BLOCK = 4096;

    private final SparseVolume disk = new SparseVolume("disk", 1L << 40);
    private final WriteOrder order = new WriteOrder();
    private final Client client = new Client();
    private final VolumeIo first = order.connect(disk, client);
    private final VolumeIo second = order.connect(disk, client);

    private static final class Client implements ClientPresence {
        private final long connectedNanos = System.nanoTime();
        CompletableFuture<Void> answer = CompletableFuture.completedFuture(null);
        int questions;

        @Override
        public long connectedNanos() {
            return connectedNanos;
        }

        @Override
        public CompletableFuture<Void> confirm() {
            questions++;
            return answer;
        }
    }

    private static ByteBuf block(int value) {
        byte[] bytes = new byte[BLOCK];
        java.util.Arrays.fill(bytes, (byte) value);
        return Unpooled.wrappedBuffer(bytes);
    }

    private int contentOf(long offset) {
        ByteBuf read = disk.read(offset, 1).join();
        try {
            return read.readByte();
        } finally {
            read.release();
        }
    }

    /** The first copy hangs, the client repeats it elsewhere and goes on with newer data. */
    @Test
    void aRepeatedWriteWaitsForItsFirstCopySoThatNothingLandsOnNewerData() {
        disk.hold();
        CompletableFuture<Void> hanging = first.write(0, block(1));
        CompletableFuture<Void> repeated = second.write(0, block(1));
        assertThat(disk.heldCount()).isEqualTo(1);
        disk.releaseOldest();
        assertThat(hanging).isCompleted();
        assertThat(repeated).isNotDone();
        disk.releaseAll();
        assertThat(repeated).isCompleted();
        second.write(0, block(2)).join();
        assertThat(contentOf(0)).isEqualTo(2);
    }

    @Test
    void otherBytesAndTheSameConnectionWaitForNothing() {
        disk.hold();
        first.write(0, block(1));
        first.write(0, block(2));
        second.write(BLOCK, block(3));
        second.write(1L << 30, block(3));
        assertThat(disk.heldCount()).isEqualTo(4);
        disk.releaseAll();
    }

    @Test
    void aDiscardOfEverythingIsOrderedToo() {
        disk.hold();
        first.discard(0, 1L << 40);
        CompletableFuture<Void> later = second.write(1L << 39, block(7));
        CompletableFuture<Void> latest = first.writeZeroes(0, 1L << 40, false);
        assertThat(disk.heldCount()).isEqualTo(1);
        disk.releaseOldest();
        assertThat(disk.calls().get(1)).startsWith("write");
        disk.releaseOldest();
        assertThat(later).isCompleted();
        assertThat(latest).isNotDone();
        disk.releaseAll();
        assertThat(latest).isCompleted();
        assertThat(contentOf(1L << 39)).isZero();
    }

    @Test
    void aWriteThatFailsLetsTheNextOneGo() {
        disk.hold();
        CompletableFuture<Void> failing = first.write(0, block(1));
        CompletableFuture<Void> next = second.write(0, block(2));
        disk.failWith(io.mirach.protocol.ErrorCode.TIMEOUT);
        disk.releaseOldest();
        assertThat(failing).isCompletedExceptionally();
        disk.failWith(io.mirach.protocol.ErrorCode.OK);
        disk.releaseAll();
        assertThat(next).isCompleted();
        assertThat(contentOf(0)).isEqualTo(2);
    }

    /** Whatever completes when: of two connections' writes to a block, the later one stays. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void theLatestWriteOfAnyConnectionStays(long seed) {
        Random random = new Random(seed);
        List<VolumeIo> connections = List.of(first, second, order.connect(disk, client));
        int[] latest = new int[32];
        List<CompletableFuture<Void>> all = new ArrayList<>();
        disk.hold();
        for (int i = 1; i <= 100; i++) {
            int from = random.nextInt(latest.length);
            int to = Math.min(latest.length, from + 1 + random.nextInt(4));
            // Writes of one connection to the same bytes may take effect in any order.
            VolumeIo connection = connections.get(i % connections.size());
            ByteBuf data = Unpooled.buffer((to - from) * BLOCK);
            for (int block = from; block < to; block++) {
                data.writeBytes(block(i));
                latest[block] = i;
            }
            all.add(connection.write((long) from * BLOCK, data));
            while (disk.heldCount() > 0 && (random.nextInt(3) == 0 || i % 3 == 0)) {
                if (random.nextBoolean()) {
                    disk.releaseOldest();
                } else {
                    disk.releaseNewest();
                }
            }
        }
        while (disk.heldCount() > 0) {
            disk.releaseNewest();
        }
        assertThat(all).allMatch(CompletableFuture::isDone);
        disk.releaseAll();
        for (int block = 0; block < latest.length; block++) {
            assertThat(contentOf((long) block * BLOCK))
                    .as("block %s", block)
                    .isEqualTo(latest[block]);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, LatestWrites.KEPT - 2, LatestWrites.KEPT - 1, LatestWrites.KEPT})
    void anOvertakenWriteOfAClientThatHasLeftIsDropped(int writesBetween) {
        first.write(0, block(1)).join();
        second.write(0, block(2)).join();
        for (int i = 0; i < writesBetween; i++) {
            second.discard(BLOCK, BLOCK).join();
        }
        client.answer = new CompletableFuture<>();
        ByteBuf old = block(1);
        CompletableFuture<Void> late = first.write(0, old);
        client.answer.cancel(false);
        assertThat(late).isCompletedExceptionally();
        assertThat(old.refCnt()).isZero();
        assertThat(contentOf(0)).isEqualTo(2);
    }

    /** Requests before a DISC keep coming after the connection has closed. */
    @Test
    void aDroppedWriteDoesNotClearTheWayForTheNext() {
        first.write(0, block(1)).join();
        second.write(0, block(2)).join();
        second.write(BLOCK, block(2)).join();
        client.answer = CompletableFuture.failedFuture(new IllegalStateException("closed"));
        assertThat(first.write(0, block(1))).isCompletedExceptionally();
        assertThat(first.write(BLOCK, block(1))).isCompletedExceptionally();
        assertThat(contentOf(BLOCK)).isEqualTo(2);
        assertThat(first.write(2 * BLOCK, block(1))).isCompleted();
    }

    @Test
    void aClientIsAskedIfOthersWroteDuringItsHandshake() {
        Client slow = new Client();
        first.write(0, block(2)).join();
        order.connect(disk, slow).write(0, block(1)).join();
        assertThat(slow.questions).isOne();
    }

    @Test
    void aClientThatWritesAloneIsNeverAsked() {
        first.write(0, block(2)).join();
        Client alone = new Client();
        VolumeIo successor = order.connect(disk, alone);
        for (int i = 0; i < 2 * LatestWrites.KEPT; i++) {
            successor.discard(0, BLOCK).join();
        }
        assertThat(alone.questions).isZero();
    }
}
