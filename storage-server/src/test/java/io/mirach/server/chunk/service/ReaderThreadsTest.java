package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.chunk.ServedVolume;
import io.mirach.server.store.direct.ReadBatch;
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
    void aLoneReaderOfAQuickDiskIsServedByTheThreadThatAsks() {
        isReadHere(50, 100);
        for (int i = 0; i < 200; i++) {
            assertThat(isReadHere(50, 100)).isTrue();
        }
    }

    @Test
    void aSlowDiskIsLeftToTheThreadsUntilItIsQuickAgain() {
        isReadHere(50, 100);
        assertThat(isReadHere(50, 10_000)).isTrue();
        int handedOver = 0;
        while (!isReadHere(50, 100)) {
            assertThat(++handedOver).isLessThan(50);
        }
        assertThat(handedOver).isGreaterThan(10);
    }

    /** Without direct reads, all the waiting for the disk is in the second step. */
    @Test
    void soIsOneThatIsSlowInTheSecondStep() {
        Thread asking = Thread.currentThread();
        ReaderThreads.Read<Boolean> read =
                batch ->
                        () -> {
                            nowNanos.addAndGet(TimeUnit.MILLISECONDS.toNanos(10));
                            return Thread.currentThread() == asking;
                        };
        for (int i = 0; i < 20; i++) {
            nowNanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(50));
            assertThat(readers.submit(1, true, read).join()).isFalse();
        }
    }

    @Test
    void readsThatCameTogetherAreHandedOver() {
        isReadHere(50, 100);
        for (int i = 0; i < 200; i++) {
            assertThat(isReadHere(i % 2 == 0 ? 2 : 50, 100)).isFalse();
        }
    }

    @Test
    void readsThatWaitShareABatchAndFailAlone() {
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        readers.offer(disk::join);
        CompletableFuture<ReadBatch> first = readers.submit(1, true, batch -> () -> batch);
        CompletableFuture<ReadBatch> failing =
                readers.submit(
                        1,
                        true,
                        batch -> {
                            throw new MirachException(ErrorCode.FENCED, "by the test");
                        });
        CompletableFuture<ReadBatch> third = readers.submit(1, true, batch -> () -> batch);
        CompletableFuture<ReadBatch> large = readers.submit(256, true, batch -> () -> batch);
        disk.complete(1);

        assertThat(third.join()).isSameAs(first.join()).isNotSameAs(large.join());
        assertThat(ServedVolume.failure(failing)).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void readsWhoseLookUpsWaitForTheDiskShareNoBatch() {
        for (int i = 0; i < 50; i++) {
            isReadHere(50, 200);
        }
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        readers.offer(disk::join);
        CompletableFuture<ReadBatch> first = readers.submit(1, true, batch -> () -> batch);
        CompletableFuture<ReadBatch> second = readers.submit(1, true, batch -> () -> batch);
        disk.complete(1);

        assertThat(second.join()).isNotSameAs(first.join());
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

    private boolean isReadHere(long pauseMicros, long micros) {
        Thread asking = Thread.currentThread();
        nowNanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(pauseMicros));
        return readers.submit(
                        1,
                        true,
                        batch -> {
                            nowNanos.addAndGet(TimeUnit.MICROSECONDS.toNanos(micros));
                            return () -> Thread.currentThread() == asking;
                        })
                .join();
    }
}
