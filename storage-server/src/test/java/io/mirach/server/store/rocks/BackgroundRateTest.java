package io.mirach.server.store.rocks;

import static io.mirach.server.store.rocks.BackgroundRate.BASE_BYTES_PER_SECOND;
import static io.mirach.server.store.rocks.BackgroundRate.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.TestDisks;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackgroundRateTest {
    private static final long MIB = 1 << 20;
    private static final long SLOW = 8 * MIB;
    private static final long SCARCE_BYTES = 1000;

    @TempDir Path dir;
    private volatile long usableBytes = SCARCE_BYTES;
    private long nanos;
    private FreeSpace freeSpace;
    private BackgroundRate rate;

    @BeforeEach
    void open() {
        RocksLibrary.load();
        freeSpace = TestDisks.of(dir, () -> usableBytes, 0, SCARCE_BYTES);
        rate = new BackgroundRate(SLOW, freeSpace, () -> nanos);
    }

    @AfterEach
    void close() {
        rate.close();
        freeSpace.close();
    }

    private long bytesPerSecond() {
        return rate.limiter().getBytesPerSecond();
    }

    /** Ten times a second, for one second. */
    private void writeEachTime(long bytes) {
        for (int i = 0; i < 10; i++) {
            nanos += TimeUnit.MILLISECONDS.toNanos(100);
            rate.written(bytes);
        }
    }

    @Test
    void filesAreWrittenFasterTheMoreIsStored() {
        assertThat(bytesPerSecond()).isEqualTo(BASE_BYTES_PER_SECOND);
        writeEachTime(10 * MIB);
        assertThat(bytesPerSecond()).isEqualTo(BASE_BYTES_PER_SECOND + 300 * MIB);
        writeEachTime(MIB);
        assertThat(bytesPerSecond()).isEqualTo(BASE_BYTES_PER_SECOND + 30 * MIB);
    }

    @Test
    void movingBlocksIsSlowButLeavesRoomForFlushes() {
        writeEachTime(10 * MIB);
        rate.setSlow(true);
        assertThat(bytesPerSecond()).isEqualTo(SLOW);
        writeEachTime(MIB);
        assertThat(bytesPerSecond()).isEqualTo(SLOW + 20 * MIB);
        rate.setSlow(false);
        writeEachTime(MIB);
        assertThat(bytesPerSecond()).isEqualTo(BASE_BYTES_PER_SECOND + 30 * MIB);
    }

    @Test
    void thereIsNoLimitUntilTheLastWhoWaitsIsDone() {
        rate.hurry();
        rate.hurry();
        rate.endHurry();
        rate.setSlow(true);
        writeEachTime(MIB);
        assertThat(bytesPerSecond()).isEqualTo(UNLIMITED);
        rate.endHurry();
        assertThat(bytesPerSecond()).isEqualTo(SLOW + 20 * MIB);
    }

    @Test
    void scarceRoomIsNotWaitedForThoughNothingIsWritten() {
        rate.setSlow(true);
        usableBytes = SCARCE_BYTES - 1;
        await().until(() -> bytesPerSecond() == UNLIMITED);
    }
}
