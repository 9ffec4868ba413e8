package io.mirach.ops.storagepod;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.cli.CliClock;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PreStopCommandTest {
    private Duration now = Duration.ZERO;
    private final CliClock clock =
            new CliClock() {
                @Override
                public long nanoTime() {
                    return now.toNanos();
                }

                @Override
                public long currentTimeMs() {
                    return now.toMillis();
                }

                @Override
                public void pause(Duration time) {
                    now = now.plus(time);
                }
            };

    @Test
    void aNeededNodeWaitsThroughElections() throws InterruptedException {
        PreStopCommand.await(
                () -> now.toSecondsPart() > 50 ? noLeader() : now.toMinutes() >= 5, clock);
        assertThat(now).hasMinutes(5);
    }

    @Test
    void aNodeWithoutQuorumStops() throws InterruptedException {
        PreStopCommand.await(() -> now.toMinutes() >= 5 || noLeader(), clock);
        assertThat(now).isLessThan(Duration.ofMinutes(1));
    }

    private static boolean noLeader() {
        throw new MirachException(ErrorCode.NOT_READY, "no leader");
    }
}
