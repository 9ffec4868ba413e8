package io.mirach.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.SlowRequest;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ClusterMessagesTest;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.List;
import org.junit.jupiter.api.Test;

class JourneyTest {
    private static final ClusterImage IMAGE = ClusterMessagesTest.image(1);
    private static final String NODE = IMAGE.nodes().get("node-1").nativeAddress();

    private final Journey journey = new Journey();
    private final long nowNanos = Scheduler.nanoTime();

    private long ago(long seconds) {
        return nowNanos - seconds * 1_000_000_000;
    }

    private SlowRequest explain() {
        return journey.explain(new VolumeId(1), "write", 4096, IMAGE);
    }

    @Test
    void thePartThatEndsLastTellsItsQueueAndEachRefusal() {
        journey.begin(ago(600));
        journey.new Leg().tried("early:1", ago(600), null);
        Journey.Leg leg = journey.new Leg();
        leg.tried("gone:1", ago(400), new MirachException(ErrorCode.TIMEOUT, ""));
        leg.tried(NODE, ago(0), new MirachException(ErrorCode.NOT_LEADER, ""));
        leg.tried(NODE, ago(0), new MirachException(ErrorCode.NOT_LEADER, ""));
        leg.tried(NODE, ago(0), null);

        assertThat(journey.isSlow()).isTrue();
        assertThat(explain().queuedMs()).isEqualTo(200_000);
        assertThat(explain().visits())
                .map(
                        at ->
                                at.node()
                                        + " "
                                        + at.outcome()
                                        + " "
                                        + at.tries()
                                        + " "
                                        + at.ms() / 100_000)
                .containsExactly("gone:1 TIMEOUT 1 4", "node-1 NOT_LEADER 2 0", "node-1 OK 1 0");
    }

    @Test
    void manyKindsOfRefusalLeaveRoomForTheAnswer() {
        journey.begin(ago(2));
        Journey.Leg leg = journey.new Leg();
        for (int node = 0; node < 100; node++) {
            leg.tried("n:" + node, ago(0), new MirachException(ErrorCode.TIMEOUT, ""));
        }
        leg.tried(NODE, ago(0), null);

        assertThat(explain().visits())
                .last()
                .extracting(SlowRequest.Visit::outcome)
                .isEqualTo("OK");
    }

    @Test
    void itsWordsAccountForTheWholeTime() {
        var visits =
                List.of(
                        new SlowRequest.Visit("n1", "BACK_PRESSURED", 3, 30),
                        new SlowRequest.Visit("n2", "OK", 1, 500));
        SlowRequest request = new SlowRequest(1, "write", 1, 0, 2_000, 1_200, visits, 0);

        assertThat(request.whereItWaited())
                .isEqualTo(
                        "1.20 s in the gateway's queue, 0.03 s at n1 (BACK_PRESSURED 3 times), 0.50 s at n2 (OK), 0.27 s between tries");
        assertThat(request.withoutNodes().whereItWaited()).doesNotContain("n1", "n2");
    }
}
