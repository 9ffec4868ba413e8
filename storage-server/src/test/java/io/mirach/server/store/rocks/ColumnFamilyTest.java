package io.mirach.server.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.server.store.failure.StoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;

class ColumnFamilyTest {
    @TempDir Path dir;

    /** Who is in the middle of a batch may write, though others wait to write and to close. */
    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void closeWaitsForABatchThatOthersWriteBeside() throws Exception {
        try (TestFamily opened = new TestFamily(dir)) {
            ColumnFamily family = opened.family();
            Thread committer =
                    new Thread(
                            () -> {
                                family.enter();
                                Thread closer = started(family::close);
                                Thread other = started(() -> write(family));
                                write(family);
                                family.leave();
                                join(closer);
                                join(other);
                            });
            committer.setDaemon(true);
            committer.start();
            committer.join(Duration.ofSeconds(20).toMillis());
            assertThat(committer.isAlive()).isFalse();
        }
    }

    @Test
    void writersWaitWhileFlushesHangAndTheBuffersAreOverdrawn() throws Exception {
        try (TestFamily opened = new TestFamily(dir);
                ColumnFamily family = opened.family();
                WriteBatch batch = new WriteBatch()) {
            batch.put(new byte[1], new byte[1 << 20]);
            opened.db.pauseBackgroundWork();
            Thread writer =
                    new Thread(() -> IntStream.range(0, 32).forEach(i -> family.write(batch)));
            writer.start();
            try {
                await().until(
                                () ->
                                        family.rate().limiter().getBytesPerSecond()
                                                == BackgroundRate.UNLIMITED);
                assertThat(opened.buffers.usedBytes()).isBetween(20L << 20, 23L << 20);
            } finally {
                opened.db.continueBackgroundWork();
                writer.join();
            }
            assertThat(family.sequence()).isEqualTo(32);
        }
    }

    @Test
    void onlyAReadThatLacksDescriptorsOrMemoryIsRepeated() throws Exception {
        try (TestFamily opened = new TestFamily(dir);
                ColumnFamily family = opened.family()) {
            Iterator<String> errors =
                    List.of("Too many open files", "Cannot allocate memory", "Input/output error")
                            .iterator();
            ColumnFamily.NativeCall<Void> read =
                    (db, handle) -> {
                        throw new RocksDBException(
                                new Status(
                                        Status.Code.IOError, Status.SubCode.None, errors.next()));
                    };
            assertThatThrownBy(() -> family.callPatiently("get", read))
                    .hasMessageContaining("Input/output error");
        }
    }

    private static Thread started(Runnable task) {
        Thread thread = new Thread(task);
        thread.setDaemon(true);
        thread.start();
        await().until(() -> thread.getState() == Thread.State.WAITING);
        return thread;
    }

    private static void write(ColumnFamily family) {
        try (WriteBatch batch = new WriteBatch()) {
            family.write(batch);
        } catch (StoreException e) {
            assertThat(e).hasMessageContaining("after close");
        }
    }

    private static void join(Thread thread) {
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
