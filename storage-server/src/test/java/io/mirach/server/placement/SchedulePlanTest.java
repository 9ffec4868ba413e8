package io.mirach.server.placement;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.TestRecords.snapshotOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.LayerId;
import io.mirach.model.RetentionGrace;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.SnapshotSchedule.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SchedulePlanTest {
    private static final long SECOND = 1000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;
    // A midnight.
    private static final long START = 20_000 * DAY;
    private static final SnapshotSchedule THREE_RULES =
            scheduleWith(
                    List.of(
                            new Rule(10 * SECOND, 5 * MINUTE),
                            new Rule(5 * MINUTE, HOUR),
                            new Rule(HOUR, 6 * HOUR)));

    private long nextId = 1;

    private Snapshot at(long atMs) {
        long id = nextId++;
        return snapshotOf(id, "s" + id, new LayerId(id), 1 << 20, Snapshot.State.READY, atMs);
    }

    private static SnapshotSchedule every(long everyMs, long keepMs) {
        return scheduleWith(List.of(new Rule(everyMs, keepMs)));
    }

    @Test
    void theFirstIsDueAtOnceAndTheNextInTheNextPeriod() {
        SnapshotSchedule hourly = every(HOUR, DAY);
        assertThat(SchedulePlan.of(hourly, List.of(), START + 5, true).take()).isTrue();
        List<Snapshot> one = List.of(at(START + 5));
        assertThat(SchedulePlan.of(hourly, one, START + HOUR - 1, true).take()).isFalse();
        assertThat(SchedulePlan.of(hourly, one, START + HOUR, true).take()).isTrue();
    }

    @Test
    void oneIsDeletedOnceItsTimeIsOver() {
        Snapshot one = at(START);
        SnapshotSchedule hourly = every(HOUR, DAY);
        assertThat(SchedulePlan.of(hourly, List.of(one), START + DAY - 1, true).delete()).isEmpty();
        assertThat(SchedulePlan.of(hourly, List.of(one), START + DAY, true).delete())
                .containsExactly(one);
    }

    @Test
    void aScheduleGoesOnAfterASnapshotThatIsDatedAhead() {
        List<Snapshot> one = List.of(at(START + DAY));
        assertThat(SchedulePlan.of(THREE_RULES, one, START, true))
                .isEqualTo(new SchedulePlan(true, List.of()));
        assertThat(SchedulePlan.of(THREE_RULES, List.of(one.get(0), at(START)), START + 1, true))
                .isEqualTo(new SchedulePlan(false, List.of()));
    }

    @Test
    void whileNothingExpiresOnlyEnoughNewerSnapshotsEndAnOldOne() {
        List<Snapshot> snapshots = new ArrayList<>(List.of(at(START)));
        for (int hour = 0; hour <= 26; hour++) {
            long now = START + 365 * DAY + hour * HOUR;
            assertThat(SchedulePlan.of(every(HOUR, DAY), snapshots, now, false))
                    .isEqualTo(
                            new SchedulePlan(
                                    true, hour < 26 ? List.of() : List.of(snapshots.get(0))));
            snapshots.add(at(now));
        }
    }

    @Test
    void theOlderTheFewer() {
        List<Snapshot> snapshots = run(new Random(1), 8 * HOUR, 10 * SECOND, 0);
        long now = START + 8 * HOUR;
        assertThat(snapshots.stream().filter(s -> now - s.createdAtMs() <= 5 * MINUTE)).hasSize(30);
        assertThat(snapshots.stream().filter(s -> now - s.createdAtMs() <= HOUR)).hasSize(30 + 11);
        assertThat(snapshots).hasSize(30 + 11 + 5);
        assertThat(snapshots.get(0).createdAtMs()).isEqualTo(now - 6 * HOUR);
    }

    /** While leaders change, sleep, and have clocks that differ by seconds. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void everyMomentCanBeHadBackAsPreciselyAsItsRuleSays(long seed) {
        Random random = new Random(seed);
        List<Snapshot> snapshots = run(random, 2 * HOUR, 15 * SECOND, 3 * SECOND);
        long now = START + 2 * HOUR;
        for (long ageMs = 30 * SECOND; ageMs < 54 * MINUTE; ageMs += 7 * SECOND) {
            long gapMs = ageMs < 4 * MINUTE ? 30 * SECOND : 5 * MINUTE + 30 * SECOND;
            long wanted = now - ageMs;
            assertThat(snapshots)
                    .as("one from %d s before, or little earlier", ageMs / SECOND)
                    .anyMatch(s -> s.createdAtMs() <= wanted && s.createdAtMs() > wanted - gapMs);
        }
    }

    /** Plans about every so often, and does what is planned. */
    private List<Snapshot> run(Random random, long durationMs, long stepMs, long skewMs) {
        List<Snapshot> snapshots = new ArrayList<>();
        for (long now = START; now < START + durationMs; ) {
            long clock = skewMs == 0 ? now : now + random.nextLong(-skewMs, skewMs);
            SchedulePlan plan = SchedulePlan.of(THREE_RULES, snapshots, clock, true);
            snapshots.removeAll(plan.delete());
            if (plan.take()) {
                snapshots.add(at(clock));
            }
            now += skewMs == 0 ? stepMs : random.nextLong(SECOND, stepMs);
        }
        return snapshots;
    }

    @Test
    void aScheduleThatKeepsTooManyIsRefused() {
        assertThatThrownBy(() -> every(10 * SECOND, DAY))
                .hasMessageContaining("this would keep 8641 snapshots");
        assertThatThrownBy(() -> every(SECOND, DAY)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> every(DAY, HOUR)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aGracePeriodDoesNotFillTheVolume() {
        List<Snapshot> all =
                IntStream.range(0, SnapshotSchedule.MAX_SNAPSHOTS)
                        .mapToObj(i -> at(START + i * MINUTE))
                        .toList();
        var grace =
                new RetentionGrace(
                        List.of(RetentionGrace.Previous.replaced(List.of(), START + DAY)));
        SnapshotSchedule schedule = every(MINUTE, HOUR).with(Optional.of(grace));
        assertThat(SchedulePlan.of(schedule, all, START + DAY, true))
                .isEqualTo(new SchedulePlan(false, List.of()));
        assertThat(SchedulePlan.of(schedule, all.subList(1, all.size()), START + DAY, true).take())
                .isTrue();
    }
}
