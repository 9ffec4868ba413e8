package io.mirach.ops.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ParametersTest {
    @Test
    void aStorageClassAsksForBackupsByATag() {
        assertThat(Parameters.of(Map.of("backup", "gold")).tags())
                .isEqualTo(Map.of("backup", "gold"));
        assertThat(Parameters.of(Map.of()).tags()).isEmpty();
    }

    @Test
    void aStorageClassMayAskForStripes() {
        assertThat(Parameters.of(Map.of("stripes", "8")).stripes()).isEqualTo(8);
        assertThat(Parameters.of(Map.of()).stripes()).isZero();
        assertThatThrownBy(() -> Parameters.of(Map.of("stripes", "65")))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
