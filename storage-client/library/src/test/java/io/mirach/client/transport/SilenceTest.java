package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.Silence.Verdict;
import org.junit.jupiter.api.Test;

class SilenceTest {
    private int told;
    private final Silence silence = new Silence(TransportConfig.DEFAULT, () -> told++);

    private Verdict at(long ms) {
        return silence.judge(ms * 1_000_000, () -> false);
    }

    @Test
    void anUnansweredPingIsToldOnceAndLaterEndsTheConnection() {
        assertThat(at(1_000)).isEqualTo(Verdict.WAIT);
        assertThat(at(1_100)).isEqualTo(Verdict.PING);
        at(1_600);
        assertThat(told).isZero();
        at(1_700);
        assertThat(at(4_100)).isEqualTo(Verdict.WAIT);
        assertThat(told).isOne();
        assertThat(at(4_200)).isEqualTo(Verdict.CLOSE);
    }

    @Test
    void aPauseOfThisProcessIsNoSilenceOfThePeer() {
        assertThat(at(60_000)).isEqualTo(Verdict.PING);
        assertThat(at(60_100)).isEqualTo(Verdict.WAIT);
        silence.ended(60_150_000_000L);

        assertThat(at(61_000)).isEqualTo(Verdict.WAIT);
        assertThat(told).isZero();
    }
}
