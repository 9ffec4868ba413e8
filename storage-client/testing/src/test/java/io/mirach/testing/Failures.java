package io.mirach.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** How stores and keys must fail. */
public final class Failures {
    private Failures() {}

    public static void fails(ErrorCode code, String words, Runnable call) {
        assertThatThrownBy(call::run)
                .hasMessageContaining(words)
                .hasMessageNotContaining("SECRET")
                .isInstanceOfSatisfying(
                        MirachException.class,
                        failure -> assertThat(failure.code()).isEqualTo(code));
    }
}
