package io.mirach.server.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.mirach.admin.watch.HistoryView;
import io.mirach.admin.watch.LoadView;
import io.mirach.model.VolumeId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LoadHistoryTest {
    private static final long MAX_BYTES = 28_000;

    private long period = 1_000_000;
    private final LoadHistory history =
            new LoadHistory(() -> period * LoadHistory.PERIOD_MS, MAX_BYTES);

    private void next(int volumes, double iops, Sample.Space space) {
        LoadView load = new LoadView(iops, 0, 0, 0, iops);
        period++;
        history.add(
                Sample.of(
                        period,
                        period,
                        load,
                        space,
                        LongStream.rangeClosed(1, volumes)
                                .boxed()
                                .collect(Collectors.toMap(id -> id, id -> load))));
    }

    private void next(int volumes, double iops) {
        next(volumes, iops, new Sample.Space(0, 0));
    }

    @Test
    void anHourIsKeptAndCanBeReadFromAnyPointOn() {
        for (int i = 1; i <= 400; i++) {
            next(1, i);
        }

        HistoryView hour = history.view(0, Sample::total);
        assertThat(hour.readIops()).hasSize(360).first().isEqualTo(Optional.of(41.0));
        HistoryView rest = history.view(hour.firstMs() + 358 * hour.stepMs(), Sample::total);
        assertThat(rest.readIops()).isEqualTo(List.of(Optional.of(400.0)));
        assertThat(rest.firstMs()).isEqualTo(period * LoadHistory.PERIOD_MS);
        assertThat(history.view(Long.MAX_VALUE, Sample::total).readIops()).isEmpty();
    }

    @Test
    void manyVolumesMakeThePastCoarserAndKeepItsSumAndItsWorstLatency() {
        for (int i = 1; i <= 360; i++) {
            next(20, i == 100 ? 5000 : i % 2);
            assertThat(history.bytes()).isLessThanOrEqualTo(MAX_BYTES);
        }

        HistoryView hour = history.view(0, sample -> sample.ofVolume(new VolumeId(7)));
        List<Double> iops = hour.readIops().stream().map(Optional::orElseThrow).toList();
        assertThat(iops).hasSize(360).endsWith(1.0, 0.0, 1.0, 0.0, 1.0, 0.0);
        assertThat(iops.stream().mapToDouble(each -> each).sum()).isCloseTo(5180, within(1.0));
        assertThat(iops).filteredOn(each -> each > 1).hasSizeBetween(2, 16);
        assertThat(hour.p99Ms().get(99)).contains(5000.0);
    }

    @Test
    void recordingGoesOnAfterTheTimeWasSetBack() {
        next(1, 1);
        period -= 100;
        next(1, 2);

        assertThat(history.view(0, Sample::total).readIops()).isEqualTo(List.of(Optional.of(2.0)));
    }

    @Test
    void aDiskThatComesBackIsNoGrowth() {
        next(0, 0, new Sample.Space(1, 100));
        next(0, 0, new Sample.Space(1, 110));
        next(0, 0, new Sample.Space(2, 900));
        next(0, 0, new Sample.Space(2, 905));

        assertThat(history.growth()).isEqualTo(new LoadHistory.Growth(15, 20_000));
    }
}
