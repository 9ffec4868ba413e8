package io.mirach.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BlockHistoryTest {
    private final BlockHistory history = new BlockHistory();

    private BlockHistory.Write write(long time) {
        return history.begin("write", value -> value == time, time);
    }

    @Test
    void anAcknowledgedWriteHidesThoseBeforeIt() {
        write(1).acknowledged(2);
        write(3).acknowledged(6);
        assertThat(history.allows(1, 5, 8)).isTrue();
        assertThat(history.allows(1, 7, 8)).isFalse();
        assertThat(history.allows(3, 7, 8)).isTrue();
    }

    @Test
    void aReadNeverGoesBackBehindAnEarlierOne() {
        write(1).acknowledged(2);
        write(3);
        assertThat(history.read(3, 4, 5)).isTrue();
        assertThat(history.read(1, 6, 7)).isFalse();
    }

    @Test
    void aFencedWriteCannotTakeEffectLater() {
        write(1).acknowledged(2);
        write(3).fenced(4);
        assertThat(history.allows(3, 5, 6)).isTrue();
        assertThat(history.read(1, 5, 6)).isTrue();
        assertThat(history.allows(3, 7, 8)).isFalse();
    }
}
