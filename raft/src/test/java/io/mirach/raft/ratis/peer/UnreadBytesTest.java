package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;

/** A sender that always has more, on virtual time. */
class UnreadBytesTest {
    private static final int FRAME_BYTES = 1 << 20;
    private static final long MILLI = 1_000_000;

    private record Answer(UnreadBytes.Mark mark, long atNanos) {}

    private record Result(double mibPerSecond, long longestWaitMs) {}

    private final UnreadBytes unread = new UnreadBytes();
    private final Deque<Answer> answers = new ArrayDeque<>();
    private long nowNanos;
    private long readerFreeNanos;

    private Result send(int mib, int peersMibPerSecond, int roundTripMs) {
        long begunNanos = nowNanos;
        long longestNanos = 0;
        for (int sent = 0; sent < mib; sent++) {
            while (!unread.hasRoom()) {
                Answer next = answers.remove();
                nowNanos = next.atNanos();
                unread.answered(next.mark(), nowNanos);
            }
            readerFreeNanos =
                    Math.max(readerFreeNanos, nowNanos) + 1000 * MILLI / peersMibPerSecond;
            longestNanos = Math.max(longestNanos, readerFreeNanos - nowNanos);
            answers.add(
                    new Answer(
                            unread.sent(FRAME_BYTES, nowNanos).orElseThrow(),
                            readerFreeNanos + roundTripMs * MILLI));
        }
        return new Result(mib * 1e9 / (readerFreeNanos - begunNanos), longestNanos / MILLI);
    }

    @Test
    void aHeartbeatWaitsLittleForASlowPeer() {
        Result result = send(200, 10, 1);

        assertThat(result.longestWaitMs()).isLessThanOrEqualTo(400);
        assertThat(result.mibPerSecond()).isGreaterThan(9.5);
    }

    @Test
    void aQuickAndDistantPeerGetsItsFullRate() {
        assertThat(send(10_000, 1000, 20).mibPerSecond()).isGreaterThan(950);
    }

    @Test
    void theLimitFollowsAPeerThatSlowsDownAndRecovers() {
        send(1000, 100, 1);
        send(100, 5, 1);

        assertThat(send(100, 5, 1).longestWaitMs()).isLessThanOrEqualTo(500);
        assertThat(send(10_000, 500, 10).mibPerSecond()).isGreaterThan(475);
    }

    @Test
    void aLinkWithoutRoomAlwaysWaitsForAMark() {
        send(10, 1, 1000);
        answers.forEach(answer -> unread.answered(answer.mark(), answer.atNanos()));
        int marks = 0;
        while (unread.hasRoom()) {
            marks += unread.sent(4096, nowNanos).isPresent() ? 1 : 0;
        }

        assertThat(marks).isOne();
    }
}
