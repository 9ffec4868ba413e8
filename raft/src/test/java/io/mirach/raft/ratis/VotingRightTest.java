package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class VotingRightTest {
    @Test
    void aReplicaThatStandsLastHoldsBackOnceForEachLostLeader() {
        VotingRight right = new VotingRight(new UUID(1, 1), null);
        assertThat(right.holdsBack(0)).isFalse();
        right.standLast(Duration.ofNanos(10));
        assertThat(right.holdsBack(100)).isTrue();
        assertThat(right.holdsBack(109)).isTrue();
        assertThat(right.holdsBack(110)).isFalse();
        assertThat(right.holdsBack(900)).isFalse();
        right.led();
        assertThat(right.holdsBack(901)).isTrue();
    }
}
