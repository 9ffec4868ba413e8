package io.mirach.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostNameTest {
    @Test
    void thisHostHasAShortName() {
        assertThat(HostName.find()).get().asString().isNotEmpty().doesNotContain(".", "\n");
    }
}
