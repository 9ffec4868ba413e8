package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.Budget;
import io.mirach.raft.CommandTimes;
import io.mirach.raft.RefusedException;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writers of several kinds before a proposer, in virtual time. */
class LingerTest {
    private static final long MS = 1_000_000;
    private static final int LARGE_BYTES = 10_000;

    private final VirtualTime time = new VirtualTime();
    private final Random random = new Random(33);
    private final List<Integer> entries = new ArrayList<>();
    private final Proposer<Integer> proposer =
            new Proposer<>(
                    new Proposer.Limits(
                            1 << 20, 1 << 20, 16, LARGE_BYTES, 1 << 20, new Budget(1 << 30)),
                    time.new Clock(1),
                    new EntryRounds(time.new Clock(1)),
                    this::append,
                    Optional::empty,
                    CommandTimes.NONE);
    private long entryNanos = MS;
    // Then a rare entry shows how fast the others could be.
    private boolean entriesQueue;

    @BeforeEach
    void lead() {
        proposer.hold(1);
        proposer.open(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 8, 32})
    void writersWhoComeBackShareOneEntry(int depth) {
        keepUnderWay(depth);

        time.advance(Duration.ofSeconds(1));

        assertThat(entries.subList(1, entries.size())).hasSizeGreaterThan(750).containsOnly(depth);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 8, 32})
    void aBurstSharesOneEntryHoweverLateItComes(int commands) {
        for (int burst = 0; burst < 20; burst++) {
            for (int i = 0; i < commands; i++) {
                write(1);
                time.advance(Duration.ofNanos(MS / 100));
            }
            time.advance(Duration.ofMillis(10));
        }
        assertThat(entries.subList(0, 2)).containsExactly(1, commands - 1);
        assertThat(entries.subList(2, entries.size())).containsOnly(commands);
    }

    @Test
    void singleWriterNeverWaits() {
        CompletableFuture<Integer> last = write(1);
        for (int i = 1; i < 100; i++) {
            last = last.thenCompose(reply -> write(1));
        }

        time.advance(Duration.ofNanos(100 * entryNanos));

        assertThat(last).isCompleted();
    }

    @ParameterizedTest
    @ValueSource(longs = {MS / 10, MS, 500 * MS})
    void waitsNoLongerThanAnEntryTookNorThanTheLimit(long took) {
        entryNanos = took;
        lingering();

        time.advance(Duration.ofNanos(Math.min(took, Linger.MAX_NANOS)));

        assertThat(entries).containsExactly(1, 1);
    }

    @Test
    void largeCommandDoesNotWait() {
        lingering();
        write(1);
        time.advance(Duration.ofNanos(entryNanos));

        write(LARGE_BYTES);

        assertThat(entries).containsExactly(1, 2, 1);
    }

    @Test
    void whatWaitsIsRefusedWhenLeadershipEnds() {
        CompletableFuture<Integer> waiting = lingering();

        proposer.notLeader(1);
        time.advance(Duration.ofSeconds(1));

        assertThat(waiting)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(RefusedException.class);
        assertThat(entries).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(doubles = {0.3, 1, 3, 10})
    void independentWritersHardlyWait(double writesPerMs) {
        assertThat(latencyOverThatOfAnEntry(writesPerMs)).isBetween(1.0, 1.05);
    }

    @Test
    void waitsAgainOnceWritersComeBack() {
        latencyOverThatOfAnEntry(1);
        entriesQueue = true;
        keepUnderWay(8);
        time.advance(Duration.ofMillis(100));
        entries.clear();

        time.advance(Duration.ofMillis(100));

        assertThat(entries).containsOnly(8);
    }

    /** Of writes at random times. */
    private double latencyOverThatOfAnEntry(double writesPerMs) {
        List<CompletableFuture<Long>> latencies = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            time.advance(Duration.ofNanos((long) (random.nextExponential() * MS / writesPerMs)));
            long now = time.nowNanos();
            latencies.add(write(1).thenApply(reply -> time.nowNanos() - now));
        }
        time.advance(Duration.ofSeconds(1));
        assertThat(latencies).allMatch(CompletableFuture::isDone);
        return latencies.stream().mapToDouble(CompletableFuture::join).average().orElseThrow()
                / entryNanos;
    }

    /** A write that waits for the writer of the entry before it. */
    private CompletableFuture<Integer> lingering() {
        write(1);
        CompletableFuture<Integer> second = write(1);
        time.advance(Duration.ofNanos(entryNanos));
        assertThat(entries).hasSize(1);
        return second;
    }

    private void keepUnderWay(int depth) {
        for (int i = 0; i < depth; i++) {
            write(1).thenRun(() -> time.after(random.nextLong(MS / 4), () -> keepUnderWay(1)));
        }
    }

    private CompletableFuture<Integer> write(int bytes) {
        return proposer.propose(Unpooled.wrappedBuffer(new byte[bytes]), true);
    }

    private void append(EntryBatch<Integer> batch) {
        entries.add(batch.commands());
        long nanos = entriesQueue && entries.size() % 10 == 0 ? entryNanos / 2 : entryNanos;
        time.after(nanos, () -> batch.applied(Collections.nCopies(batch.commands(), 0)));
    }
}
