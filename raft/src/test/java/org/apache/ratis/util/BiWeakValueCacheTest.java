package org.apache.ratis.util;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

class BiWeakValueCacheTest {
    @Test
    void positionsAreEqualWithoutBeingKept() {
        TermIndex first = TermIndex.valueOf(3, 700);

        assertThat(TermIndex.valueOf(3, 700))
                .isNotSameAs(first)
                .isEqualTo(first)
                .hasSameHashCodeAs(first)
                .isEqualByComparingTo(first)
                .isNotEqualTo(TermIndex.valueOf(700, 3));
    }
}
