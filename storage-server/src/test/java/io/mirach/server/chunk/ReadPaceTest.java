package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReadPaceTest {
    private static final long HANGING_MS = 5_000;

    // Near the end of the clock's range, which it may pass.
    private long nowNanos = Long.MAX_VALUE - TimeUnit.MILLISECONDS.toNanos(3);
    private final ReadPace pace = new ReadPace();

    @Test
    void readsFromMemoryStayQuickThoughSomeWaitForAProcessor() {
        for (int i = 0; i < 10_000; i++) {
            read(i % 4 == 0 ? 3_000 : 5);
            assertThat(pace.isQuick(nowNanos)).as("after read %d", i).isTrue();
        }
    }

    @Test
    void aPauseOfTheProcessNowAndThenIsNoSlowDisk() {
        for (int i = 0; i < 10_000; i++) {
            read(i % 1_000 == 999 ? 20_000 : i % 16 == 0 ? 60 : 5);
            assertThat(pace.isQuick(nowNanos)).as("after read %d", i).isTrue();
        }
    }

    @Test
    void aDiskThatHangsHoldsAThreadTwiceAtMostAndOnceASecondFromThenOn() {
        read(5);
        read(TimeUnit.MILLISECONDS.toMicros(HANGING_MS));
        if (pace.isQuick(nowNanos)) {
            read(TimeUnit.MILLISECONDS.toMicros(HANGING_MS));
        }
        assertThat(pace.isQuick(nowNanos)).isFalse();
        nowNanos += ReadPace.PAUSE_NANOS;
        assertThat(pace.isQuick(nowNanos)).isTrue();
        read(TimeUnit.MILLISECONDS.toMicros(HANGING_MS));
        assertThat(pace.isQuick(nowNanos)).isFalse();
    }

    @Test
    void aDiskOfSeventyMicrosecondsIsFoundSlowAndItsCacheQuickAgain() {
        int reads = 0;
        while (pace.isQuick(nowNanos)) {
            read(70);
            assertThat(++reads).isLessThan(100);
        }
        nowNanos += ReadPace.PAUSE_NANOS;
        for (int i = 0; i < 100; i++) {
            read(5);
            assertThat(pace.isQuick(nowNanos)).isTrue();
        }
    }

    @Test
    void readsThatOnlyComputeLongStayQuickHoweverOftenTheyCome() {
        for (int period = 1; period <= 32; period++) {
            for (int i = 0; i < 1_000; i++) {
                read(0, i % period == 0 ? 200 : 5);
                assertThat(pace.isQuick(nowNanos)).as("one of %d", period).isTrue();
            }
        }
    }

    @Test
    void cpuTimeIsWantedOnlyForAWhileAfterALongRead() {
        read(5);
        assertThat(pace.isInDoubt()).isFalse();
        read(0, 200);
        assertThat(pace.isInDoubt()).isTrue();
        for (int i = 0; i < 32; i++) {
            read(5);
        }
        assertThat(pace.isInDoubt()).isFalse();
    }

    private void read(long waitMicros) {
        read(waitMicros, 10);
    }

    private void read(long waitMicros, long busyMicros) {
        long busy = TimeUnit.MICROSECONDS.toNanos(busyMicros);
        long took = TimeUnit.MICROSECONDS.toNanos(waitMicros) + busy;
        nowNanos += took;
        pace.took(took, pace.isInDoubt() ? busy : 0, nowNanos);
    }
}
