package io.mirach.server.chunk.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FairWritesTest {
    private static final VolumeId NOISY = new VolumeId(1);
    private static final VolumeId QUIET = new VolumeId(2);

    private final List<String> started = new ArrayList<>();
    private final List<CompletableFuture<Void>> underWay = new ArrayList<>();
    private final List<String> dropped = new ArrayList<>();
    private final List<String> elsewhere = new ArrayList<>();
    private long nowNanos;
    private final FairWrites writes = new FairWrites(100, () -> nowNanos);

    private CompletableFuture<Void> submit(VolumeId volume, long bytes, String name) {
        return writes.submit(
                volume,
                bytes,
                here -> {
                    started.add(name);
                    if (!here) {
                        elsewhere.add(name);
                    }
                    CompletableFuture<Void> outcome = new CompletableFuture<>();
                    underWay.add(outcome);
                    return outcome;
                },
                () -> dropped.add(name));
    }

    private void end(String name) {
        underWay.get(started.indexOf(name)).complete(null);
    }

    @Test
    void volumeThatWritesAloneIsNeverHeldBack() {
        for (int i = 0; i < 50; i++) {
            submit(NOISY, 60, "n" + i);
        }
        assertThat(started).hasSize(50);
    }

    @Test
    void whoHasHisShareUnderWayWaitsAndOthersDoNot() {
        submit(QUIET, 10, "q0");
        end("q0");
        for (int i = 0; i < 4; i++) {
            submit(NOISY, 50, "n" + i);
        }
        submit(QUIET, 10, "q1");
        assertThat(started).containsExactly("q0", "n0", "n1", "q1");
        end("n1");
        assertThat(started).endsWith("q1", "n2");
        // Nothing overtakes what waits already, however small.
        submit(NOISY, 1, "n4");
        end("n0");
        assertThat(started).endsWith("n2", "n3");
        end("n2");
        assertThat(started).endsWith("n3", "n4");
    }

    @Test
    void theShareGrowsWhileTheQuietVolumeLosesNothingAndShrinksWhenItDoes() {
        submit(QUIET, 10, "q0");
        for (int i = 0; i < 10; i++) {
            submit(NOISY, 40, "n" + i);
        }
        end("q0");
        end("n0");
        assertThat(started).containsExactly("q0", "n0", "n1", "n2", "n3");
        submit(QUIET, 10, "q1");
        nowNanos = 2 * WriteShare.MAX_DELAY_NANOS;
        end("q1");
        end("n1");
        assertThat(started).endsWith("q1");
    }

    @Test
    void volumesThatAllWriteMuchDoNotHoldEachOtherBack() {
        submit(NOISY, 60, "n0");
        submit(NOISY, 60, "n1");
        submit(QUIET, 60, "q0");
        submit(QUIET, 60, "q1");
        submit(NOISY, 60, "n2");
        submit(QUIET, 60, "q2");
        assertThat(started).containsExactly("n0", "n1", "q0", "q1", "n2", "q2");
    }

    @Test
    void writeThatIsLargerThanTheShareGoesByItself() {
        submit(QUIET, 10, "q");
        submit(NOISY, 10, "small");
        CompletableFuture<Void> large = submit(NOISY, 1000, "large");
        submit(NOISY, 10, "next");
        assertThat(started).containsExactly("q", "small");
        end("small");
        assertThat(started).containsExactly("q", "small", "large");
        end("large");
        assertThat(started).endsWith("large", "next");
        assertThat(large).isCompleted();
    }

    @Test
    void allGoOnceNobodyElseHasWrittenForASecond() {
        submit(QUIET, 10, "q");
        end("q");
        nowNanos = Duration.ofMillis(900).toNanos();
        for (int i = 0; i < 10; i++) {
            submit(NOISY, 100, "n" + i);
        }
        assertThat(started).hasSize(2);
        nowNanos = Duration.ofSeconds(1).toNanos();
        end("n0");
        assertThat(started).hasSize(11);
    }

    @Test
    void failuresReachTheirCallersAndFreeTheirPlace() {
        submit(QUIET, 10, "q");
        submit(NOISY, 100, "n0");
        CompletableFuture<Void> second = submit(NOISY, 100, "n1");
        CompletableFuture<Void> third =
                writes.submit(
                        NOISY,
                        100,
                        here -> {
                            throw new IllegalStateException("third");
                        },
                        () -> dropped.add("third"));
        submit(NOISY, 100, "n3");
        underWay.get(1).completeExceptionally(new IllegalStateException("first"));
        underWay.get(2).completeExceptionally(new IllegalStateException("second"));
        assertThatThrownBy(second::join).hasMessageContaining("second");
        assertThatThrownBy(third::join).hasMessageContaining("third");
        assertThat(started).endsWith("n3");
        assertThat(dropped).isEmpty();
    }

    @Test
    void whatHadToWaitIsToldThatAnotherThreadBeginsIt() {
        submit(QUIET, 10, "q");
        submit(NOISY, 100, "n0");
        submit(NOISY, 100, "n1");
        end("n0");
        assertThat(started).containsExactly("q", "n0", "n1");
        assertThat(elsewhere).containsExactly("n1");
    }

    @Test
    void manyThatEndAtOnceNeedNoDeepStack() {
        submit(QUIET, 10, "q");
        submit(NOISY, 100, "n");
        AtomicInteger refused = new AtomicInteger();
        for (int i = 0; i < 100_000; i++) {
            writes.submit(
                    NOISY,
                    100,
                    here -> {
                        refused.incrementAndGet();
                        return CompletableFuture.completedFuture(null);
                    },
                    () -> dropped.add("one"));
        }
        end("n");
        assertThat(refused).hasValue(100_000);
    }

    @Test
    void closeRefusesWhatWaitsAndWhatComes() {
        submit(QUIET, 10, "q");
        submit(NOISY, 100, "n0");
        CompletableFuture<Void> waiting = submit(NOISY, 100, "waiting");
        writes.close();
        CompletableFuture<Void> late = submit(QUIET, 10, "late");
        end("n0");
        assertThat(dropped).containsExactly("waiting", "late");
        for (CompletableFuture<Void> refused : List.of(waiting, late)) {
            assertThatThrownBy(refused::join)
                    .hasCauseInstanceOf(MirachException.class)
                    .cause()
                    .extracting("code")
                    .isEqualTo(ErrorCode.SHUTTING_DOWN);
        }
        assertThat(started).doesNotContain("waiting", "late");
    }

    @Test
    void aQuietVolumeCountsWhileItWaitsAndForASecondAfterItsAnswer() {
        submit(QUIET, 10, "q");
        IntStream.range(0, 10).forEach(i -> submit(NOISY, 100, "n" + i));
        nowNanos = Duration.ofSeconds(5).toNanos();
        end("n0");
        end("q");
        end("n1");

        assertThat(started).containsExactly("q", "n0", "n1", "n2");
    }

    @Test
    void aVolumeThatWritesAloneQueuesOnlyWhatASlowDiskDoesInAMoment() {
        submit(NOISY, 1 << 20, "first");
        IntStream.range(0, 200).forEach(i -> submit(NOISY, 1 << 20, "n" + i));
        // 20 MiB/s
        for (int done = 0; done < 100; done++) {
            nowNanos += Duration.ofMillis(50).toNanos();
            underWay.get(done).complete(null);
            assertThat(started.size() - done - 1).isBetween(2, 6);
        }
    }
}
