package io.mirach.ops.csi.controller;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class ParametersTest {
    @Test
    void aStorageClassAsksForBackupsByATag() {
        assertThat(Parameters.of(Map.of("backup", "gold")).tags())
                .isEqualTo(Map.of("backup", "gold"));
        assertThat(Parameters.of(Map.of()).tags()).isEmpty();
    }
}
