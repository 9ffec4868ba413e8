package io.mirach.server.store.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailingJobsTest {
    private long seconds;
    private boolean closed;
    private final FailingJobs jobs = new FailingJobs(() -> TimeUnit.SECONDS.toNanos(seconds));

    private void fail(int times, long everySeconds) {
        for (int i = 0; i < times; i++) {
            seconds += everySeconds;
            jobs.job("cleaning", () -> closed).failed("error at " + seconds);
        }
    }

    @Test
    void aJobIsReportedFromHalfAMinuteOfFailuresUntilItsOwnSuccess() {
        fail(30, 1);
        assertThat(jobs.lasting()).isEmpty();
        fail(1, 1);
        jobs.job("merging").succeeded();
        assertThat(jobs.lasting())
                .containsExactly(new FailingJobs.Failure("cleaning", "error at 31", 30_000));

        jobs.job("cleaning").succeeded();
        fail(3, 1);
        assertThat(jobs.lasting()).isEmpty();
    }

    @Test
    void aJobThatIsRetriedRarelyStaysReportedBetweenItsAttempts() {
        fail(2, 600);
        assertThat(jobs.lasting()).isEmpty();
        fail(1, 600);
        seconds += 1200;
        assertThat(jobs.lasting()).hasSize(1);
    }

    @Test
    void aJobThatStopsFailingNeedsNoSuccess() {
        fail(40, 1);
        seconds += 30;
        assertThat(jobs.lasting()).hasSize(1);
        seconds++;
        assertThat(jobs.lasting()).isEmpty();
    }

    @Test
    void failuresThatAreHoursApartDoNotAddUp() {
        fail(5, 7200);
        assertThat(jobs.lasting()).isEmpty();
    }

    @Test
    void theJobsOfAClosedGroupAreForgotten() {
        fail(40, 1);
        closed = true;
        assertThat(jobs.lasting()).isEmpty();
    }
}
