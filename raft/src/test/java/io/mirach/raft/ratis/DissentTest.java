package io.mirach.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.ratis.peer.TermHistory;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class DissentTest {
    private static final UUID ONE = new UUID(0, 1);
    private static final UUID TWO = new UUID(0, 2);
    private static final TermHistory FOLLOWS = new TermHistory(2, false, 5, List.of());
    private static final TermHistory LEADS = new TermHistory(2, true, 5, List.of());

    private final Dissent dissent = new Dissent(Duration.ofNanos(100));

    @Test
    void aMajorityCountsOnlyIfItContradictsAtOneTime() {
        assertThat(dissent.contradicts(ONE, FOLLOWS, 3, 0)).isFalse();
        assertThat(dissent.contradicts(ONE, FOLLOWS, 3, 500)).isFalse();
        assertThat(dissent.contradicts(TWO, FOLLOWS, 3, 1000)).isFalse();
        assertThat(dissent.contradicts(ONE, FOLLOWS, 3, 1001)).isTrue();
    }

    @Test
    void aLeaderAloneCountsOnlyIfItLasts() {
        assertThat(dissent.contradicts(ONE, LEADS, 3, 0)).isFalse();
        assertThat(dissent.contradicts(ONE, LEADS, 3, 99)).isFalse();
        assertThat(dissent.contradicts(ONE, LEADS, 3, 100)).isTrue();
    }
}
