package io.mirach.ops.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import org.junit.jupiter.api.Test;

class FaultsTest {
    @Test
    void faultsAreNamedOnce() {
        assertThat(Faults.all()).extracting(Fault::name).doesNotHaveDuplicates();
        assertThat(Faults.parse("all")).hasSameSizeAs(Faults.all());
        assertThat(Faults.parse("none")).isEmpty();
        assertThat(Faults.parse("take-over, kill-leader"))
                .extracting(Fault::name)
                .containsExactly("take-over", "kill-leader");
    }

    @Test
    void anUnknownOneIsNamed() {
        assertThatThrownBy(() -> Faults.parse("kill-leader,earthquake"))
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
                            assertThat(e).hasMessageContaining("earthquake");
                            assertThat(e.remedy()).contains("kill-leader");
                        });
    }
}
