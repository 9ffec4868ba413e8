package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ReaderThreadsTest {
    private final AtomicLong nowNanos = new AtomicLong();
    private final ReaderThreads readers = new ReaderThreads(1, 10, nowNanos::get);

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
