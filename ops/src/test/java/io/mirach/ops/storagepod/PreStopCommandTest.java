package io.mirach.ops.storagepod;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.LossView;
import io.mirach.cli.CliClock;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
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

    @Test
    void aPodThatMayNotReturnStopsOnlyWhenDrained() {
        LossView spare =
                new LossView("mirach-storage-3", true, 0, List.of(new LossView.Group(1, 2, 2)));
        LossView needed =
                new LossView(spare.node(), false, 0, List.of(new LossView.Group(1, 1, 2)));
        LossView drained = new LossView(spare.node(), true, 0, List.of());
        assertThat(PreStopCommand.mayStop(OptionalInt.of(4), () -> spare)).isTrue();
        assertThat(PreStopCommand.mayStop(OptionalInt.of(4), () -> needed)).isFalse();
        assertThat(PreStopCommand.mayStop(OptionalInt.of(0), () -> needed)).isTrue();
        assertThat(PreStopCommand.mayStop(OptionalInt.of(3), () -> spare)).isFalse();
        assertThat(PreStopCommand.mayStop(OptionalInt.empty(), () -> spare)).isFalse();
        assertThat(PreStopCommand.mayStop(OptionalInt.of(3), () -> drained)).isTrue();
    }

    private static boolean noLeader() {
        throw new MirachException(ErrorCode.NOT_READY, "no leader");
    }
}
