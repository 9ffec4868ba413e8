package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import org.junit.jupiter.api.Test;

/** Released programs parse these messages, so their wording is part of the protocol. */
class ReleasedRefusalsTest {
    @Test
    void aRefusedKeyNamesTheGenerationOfTheMetaGroup() {
        String told = "unknown key; the meta group was recovered, as generation 3";

        assertThat(GenerationNotice.in(new MirachException(ErrorCode.UNAUTHENTICATED, told)))
                .contains(3L);
    }
}
