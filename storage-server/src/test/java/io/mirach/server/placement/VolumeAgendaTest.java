package io.mirach.server.placement;

import static io.mirach.server.TestRecords.scheduleWith;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.VolumeId;
import io.mirach.server.Seeds;
import io.mirach.server.metadata.BusyMap;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.VolumeCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class VolumeAgendaTest {
    private static final long HOUR = 3_600_000;

    private final BusyMap map = new BusyMap(MetaFixtures.after(MetaFixtures.form()));
    private final VolumeAgenda agenda = new VolumeAgenda();

    static List<Long> seeds() {
        return Seeds.upTo(4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void itPlansWhatALookAtAllVolumesFinds(long seed) {
        Random random = new Random(seed);
        long nowMs = 1000 * HOUR;
        for (int round = 0; round < 2000; round++) {
            nowMs += random.nextInt(300) == 0 ? -60_000 : 1000 + random.nextInt(5000);
            map.change(random, nowMs);
            List<Step> expected = new ArrayList<>(WholePlan.ofVolumes(map.image()));
            boolean expires = round % 100 < 80;
            agenda.letExpire(expires);
            expected.addAll(WholePlan.due(map.image(), nowMs, expires));

            List<Step> steps = agenda.plan(map.image(), nowMs, true);

            assertThat(steps).as("round %s", round).containsExactlyInAnyOrderElementsOf(expected);
            // The others fail.
            steps.stream().filter(step -> random.nextInt(4) > 0).forEach(map::take);
        }
    }

    @Test
    void aScheduleWaitsUntilTheNodesHaveMemoryForItsSnapshot() {
        VolumeId id = new VolumeId(1);
        var hourly = scheduleWith(List.of(new SnapshotSchedule.Rule(HOUR, HOUR)));
        MetaState scheduled =
                MetaFixtures.after(
                        MetaFixtures.form(),
                        MetaFixtures.create("vm"),
                        new VolumeCommand.VolumeOpened(id),
                        new VolumeCommand.SetSchedule(id, Optional.of(hourly)));
        ClusterImage full = ManySnapshots.upTo(100, scheduled).image().orElseThrow();
        var limited = new VolumeAgenda(ManySnapshots::budget);

        assertThat(limited.plan(full, HOUR, true)).isEmpty();
        assertThat(limited.plan(scheduled.image().orElseThrow(), HOUR + 10_000, true))
                .singleElement()
                .isInstanceOf(VolumeStep.TakeScheduled.class);
    }

    @Test
    void volumesThatAreDueTogetherAreBegunFewAtATimeAndStuckOnesMakeWay() {
        for (int number = 1; number <= 3 * VolumeAgenda.MAX_BEGUN; number++) {
            VolumeId id = new VolumeId(map.log(MetaFixtures.create("vm" + number)).id());
            map.log(new VolumeCommand.VolumeOpened(id));
            map.log(
                    new VolumeCommand.SetSchedule(
                            id,
                            Optional.of(
                                    scheduleWith(List.of(new SnapshotSchedule.Rule(HOUR, HOUR))))));
        }
        agenda.plan(map.image(), HOUR, true).forEach(map::take);
        List<Step> seals = agenda.plan(map.image(), HOUR + 1, false);
        assertThat(seals)
                .hasSize(VolumeAgenda.MAX_BEGUN)
                .hasOnlyElementsOfType(VolumeStep.SealHead.class);
        assertThat(agenda.plan(map.image(), HOUR + 2, false)).isEmpty();

        int half = VolumeAgenda.MAX_BEGUN / 2;
        seals.subList(1, half).forEach(map::take);
        assertThat(agenda.plan(map.image(), HOUR + 3, false)).isEmpty();
        map.take(seals.get(0));
        assertThat(agenda.plan(map.image(), HOUR + 4, false))
                .hasSize(half)
                .hasOnlyElementsOfType(VolumeStep.TakeScheduled.class);
        assertThat(agenda.plan(map.image(), HOUR + 6000, true))
                .filteredOn(VolumeStep.TakeScheduled.class::isInstance)
                .hasSize(VolumeAgenda.MAX_BEGUN);
    }
}
