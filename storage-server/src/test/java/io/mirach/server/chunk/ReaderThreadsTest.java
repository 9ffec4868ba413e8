package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReaderThreadsTest {
    private final AtomicLong nowNanos = new AtomicLong();
    private final Queue<Runnable> later = new ArrayDeque<>();
    private final ReaderThreads readers = new ReaderThreads(1, 10, nowNanos::get, later::add);

    @AfterEach
    void close() {
        readers.close();
    }

    @Test
    void manyBlocksFromMemoryAreReadByTheThreadThatAsks() {
        for (int i = 0; i < 200; i++) {
            assertThat(isReadHere(32, 70)).isTrue();
        }
    }

    @Test
    void longReadsOfManyBlocksAreHandedOverForAWhileAndSingleBlocksAreNot() {
        for (int reads = 0; isReadHere(32, 300); reads++) {
            assertThat(reads).isLessThan(16);
        }
        assertThat(isReadHere(1, 5)).isTrue();
        assertThat(isReadHere(32, 70)).isFalse();

        nowNanos.addAndGet(ReadPace.PAUSE_NANOS);
        assertThat(isReadHere(32, 70)).isTrue();
    }

    @Test
    void readsBehindADiskThatHangsAreRefused() {
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        CompletableFuture<Integer> hanging = readers.submit(disk::join);
        CompletableFuture<Integer> waiting = readers.submit(() -> 2);
        later.remove().run();
        assertThat(waiting).isNotDone();
        later.remove().run();
        assertThat(ServedVolume.failure(waiting)).isEqualTo(ErrorCode.BACK_PRESSURED);
        assertThat(later).isEmpty();
        disk.complete(1);
        assertThat(hanging.join()).isEqualTo(1);
    }

    @Test
    void fetchesLeaveTheQueueToReads() {
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        for (int i = 0; i < 100; i++) {
            readers.offer(disk::join);
        }
        CompletableFuture<Integer> read = readers.submit(() -> 2);
        disk.complete(1);
        assertThat(read.join()).isEqualTo(2);
    }

    private boolean isReadHere(int blocks, long micros) {
        Thread asking = Thread.currentThread();
        return readers.submitSmall(
                        blocks,
                        () -> {
                            nowNanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(micros));
                            return Thread.currentThread() == asking;
                        })
                .join();
    }
}
