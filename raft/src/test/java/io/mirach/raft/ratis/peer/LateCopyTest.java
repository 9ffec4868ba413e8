package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;

class LateCopyTest {
    private static final int SMALL = 4096;

    private long last;
    private long committed;
    private long nowNanos;
    private final LateCopy late = new LateCopy(() -> last, () -> committed);

    /** One entry; returns whether a hold begins after it. */
    private boolean write(int bytes, boolean answersLast) {
        boolean holds = late.sent(++last, bytes, nowNanos);
        committed = answersLast ? last : committed;
        late.answered(last);
        committed = last;
        return holds;
    }

    private static int until(BooleanSupplier step) {
        int steps = 1;
        while (!step.getAsBoolean() && steps < 1000) {
            steps++;
        }
        return steps;
    }

    private int writesUntilHeld() {
        return until(() -> write(SMALL, true));
    }

    private boolean look(int entries, boolean othersCommit) {
        last += entries;
        committed = othersCommit ? last : committed;
        nowNanos += LateCopy.LOOK_NANOS;
        return late.look(nowNanos);
    }

    @Test
    void aFollowerThatAnswersLastWaitsThreeLooks() {
        assertThat(writesUntilHeld()).isEqualTo(LateCopy.LATE_ANSWERS + 1);
        assertThat(late.isHolding()).isTrue();

        assertThat(until(() -> !look(10, true))).isEqualTo(3);
        assertThat(late.isHolding()).isFalse();
        assertThat(writesUntilHeld()).isEqualTo(1);
    }

    @Test
    void nothingIsHeldOfAFollowerThatIsNeededNorOfLargeEntriesNorOfABacklog() {
        for (int i = 0; i < 100; i++) {
            assertThat(write(SMALL, i % LateCopy.LATE_ANSWERS != 0)).isFalse();
        }
        for (int i = 0; i < 100; i++) {
            assertThat(write(1 << 20, true)).isFalse();
        }
        writesUntilHeld();
        until(() -> !look(10, true));
        assertThat(late.sent(last - 1, SMALL, nowNanos)).isFalse();
    }

    @Test
    void ifTheOthersPauseItGetsEverythingAgain() {
        writesUntilHeld();

        assertThat(look(1, false)).isTrue();
        assertThat(look(0, false)).isFalse();
        assertThat(writesUntilHeld()).isEqualTo(LateCopy.LATE_ANSWERS + 1);
    }

    @Test
    void aHoldOfFewEntriesIsNotRepeatedSoon() {
        writesUntilHeld();
        until(() -> !look(0, true));

        assertThat(writesUntilHeld()).isGreaterThan(LateCopy.PAUSE_ANSWERS);
    }

    @Test
    void nowAndThenItMayProveQuicker() {
        writesUntilHeld();

        int holds = 0;
        do {
            until(() -> !look(10, true));
        } while (++holds < 1000 && write(SMALL, true));

        assertThat(holds).isEqualTo(LateCopy.HOLDS_IN_A_ROW);
    }

    @Test
    void onlyHeldEntriesAreExcusedForBeingOld() {
        writesUntilHeld();
        long first = last + 1;
        until(() -> !look(10, true));

        assertThat(ToldCommits.isFarBehind(late.excuse(request(first)))).isFalse();
        assertThat(ToldCommits.isFarBehind(late.excuse(request(last + 1)))).isTrue();
    }

    /** Else a full disk would never refuse them as a backlog, and so never be backfilled. */
    @Test
    void entriesThatAreSentAgainAreNotExcused() {
        writesUntilHeld();
        long first = last + 1;
        until(() -> !look(10, true));
        late.sent(last, SMALL, nowNanos);
        until(() -> !look(10, true));

        assertThat(ToldCommits.isFarBehind(late.excuse(request(first)))).isTrue();

        // As for a follower that went back in time.
        late.sent(1, SMALL, nowNanos);
        assertThat(ToldCommits.isFarBehind(late.excuse(request(2)))).isTrue();
    }

    private static AppendEntriesRequestProto request(long index) {
        return AppendEntriesRequestProto.newBuilder()
                .addEntries(LogEntryProto.newBuilder().setIndex(index))
                .addCommitInfos(CommitInfoProto.newBuilder().setCommitIndex(index + 30))
                .build();
    }
}
