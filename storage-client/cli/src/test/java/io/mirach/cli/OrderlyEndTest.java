package io.mirach.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OrderlyEndTest {
    private final StringWriter said = new StringWriter();
    private final PrintWriter err = new PrintWriter(said);

    @Test
    void workIsInterruptedAndWaitedFor() throws Exception {
        CompletableFuture<OrderlyEnd> begun = new CompletableFuture<>();
        CompletableFuture<String> cleaned = new CompletableFuture<>();
        Thread worker =
                new Thread(
                        () -> {
                            OrderlyEnd end = OrderlyEnd.cleaningUp(err).leaves("half a file");
                            try {
                                end.during(
                                        () -> {
                                            begun.complete(end);
                                            try {
                                                new CountDownLatch(1).await();
                                            } finally {
                                                end.leaves("nothing is left");
                                                cleaned.complete("yes");
                                            }
                                            return 0;
                                        });
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                        });
        worker.start();
        OrderlyEnd end = begun.join();
        assertThat(end.told()).isFalse();
        end.tell();
        assertThat(cleaned).isCompletedWithValue("yes");
        assertThat(said).hasToString("ended before it was done: nothing is left\n");
        assertThat(end.told()).isTrue();
        worker.join();
    }

    @Test
    void workThatDoesNotEndIsNotWaitedForForEver() throws Exception {
        OrderlyEnd end = OrderlyEnd.cleaningUp(err, Duration.ofMillis(1)).leaves("half a file");
        end.tell();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(said)
                .hasToString(
                        "ended before it was done, and before it had cleaned up: half a file\n");
    }

    @Test
    void workThatLeavesNothingIsHardlyWaitedFor() {
        OrderlyEnd end = OrderlyEnd.cleaningUp(err, Duration.ofDays(1));
        CompletableFuture.runAsync(end::tell).orTimeout(1, TimeUnit.MINUTES).join();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(said).hasToString("ended before it was done\n");
    }

    @Test
    void programsOfTheWorkAreEnded() throws Exception {
        Process child = new ProcessBuilder("sleep", "600").start();
        try {
            OrderlyEnd.cleaningUp(err).tell();
            assertThat(Thread.interrupted()).isTrue();
            assertThat(child.waitFor()).isEqualTo(128 + 15);
        } finally {
            child.destroyForcibly();
        }
    }

    @Test
    void afterItsWorkThereIsNothingToSay() throws Exception {
        OrderlyEnd end = OrderlyEnd.atOnce(err).leaves("an order");
        assertThat(end.<Integer, RuntimeException>during(() -> 7)).isEqualTo(7);
        end.tell();
        assertThat(said.toString()).isEmpty();
    }
}
