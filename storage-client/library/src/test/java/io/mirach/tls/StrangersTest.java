package io.mirach.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StrangersTest {
    private final List<Runnable> timers = new ArrayList<>();
    private final List<Integer> closed = new ArrayList<>();
    private final Strangers strangers = new Strangers(timers::add);

    private boolean connect(int connection, int host) throws UnknownHostException {
        return strangers.admit(
                connection,
                InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) host}),
                () -> closed.add(connection));
    }

    @Test
    void aConnectionThatLoadsTheConsoleEndsAfterItsFirstIdleTerm() throws UnknownHostException {
        connect(1, 1);
        strangers.busy(1);

        timers.remove(0).run();
        assertThat(closed).isEmpty();
        timers.remove(0).run();
        assertThat(closed).containsExactly(1);
    }

    @Test
    void aConnectionThatKeepsLoadingEndsAfterItsLastTerm() throws UnknownHostException {
        connect(1, 1);
        for (int term = 0; term < Strangers.MAX_TERMS; term++) {
            assertThat(closed).isEmpty();
            strangers.busy(1);
            timers.remove(0).run();
        }
        assertThat(closed).containsExactly(1);
    }

    @Test
    void oneAddressIsBoundedUntilItsTimeIsOverOrItIsKnown() throws UnknownHostException {
        for (int i = 0; i < Strangers.MAX_PER_ADDRESS; i++) {
            assertThat(connect(i, 1)).isTrue();
        }
        assertThat(connect(1000, 1)).isFalse();
        assertThat(connect(1001, 2)).isTrue();
        strangers.known(7);
        assertThat(connect(1002, 1)).isTrue();

        timers.forEach(Runnable::run);
        assertThat(closed).hasSize(Strangers.MAX_PER_ADDRESS + 1).doesNotContain(7);
        assertThat(connect(1003, 1)).isTrue();
    }

    @Test
    void manyAddressesPushOutTheOldestAndNeverKeepANewOneOut() throws UnknownHostException {
        for (int i = 0; i < Strangers.MAX_CONNECTIONS + 2; i++) {
            assertThat(connect(i, i % 100)).isTrue();
        }
        assertThat(closed).containsExactly(0, 1);
    }
}
