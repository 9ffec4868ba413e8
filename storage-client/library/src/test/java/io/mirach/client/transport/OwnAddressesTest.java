package io.mirach.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class OwnAddressesTest {
    /** TEST-NET-3 of RFC 5737: nobody's address. */
    private static final String FOREIGN = "203.0.113.7";

    private static Duration waited(Duration limit, String... hosts) throws InterruptedException {
        long before = System.nanoTime();
        OwnAddresses.await(List.of(hosts), limit);
        return Duration.ofNanos(System.nanoTime() - before);
    }

    @Test
    void onlyAddressesThatThisHostDoesNotHaveAreWaitedFor() throws InterruptedException {
        Duration limit = Duration.ofMillis(600);
        assertThat(waited(limit, "127.0.0.1", FOREIGN)).isGreaterThanOrEqualTo(limit);
        assertThat(waited(Duration.ofDays(1), "127.0.0.1", "0.0.0.0", "localhost"))
                .isLessThan(Duration.ofMinutes(5));
    }
}
