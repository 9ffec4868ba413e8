package io.mirach.server.admin.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Pool;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.placement.SimulatedCluster;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@NullMarked
class NewSlotsTest {
    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final NewSlots slots =
            new NewSlots(cluster::state, new NodeObservations(() -> 0, () -> 3));

    @BeforeEach
    void form() {
        IntStream.range(0, 3).forEach(i -> cluster.add("", "", Pool.DEFAULT_CLASS, 1L << 40));
        cluster.form(Optional.empty());
    }

    private static NewSlots.Request narrow(String name, Optional<String> near) {
        return new NewSlots.Request(name, Pool.DEFAULT, 1 << 30, 1, near);
    }

    @Test
    void creationsThatSeeTheSameMapGetDifferentGroups() {
        assertThat(
                        IntStream.range(0, 8)
                                .mapToObj(
                                        i ->
                                                slots.choose(narrow("v" + i, Optional.empty()))
                                                        .get(0)))
                .doesNotHaveDuplicates();
    }

    @Test
    void aRetryCountsOnce() {
        assertThat(slots.choose(narrow("v", Optional.empty())))
                .isEqualTo(slots.choose(narrow("v", Optional.empty())));
    }

    @Test
    void anUnknownNodeIsRefused() {
        assertThatThrownBy(() -> slots.choose(narrow("v", Optional.of("nobody"))))
                .hasFieldOrPropertyWithValue("code", ErrorCode.NO_SUCH_NODE);
    }
}
