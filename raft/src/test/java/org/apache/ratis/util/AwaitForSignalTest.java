package org.apache.ratis.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class AwaitForSignalTest {
    @Test
    void signalsThatComeBeforeAWaitEndThatOne() throws InterruptedException {
        AwaitForSignal commits = new AwaitForSignal("commits");
        commits.signal();
        commits.signal();

        assertThat(commits.await(1, TimeUnit.MILLISECONDS)).isTrue();
        assertThat(commits.await(1, TimeUnit.MILLISECONDS)).isFalse();
    }

    @Test
    void threadOfRatisMissesNoSignalAndEnds() throws InterruptedException {
        Semaphore ran = new Semaphore(0);
        try (AwaitToRun thread = new AwaitToRun("waiter", ran::release).start()) {
            for (int i = 0; i < 1000; i++) {
                thread.signal();
                assertThat(ran.tryAcquire(10, TimeUnit.SECONDS)).as("signal %d", i).isTrue();
            }
        }
    }
}
