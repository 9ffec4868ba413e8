package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.Budget;
import io.mirach.raft.CommandTimes;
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

/** Eight groups that one data dir leads, in virtual time. */
class EntryRoundsTest {
    private static final long MS = 1_000_000;
    private static final int GROUPS = 8;

    private final VirtualTime time = new VirtualTime();
    private final Random random = new Random(Long.getLong("mirach.seed", 1));
    private final List<Proposer<Integer>> groups = new ArrayList<>();
    private final List<Integer> entries = new ArrayList<>();
    // What each entry takes of a resource that all share.
    private long sharedNanos = MS / 2;
    private long networkNanos = MS / 4;
    private long busyUntil;
    private int stalled = -1;
    private boolean writing = true;
    private int unanswered;

    @BeforeEach
    void lead() {
        EntryRounds rounds = new EntryRounds(time.new Clock(1));
        for (int i = 0; i < GROUPS; i++) {
            int group = i;
            groups.add(
                    new Proposer<>(
                            new Proposer.Limits(
                                    1 << 20, 1 << 20, 16, 10_000, 1 << 20, new Budget(1 << 30)),
                            time.new Clock(1),
                            rounds,
                            batch -> append(group, batch),
                            Optional::empty,
                            CommandTimes.NONE));
            groups.get(i).hold(1);
            groups.get(i).open(1);
        }
    }

    @Test
    void entriesThatQueueAreFilled() {
        keepUnderWay(32);
        time.advance(Duration.ofSeconds(1));
        // At best 4. Groups that do not wait for each other reach about half of that.
        assertThat(entries.stream().mapToInt(size -> size).average().orElseThrow())
                .isGreaterThan(3);
    }

    @Test
    void groupsDoNotWaitForEachOtherIfNothingQueues() {
        sharedNanos = 0;
        afterLoad();
        write(0);
        time.advance(Duration.ofNanos(MS / 10));
        CompletableFuture<Integer> second = write(1);
        time.advance(Duration.ofNanos(MS / 4));
        assertThat(second).isCompleted();
    }

    @Test
    void nobodyWaitsForAnEntryThatIsOnANetworkWhichHasBecomeSlow() {
        afterLoad();
        sharedNanos = MS / 100;
        networkNanos = 10 * MS;
        writing = true;
        keepUnderWay(8);
        time.advance(Duration.ofSeconds(5));
        entries.clear();
        time.advance(Duration.ofSeconds(1));
        // A hundred round trips. Writers pause for an eighth of a millisecond.
        assertThat(entries.stream().mapToInt(size -> size).sum()).isGreaterThan(8 * 95);
    }

    @Test
    void aSingleWriterNeverWaitsAfterALoad() {
        afterLoad();
        for (int i = 0; i < 100; i++) {
            CompletableFuture<Integer> write = write(random.nextInt(GROUPS));
            time.advance(Duration.ofNanos(sharedNanos + MS / 4));
            assertThat(write).isCompleted();
        }
    }

    @Test
    void aStalledGroupHoldsUpOnlyOneRound() {
        afterLoad();
        stalled = 0;
        write(0);
        time.settle();
        CompletableFuture<Integer> first = write(1);
        time.advance(Duration.ofNanos(EntryRounds.MAX_NANOS + MS));
        assertThat(first).isCompleted();
        write(0);
        CompletableFuture<Integer> second = write(1);
        time.advance(Duration.ofNanos(MS));
        assertThat(second).isCompleted();
    }

    @Test
    void noWriteIsForgottenAmidElectionsAndBrakes() {
        keepUnderWay(32);
        for (int i = 0; i < 500; i++) {
            Proposer<Integer> group = groups.get(random.nextInt(GROUPS));
            group.slow(random.nextInt(4) == 0 ? 1000 : 1 << 30);
            group.notLeader(1);
            group.hold(1);
            time.advance(Duration.ofNanos(random.nextLong(4 * MS)));
            group.open(1);
        }
        writing = false;
        time.advance(Duration.ofSeconds(5));
        assertThat(unanswered).isZero();
    }

    private void afterLoad() {
        keepUnderWay(32);
        time.advance(Duration.ofMillis(200));
        writing = false;
        time.advance(Duration.ofMillis(200));
    }

    private void keepUnderWay(int depth) {
        for (int i = 0; i < depth && writing; i++) {
            unanswered++;
            write(random.nextInt(GROUPS))
                    .whenComplete(
                            (reply, refusal) -> {
                                unanswered--;
                                time.after(random.nextLong(MS / 4), () -> keepUnderWay(1));
                            });
        }
    }

    private CompletableFuture<Integer> write(int group) {
        return groups.get(group).propose(Unpooled.wrappedBuffer(new byte[1]), true);
    }

    private void append(int group, EntryBatch<Integer> batch) {
        if (group != stalled) {
            entries.add(batch.commands());
            busyUntil = Math.max(busyUntil, time.nowNanos()) + sharedNanos;
            time.after(
                    busyUntil - time.nowNanos() + networkNanos,
                    () -> batch.applied(Collections.nCopies(batch.commands(), 0)));
        }
    }
}
