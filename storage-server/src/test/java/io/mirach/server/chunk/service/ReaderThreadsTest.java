package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.protocol.ErrorCode;
import io.mirach.server.chunk.ServedVolume;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReaderThreadsTest {
    private final Queue<Runnable> later = new ArrayDeque<>();
    private final ReaderThreads readers = new ReaderThreads(1, 10, later::add);

    @AfterEach
    void close() {
        readers.close();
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
    void threadsThatHangCountAsAPendingReadThoughNoneIsWatched() {
        DirTraffic traffic = new DirTraffic(readers);
        assertThat(traffic.pendingRead()).isZero();
        CompletableFuture<Integer> disk = new CompletableFuture<>();
        readers.offer(disk::join);
        await().until(() -> traffic.pendingRead().toMillis() >= 10);
        disk.complete(1);
        await().until(() -> traffic.pendingRead().isZero());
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
}
