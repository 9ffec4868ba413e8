package io.mirach.server.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.metrics.Metrics;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.chunk.service.VolumeTimes.Kind;
import io.mirach.server.metadata.MetaFixtures;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class VolumeMetricsTest {
    private final Metrics metrics = Metrics.ofThisProcess();
    private ClusterImage image = imageWith("vm1");
    private final VolumeMetrics volumes =
            new VolumeMetrics(
                    metrics,
                    ids ->
                            CompletableFuture.completedFuture(
                                    ids.stream()
                                            .flatMap(id -> image.volumes().find(id).stream())
                                            .collect(Collectors.toMap(Volume::id, Volume::name))));
    private final VolumeId volume = image.volumes().keySet().iterator().next();

    private static ClusterImage imageWith(String name) {
        return MetaFixtures.after(MetaFixtures.form(), MetaFixtures.create(name))
                .image()
                .orElseThrow();
    }

    private String text() {
        return new String(metrics.page(null).text(), StandardCharsets.UTF_8);
    }

    @Test
    void requestsCountForTheirVolumeByKind() {
        long begunNanos = System.nanoTime() - 30_000_000;
        volumes.answered(volume, Kind.WRITE, 4096, begunNanos);
        volumes.answered(volume, Kind.WRITE, 8192, begunNanos);
        volumes.answered(volume, Kind.READ, 512, begunNanos);
        assertThat(text())
                .contains(
                        "mirach_volume_bytes_total{operation=\"write\",volume=\"vm1\"} 12288.0",
                        "mirach_volume_bytes_total{operation=\"read\",volume=\"vm1\"} 512.0",
                        "mirach_volume_request_duration_seconds_count"
                                + "{operation=\"write\",volume=\"vm1\"} 2",
                        "mirach_volume_request_duration_seconds_bucket"
                                + "{operation=\"write\",volume=\"vm1\",le=\"0.025\"} 0")
                .doesNotContain("operation=\"zero\"");
    }

    @Test
    void volumeThatIsNotOnTheMapIsNotShown() {
        volumes.answered(new VolumeId(99), Kind.READ, 4096, System.nanoTime());
        assertThat(text()).doesNotContain("mirach_volume_");
    }

    @Test
    void renamedVolumeIsShownUnderItsNewNameOnly() {
        volumes.answered(volume, Kind.READ, 4096, System.nanoTime());
        image = imageWith("vm2");
        volumes.checkNames();
        assertThat(text()).doesNotContain("vm1");
        volumes.answered(volume, Kind.READ, 512, System.nanoTime());
        assertThat(text())
                .contains("mirach_volume_bytes_total{operation=\"read\",volume=\"vm2\"} 512.0")
                .doesNotContain("vm1");
    }

    @Test
    void eachWriteCountsInEachStageOfItsDataDir() {
        StageMetrics stages = new StageMetrics(metrics, "/data/a");
        stages.queued(1000);
        stages.queued(2000);
        stages.applied(2, 1_000_000, 20_000_000, 3000);
        assertThat(text())
                .contains(
                        "mirach_stage_duration_seconds_count{dir=\"/data/a\",stage=\"queue\"} 2",
                        "mirach_stage_duration_seconds_sum{dir=\"/data/a\",stage=\"log\"} 0.002",
                        "mirach_stage_duration_seconds_sum{dir=\"/data/a\",stage=\"sync\"} 0.04",
                        "mirach_stage_duration_seconds_count{dir=\"/data/a\",stage=\"apply\"} 2");
    }

    @Test
    void eachRequestIsReportedOnce() {
        volumes.answered(volume, Kind.READ, 4096, System.nanoTime());
        volumes.answered(volume, Kind.WRITE, 4096, System.nanoTime());
        assertThat(volumes.takeUnreported()).hasSize(2);

        volumes.answered(volume, Kind.WRITE, 4096, System.nanoTime());

        assertThat(volumes.takeUnreported())
                .extracting(row -> row.kind() + " " + row.tally().count())
                .containsExactly("WRITE 1");
    }
}
