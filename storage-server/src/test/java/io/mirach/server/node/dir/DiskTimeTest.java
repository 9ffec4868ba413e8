package io.mirach.server.node.dir;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class DiskTimeTest {
    private long nanos = ofSeconds(-10).toNanos();
    private final DiskTime time = new DiskTime(() -> nanos);

    @BeforeEach
    void openSlowlyAndSendTheFirstHeartbeat() {
        nanos += ofSeconds(40).toNanos();
        time.of(ofMillis(3), ofSeconds(0));
    }

    @Test
    void justAfterAStartOnlySyncsCount() {
        nanos += ofSeconds(8).toNanos();

        assertThat(time.of(ofMillis(3), ofSeconds(5))).isEqualTo(ofMillis(3));
        assertThat(time.of(ofMillis(300), ofSeconds(5))).isEqualTo(ofMillis(300));
    }

    @Test
    void anEntryThatHangsFromTheStartCountsAfterTheWarmUp() {
        nanos += ofSeconds(34).toNanos();

        assertThat(time.of(ofMillis(3), ofSeconds(33))).isEqualTo(ofSeconds(4));
    }

    @Test
    void laterTheLongerOfBothCounts() {
        nanos += ofSeconds(60).toNanos();

        assertThat(time.of(ofMillis(3), ofSeconds(5))).isEqualTo(ofSeconds(5));
        assertThat(time.of(ofMillis(300), ofMillis(1))).isEqualTo(ofMillis(300));
    }
}
