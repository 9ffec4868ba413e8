package io.mirach.server.cluster.observation;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.probation.Finding;
import io.mirach.server.probation.ProbationReport.Reads;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SlowDisksTest {
    private final SlowDisks disks = new SlowDisks();
    private long nowNanos = TimeUnit.DAYS.toNanos(-1);
    private long bytesPerSecondOfFirst;

    /** A second passes, in which each disk is heard: its syncs take so many milliseconds. */
    private void heard(long... syncMs) {
        nowNanos += TimeUnit.SECONDS.toNanos(1);
        for (int i = 0; i < syncMs.length; i++) {
            hear(new SlowDisks.Speed(MetaFixtures.dir(i + 1), "ssd", syncMs[i], Optional.empty()));
        }
    }

    private void hear(SlowDisks.Speed speed) {
        disks.heard(List.of(speed), nowNanos);
    }

    /** Five seconds pass, in which the first disk reads so, and two others in a millisecond. */
    private void reads(String deviceClass, long ms, long bytesPerSecond) {
        for (int second = 0; second < 5; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            hear(reading(2, "ssd", 1, 10 << 20));
            hear(reading(3, "ssd", 1, 10 << 20));
            hear(reading(4, "hdd", 30, 10 << 20));
            hear(reading(1, deviceClass, ms, bytesPerSecond));
        }
    }

    private static SlowDisks.Speed reading(int number, String deviceClass, long ms, long rate) {
        UUID dir = MetaFixtures.dir(number);
        return new SlowDisks.Speed(
                dir, deviceClass, 1, Optional.of(new Reads(dir, ms, 0, rate, false)));
    }

    @Test
    void slowReadsCountWithinADeviceClassAndUnlessTheDiskIsBusy() {
        reads("hdd", 40, 10 << 20);
        reads("ssd", 40, 20 << 20);
        assertThat(disks.against(MetaFixtures.dir(1), nowNanos)).isEmpty();

        reads("ssd", 40, 10 << 20);
        assertThat(disks.against(MetaFixtures.dir(1), nowNanos).map(Finding::evidence))
                .contains("took 40 ms for a read, and others 1 ms");
    }

    @Test
    void aDiskThatCatchesUpMaySyncMoreSlowly() {
        UUID dir = MetaFixtures.dir(1);
        for (long syncMs : List.of(249L, 250L)) {
            for (int second = 0; second < 5; second++) {
                nowNanos += TimeUnit.SECONDS.toNanos(1);
                hear(reading(2, "ssd", 1, 0));
                hear(reading(3, "ssd", 1, 0));
                hear(
                        new SlowDisks.Speed(
                                dir, "ssd", syncMs, Optional.of(new Reads(dir, 1, 0, 0, true))));
            }
            assertThat(disks.against(dir, nowNanos).isPresent()).isEqualTo(syncMs == 250);
        }
    }

    private void heardFor(int seconds, long... syncMs) {
        for (int i = 0; i < seconds; i++) {
            heard(syncMs);
        }
    }

    private void requireSlow(Integer... numbers) {
        assertThat(disks.findings(nowNanos))
                .extracting(Finding::dataDir)
                .containsExactlyInAnyOrderElementsOf(
                        List.of(numbers).stream().map(MetaFixtures::dir).toList());
    }

    @Test
    void slowAfterAFewSecondsAndForHalfAMinuteAfterTheLast() {
        heardFor(3, 400, 1, 2);
        requireSlow();
        heard(400, 1, 2);
        requireSlow(1);
        heardFor(29, 1, 1, 2);
        requireSlow(1);
        heard(1, 1, 2);
        requireSlow();
    }

    @Test
    void momentIsNotSlowness() {
        for (int i = 0; i < 10; i++) {
            heardFor(2, 900, 1, 2);
            heard(1, 1, 2);
        }
        requireSlow();
    }

    @Test
    void twoOfThreeMayBeSlow() {
        heardFor(5, 400, 700, 3);
        requireSlow(1, 2);
    }

    @Test
    void whereAllAreSlowNoneIs() {
        heardFor(5, 400, 300, 500);
        requireSlow();
    }

    @Test
    void aReadThatHangsCountsUnlessReadsQueueEverywhere() {
        readsPend(2_000, 100, 900);
        requireSlow();
        readsPend(2_000, 0, 30);
        requireSlow(1);
    }

    @Test
    void aBusyDiskMayQueueReadsButMustAnswerThem() {
        bytesPerSecondOfFirst = 200 << 20;
        readsPend(1_500, 0, 0);
        requireSlow();
        readsPend(2_000, 0, 0);
        requireSlow(1);
    }

    @Test
    void theOnlyBusyDiskIsSlowIfItsRateDoesNotExplainItsReads() {
        bytesPerSecondOfFirst = 2 << 20;
        readsPend(1_500, 0, 0);
        requireSlow(1);
    }

    private void readsPend(long... pendingMs) {
        for (int second = 0; second < 5; second++) {
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            for (int i = pendingMs.length - 1; i >= 0; i--) {
                UUID dir = MetaFixtures.dir(i + 1);
                Reads reads =
                        new Reads(dir, 1, pendingMs[i], i == 0 ? bytesPerSecondOfFirst : 0, false);
                hear(new SlowDisks.Speed(dir, "ssd", 1, Optional.of(reads)));
            }
        }
    }

    @Test
    void disksThatAreNotWrittenSayNothing() {
        heardFor(5, 400, 0, 0);
        requireSlow(1);
        disks.clear();
        requireSlow();
        heardFor(5, 400, 0, 200);
        requireSlow();
    }
}
