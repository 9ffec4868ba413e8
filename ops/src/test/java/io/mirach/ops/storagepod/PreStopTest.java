package io.mirach.ops.storagepod;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.ClusterView;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.OutageView;
import io.mirach.cli.CliClock;
import io.mirach.model.NodeDuty;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PreStopTest {
    private static final Duration GRACE = Duration.ofMinutes(10);
    private static final String POD = "mirach-storage-3";
    private static final LossView SPARE =
            new LossView(POD, true, 0, List.of(new LossView.Group(1, 2, 2)));
    private static final LossView NEEDED =
            new LossView(POD, false, 0, List.of(new LossView.Group(1, 1, 2)));
    private static final LossView DRAINED = new LossView(POD, true, 0, List.of());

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
                public void pause(Duration time) throws InterruptedException {
                    now = now.plus(time);
                    if (now.compareTo(GRACE) >= 0) {
                        throw new InterruptedException();
                    }
                }
            };

    private Supplier<OptionalInt> replicas = () -> OptionalInt.of(5);
    private Supplier<ClusterView> view = () -> view(5, Optional.empty());

    private Duration waitWith(Supplier<LossView> loss) {
        now = Duration.ZERO;
        try {
            new PreStop(replicas, view, loss, clock).await();
        } catch (InterruptedException graceIsOver) {
            assertThat(now).isEqualTo(GRACE);
        }
        return now;
    }

    @Test
    void aNeededNodeWaitsThroughElections() {
        Supplier<LossView> loss = () -> now.toMinutes() >= 5 ? SPARE : NEEDED;
        assertThat(waitWith(() -> now.toSecondsPart() > 50 ? noLeader() : loss.get()))
                .hasMinutes(5);
    }

    @Test
    void noErrorLetsANodeStop() {
        for (ErrorCode code : ErrorCode.values()) {
            view = () -> view(5, Optional.empty());
            assertThat(waitWith(() -> fail(code))).as("%s", code).isEqualTo(GRACE);
            view = () -> fail(code);
            assertThat(waitWith(() -> fail(code))).as("%s", code).isEqualTo(GRACE);
        }
    }

    @Test
    void withoutALeaderANodeStopsOnlyIfItHasLostAllOthers() {
        view = () -> view(1, outage(5000));
        assertThat(waitWith(PreStopTest::noLeader)).hasSeconds(22);
        view = () -> view(2, outage(5000));
        assertThat(waitWith(PreStopTest::noLeader)).isEqualTo(GRACE);
        view = () -> view(1, outage(-1));
        assertThat(waitWith(PreStopTest::noLeader)).isEqualTo(GRACE);
        view = () -> now.toSecondsPart() % 20 == 0 ? noLeader() : view(1, outage(5000));
        assertThat(waitWith(PreStopTest::noLeader)).isEqualTo(GRACE);
    }

    @Test
    void aNodeOfNoClusterStops() {
        view =
                () ->
                        new ClusterView(
                                Optional.empty(),
                                false,
                                Optional.empty(),
                                0,
                                List.of(),
                                List.of(),
                                Optional.empty());
        assertThat(waitWith(() -> fail(ErrorCode.NOT_INITIALISED))).isZero();
    }

    @Test
    void aPodThatMayNotReturnStopsOnlyWhenDrained() {
        for (OptionalInt count : List.of(OptionalInt.of(3), OptionalInt.empty())) {
            replicas = () -> count;
            assertThat(waitWith(() -> SPARE)).isEqualTo(GRACE);
            assertThat(waitWith(() -> DRAINED)).isZero();
        }
        replicas = () -> OptionalInt.of(0);
        assertThat(waitWith(() -> NEEDED)).isZero();
    }

    @Test
    void theLastKnownNumberOfPodsCountsOnceTheTokenHasExpired() {
        replicas = () -> now.toMinutes() < 1 ? OptionalInt.of(4) : OptionalInt.empty();
        assertThat(waitWith(() -> now.toMinutes() >= 5 ? SPARE : NEEDED)).hasMinutes(5);
    }

    private static Optional<OutageView> outage(long ageMs) {
        return Optional.of(new OutageView(ageMs, "no leader", ""));
    }

    private static ClusterView view(int answering, Optional<OutageView> outage) {
        List<NodeSummary> nodes =
                IntStream.range(0, 5).mapToObj(n -> node(n, n < answering)).toList();
        return new ClusterView(
                Optional.empty(), true, Optional.empty(), 1, List.of(), nodes, outage);
    }

    private static NodeSummary node(int number, boolean answers) {
        return new NodeSummary(
                "mirach-storage-" + number,
                "",
                "",
                "",
                "",
                Map.of(),
                answers ? NodeSummary.State.UP : NodeSummary.State.DOWN,
                0,
                1,
                NodeDuty.FULL.state(),
                0,
                1);
    }

    private static <T> T noLeader() {
        return fail(ErrorCode.NOT_READY);
    }

    private static <T> T fail(ErrorCode code) {
        throw new MirachException(code, "no answer");
    }
}
