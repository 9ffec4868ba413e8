package io.mirach.server.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.watch.LoadView;
import io.mirach.metrics.DurationBuckets;
import io.mirach.model.ClusterImage;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.server.chunk.service.VolumeTimes.Kind;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaFixtures;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three members of a meta group, on one thread and by a clock that is passed in. */
class RecorderTest {
    private static final VolumeId DB = new VolumeId(1);

    private final ClusterImage image =
            MetaFixtures.after(MetaFixtures.form()).image().orElseThrow();
    private final Map<Integer, Recorder> running = new TreeMap<>();
    private final NodeObservations seen = new NodeObservations(() -> 0, () -> 3);
    private long nowMs = 1_800_000_009_000L;
    private int leader = 1;
    private List<LoadReport.Row> served =
            List.of(
                    row(1, Kind.WRITE, 100, 2),
                    row(1, Kind.ZERO, 10, 900),
                    row(2, Kind.READ, 50, 20));

    private static LoadReport.Row row(long volume, Kind kind, int requests, long eachMs) {
        DurationBuckets times = new DurationBuckets();
        for (int i = 0; i < requests; i++) {
            times.update(eachMs * 1_000_000);
        }
        return new LoadReport.Row(volume, kind, Tally.of(times, 4096L * requests));
    }

    @BeforeEach
    void startAll() {
        IntStream.rangeClosed(1, 3).forEach(this::start);
    }

    private void start(int node) {
        running.put(
                node,
                new Recorder(
                        "node-" + node, () -> image, seen, this::send, () -> nowMs, Runnable::run));
    }

    private CompletableFuture<ByteBuf> send(
            String address, Opcode opcode, ByteBuf body, Duration timeout) {
        for (int node : running.keySet()) {
            if (MetaFixtures.node(node).nativeAddress().equals(address)) {
                return running.get(node)
                        .handlers(maxRows -> LoadReport.of(10, served, List.of(), maxRows))
                        .get(opcode)
                        .handle(Caller.anyone(""), body);
            }
        }
        body.release();
        return CompletableFuture.failedFuture(new MirachException(ErrorCode.UNREACHABLE, "down"));
    }

    private void pass(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowMs += 1000;
            running.forEach((node, recorder) -> recorder.tick(node == leader));
        }
    }

    private LoadHistory history(int node) {
        return running.get(node).history();
    }

    private List<Double> writes(int node) {
        return history(node).view(0, sample -> sample.ofVolume(DB)).writeIops().stream()
                .map(point -> point.orElse(null))
                .toList();
    }

    @Test
    void theNodesPartsAddUpAndDiscardsAreNoThroughput() {
        pass(1);

        Sample now = history(1).current().orElseThrow();
        assertThat(now.ofVolume(DB)).isEqualTo(new LoadView(0, 33, 0, 30 * 4096, 2.485));
        assertThat(now.ofVolume(new VolumeId(3))).isEqualTo(LoadView.IDLE);
        assertThat(now.ofVolumes(DB::equals)).isEqualTo(now.ofVolume(DB));
        assertThat(now.total()).isEqualTo(new LoadView(15, 33, 15 * 4096, 30 * 4096, 24.55));
        assertThat(running.get(1).nodes().get("node-2").total().iops()).isEqualTo(16);
    }

    @Test
    void theNextLeaderHasThePastWithTheDeadNodesPart() {
        pass(20);
        running.remove(1);
        pass(30);
        assertThat(history(2).current()).isEmpty();
        leader = 2;
        pass(10);

        assertThat(writes(2)).containsExactly(33.0, 33.0, null, null, null, 22.0);
    }

    @Test
    void aRollingRestartLosesNothing() {
        pass(26);
        for (int node : List.of(2, 3, 1)) {
            start(node);
            pass(1);
        }

        assertThat(writes(1)).containsExactly(33.0, 33.0, 33.0);
    }

    @Test
    void volumesBeyondTheLimitsCountInTheTotalAndAllFitsIntoFrames() {
        Tally one = row(1, Kind.READ, 1, 1).tally();
        served = new ArrayList<>();
        for (long volume = 2; volume < 35_002; volume++) {
            served.add(new LoadReport.Row(volume, Kind.READ, one));
        }
        served.add(row(1, Kind.WRITE, 100, 2));
        running.keySet().retainAll(Set.of(1));
        pass(21);
        start(2);
        pass(1);

        assertThat(writes(2)).containsExactly(10.0, 10.0, 10.0);
        Sample now = history(2).current().orElseThrow();
        assertThat(now.total().readIops()).isEqualTo(3500);
        assertThat(now.volumes()).hasSize(Sample.MAX_VOLUMES);
    }
}
