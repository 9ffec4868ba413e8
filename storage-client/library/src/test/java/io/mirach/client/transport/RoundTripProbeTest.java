package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoundTripProbeTest {
    private final List<String> told = new ArrayList<>();
    private final RoundTripProbe probe =
            new RoundTripProbe(() -> Optional.of((node, nanos) -> told.add(node + " " + nanos)));

    @Test
    void aSlowPingIsTimedInFullAndNoOtherIsSentMeanwhile() {
        assertThat(probe.begin(1, 100)).isTrue();
        assertThat(probe.begin(2, 200)).isFalse();
        probe.answered("n1", 350);
        assertThat(told).containsExactly("n1 250");
    }

    @Test
    void aConnectionWithoutNewRequestsIsNotPinged() {
        assertThat(probe.begin(1, 100)).isTrue();
        probe.answered("n1", 110);
        assertThat(probe.begin(1, 200)).isFalse();
        assertThat(probe.begin(2, 300)).isTrue();
    }

    @Test
    void withoutAListenerNoPingIsSent() {
        assertThat(new RoundTripProbe(Optional::empty).begin(1, 100)).isFalse();
    }

    @Test
    void anAnswerWithoutAPingIsIgnored() {
        probe.answered("n1", 100);
        assertThat(told).isEmpty();
    }
}
