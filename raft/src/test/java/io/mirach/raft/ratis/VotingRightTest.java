package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class VotingRightTest {
    @Test
    void aReplicaThatStandsLastHoldsBackOnceForEachLostLeader() {
        VotingRight right = new VotingRight(new UUID(1, 1), null);
        assertThat(right.holdsBack(0, 10)).isFalse();
        right.standLast(true);
        assertThat(right.holdsBack(100, 10)).isTrue();
        assertThat(right.holdsBack(109, 10)).isTrue();
        assertThat(right.holdsBack(110, 10)).isFalse();
        assertThat(right.holdsBack(900, 10)).isFalse();
        right.led();
        assertThat(right.holdsBack(901, 10)).isTrue();
    }
}
