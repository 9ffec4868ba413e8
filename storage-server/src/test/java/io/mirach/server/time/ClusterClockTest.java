package io.mirach.server.time;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.TestRecords.snapshotOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.placement.SchedulePlan;
import io.mirach.server.time.AgreedTime.State;
import io.mirach.testing.Rounds;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Three members of the meta group and one other node, which exchange real messages. */
class ClusterClockTest {
    private static final long DAY = 86_400_000;
    private static final long YEAR = 365 * DAY;

    private final ClusterImage image =
            MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();
    private long trueMs = 20_000 * DAY;
    private final Node a = new Node(1);
    private final Node b = new Node(2);
    private final Node c = new Node(3);
    private final List<Node> all = List.of(a, b, c, new Node(4));

    private final class Node {
        final StorageNode self;
        long aheadMs;
        long stoodStillMs;
        Optional<ErrorCode> refusal = Optional.empty();
        ClusterClock clock;
        ClockExchange exchange;

        Node(int number) {
            self = MetaFixtures.node(number);
            stoodStillMs = number * YEAR;
            restart();
        }

        /** Returns what starts it again, with the time that it has stored. */
        private Runnable stop() {
            long storedMs = clock.keptMs().orElseThrow();
            refusal = Optional.of(ErrorCode.UNREACHABLE);
            return () -> {
                refusal = Optional.empty();
                restart();
                clock.recall(storedMs);
            };
        }

        private void restart() {
            clock =
                    new ClusterClock(
                            () -> trueMs + aheadMs, () -> (trueMs - stoodStillMs) * 1_000_000);
            exchange =
                    new ClockExchange(
                            self.name(),
                            clock,
                            () -> image,
                            (address, opcode, body, timeout) -> deliver(address, body));
        }
    }

    private CompletableFuture<ByteBuf> deliver(String address, ByteBuf body) {
        Node to =
                all.stream()
                        .filter(node -> node.self.nativeAddress().equals(address))
                        .findFirst()
                        .orElseThrow();
        if (to.refusal.isPresent()) {
            body.release();
            return CompletableFuture.failedFuture(new MirachException(to.refusal.get(), "no"));
        }
        return to.exchange.handlers().values().iterator().next().handle(Caller.anyone(""), body);
    }

    /** So much time passes, and then all ask twice. */
    private void pass(long ms) {
        trueMs += ms;
        for (int round = 0; round < 2; round++) {
            all.stream()
                    .filter(node -> node.refusal.isEmpty())
                    .forEach(node -> node.exchange.tick());
        }
    }

    private void setAll(long aheadMs) {
        all.forEach(node -> node.aheadMs = aheadMs);
        pass(1000);
    }

    private void outage(long ms, long aheadMs) {
        List<Runnable> starts = all.stream().map(Node::stop).toList();
        trueMs += ms;
        all.forEach(node -> node.aheadMs = aheadMs);
        starts.forEach(Runnable::run);
        pass(0);
    }

    private void assertTime(Node node, State state, long aheadMs) {
        assertThat(node.clock.time().state()).isEqualTo(state);
        assertThat(node.clock.millis() - trueMs).isEqualTo(aheadMs);
    }

    private static List<Snapshot> lockedUntil(long ms) {
        return List.of(
                snapshotOf(1, "s", new LayerId(1), 1 << 20, Snapshot.State.READY, 0)
                        .with(new Protection(false, ms)));
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR, 6000})
    void oneWrongClockMovesNothingAndIsNamed(long aheadMs) {
        pass(0);
        a.aheadMs = aheadMs;
        assertTime(a, State.AGREED, 0);
        pass(2 * DAY);
        a.restart();
        pass(1000);
        all.forEach(node -> assertTime(node, State.AGREED, 0));
        assertThat(b.clock.differing()).isEqualTo(Map.of("node-1", aheadMs));
        setAll(0);
        assertThat(b.clock.differing()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void aJumpOfAllPausesExpiryUntilItIsUndone(long aheadMs) {
        pass(0);
        setAll(aheadMs);
        all.forEach(node -> assertTime(node, State.JUMPED, 0));
        assertThat(a.clock.time().expires()).isFalse();
        setAll(0);
        all.forEach(node -> assertTime(node, State.AGREED, 0));
    }

    @Test
    void aJumpThatLastsIsFollowedSoonAndEndsLocksOnlyAfterADayWhoeverRestarts() {
        pass(0);
        List<Snapshot> locked = lockedUntil(trueMs + 30 * DAY);
        setAll(YEAR);
        pass(ClusterClock.FOLLOW_AFTER_MS);
        for (Node node : all) {
            node.restart();
            pass(1000);
            assertTime(node, State.FOLLOWED, YEAR);
            assertThatThrownBy(() -> node.clock.time().toUnlock(locked))
                    .hasMessageContaining("is locked");
        }
        assertThat(a.clock.time().toUnlock(lockedUntil(trueMs - 1))).isEqualTo(trueMs + YEAR);
        pass(DAY - ClusterClock.FOLLOW_AFTER_MS);
        assertTime(a, State.AGREED, YEAR);
        assertThat(a.clock.time().toUnlock(locked)).isEqualTo(trueMs + YEAR);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void startsWithWrongClocksEndNothingUntilTheClocksAreSet(long aheadMs) {
        pass(0);
        List<Snapshot> locked = lockedUntil(trueMs + 30 * DAY);
        for (int start = 0; start < 3; start++) {
            outage(ClusterClock.STORE_EVERY_MS, aheadMs);
            for (Node node : all) {
                assertTime(
                        node, aheadMs > 0 ? State.FOLLOWED : State.RESUMED, Math.max(0, aheadMs));
            }
            pass(DAY / 2);
            AgreedTime time = a.clock.time();
            assertThat(time.expires()).isFalse();
            assertThat(locked.get(0).protection().isLocked(time.passedMs())).isTrue();
        }
        setAll(0);
        all.forEach(node -> assertTime(node, State.AGREED, 0));
    }

    @Test
    void aLongOutagePausesExpiryForADayAndAShortOneNotAtAll() {
        pass(0);
        outage(ClusterClock.BELIEVED_OUTAGE_MS, 0);
        assertTime(a, State.AGREED, 0);

        outage(7 * DAY, 0);
        assertThatThrownBy(a.clock.time()::requireFitToLock).isInstanceOf(MirachException.class);
        // A backup dated before the outage would be restored for a time whose data it does not
        // have.
        all.forEach(node -> assertTime(node, State.FOLLOWED, 0));
        pass(DAY);
        assertTime(a, State.AGREED, 0);
    }

    @Test
    void theOldTimeOfAMemberThatWasAwayPausesNothing() {
        pass(0);
        Runnable startA = a.stop();
        pass(30 * DAY);
        List.of(b.stop(), c.stop(), startA).forEach(Runnable::run);
        pass(1000);
        all.forEach(node -> assertTime(node, State.AGREED, 0));
    }

    @Test
    void aNodeThatStartsAloneDoesNotGoBackBehindItsStoredTime() {
        pass(0);
        a.aheadMs = -YEAR;
        a.stop().run();
        assertTime(a, State.UNKNOWN, 0);
    }

    @Test
    void clocksThatAreBehindShortenNoDeadline() {
        pass(0);
        setAll(-YEAR);
        pass(ClusterClock.FOLLOW_AFTER_MS);
        AgreedTime time = a.clock.time();
        assertThat(time.nowMs() + time.atLeast(DAY)).isEqualTo(trueMs + DAY);
        assertThatThrownBy(time::requireFitToLock).isInstanceOf(MirachException.class);
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void twoThatDifferLetNothingExpireWhileTheThirdIsAway(long aheadMs) {
        pass(0);
        c.refusal = Optional.of(ErrorCode.UNREACHABLE);
        a.aheadMs = aheadMs;
        pass(2 * DAY);
        assertTime(a, State.UNCONFIRMED, 0);
        a.restart();
        b.restart();
        pass(1000);
        assertTime(a, State.UNKNOWN, Math.min(0, aheadMs));
        c.restart();
        c.refusal = Optional.empty();
        pass(1000);
        assertTime(a, State.AGREED, 0);
    }

    @Test
    void aMachineThatStoodStillTakesTheOthersTime() {
        pass(0);
        a.stoodStillMs += DAY;
        pass(DAY);
        assertTime(a, State.AGREED, 0);
    }

    @Test
    void olderReleasesHaveNoVote() {
        b.refusal = Optional.of(ErrorCode.UNSUPPORTED_VERSION);
        c.refusal = b.refusal;
        pass(0);
        assertTime(a, State.AGREED, 0);
        setAll(YEAR);
        assertTime(a, State.JUMPED, 0);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void noShortJumpsAndSingleRestartsMoveTheTime(long seed) {
        Random random = new Random(seed);
        pass(0);
        for (int step = 0; step < 200; step++) {
            Node node = all.get(random.nextInt(all.size()));
            node.aheadMs = random.nextInt(-1, 2) * YEAR;
            if (random.nextInt(4) == 0) {
                node.restart();
            }
            pass(1000);
            assertThat(all).as("step %s", step).allMatch(each -> each.clock.millis() == trueMs);
        }
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Rounds.of(3, 1));
    }

    @ParameterizedTest
    @ValueSource(longs = {YEAR, -YEAR})
    void snapshotsTakenBeforeTheClocksAgreeDoNotExpireWhenTheyDo(long aheadMs) {
        SnapshotSchedule daily = scheduleWith(List.of(new SnapshotSchedule.Rule(DAY, 7 * DAY)));
        c.refusal = Optional.of(ErrorCode.UNREACHABLE);
        b.aheadMs = aheadMs;
        pass(0);
        Snapshot taken =
                snapshotOf(
                        1,
                        "s",
                        new LayerId(1),
                        1 << 20,
                        Snapshot.State.READY,
                        a.clock.time().toSchedule());
        setAll(0);
        assertTime(a, State.AGREED, 0);
        assertThat(
                        SchedulePlan.of(daily, List.of(taken), a.clock.time().toSchedule(), true)
                                .delete())
                .isEmpty();
    }
}
