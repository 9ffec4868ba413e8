package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SurveyTest {
    private static final long GIB = 1 << 30;

    @Test
    void ageDecidesOnlyBetweenSegmentsThatAreSimilarlyFull() {
        Survey survey = new Survey();
        survey.addCandidate(1, 1800, 2048, 100_000);
        survey.addCandidate(2, 1000, 2048, 0);
        survey.addCandidate(3, 1100, 2048, 600);
        survey.addCandidate(4, 0, 2048, 0);
        assertThat(survey.candidates(any -> true))
                .map(Survey.Candidate::segment)
                .containsExactly(4L, 3L, 2L, 1L);
    }

    @Test
    void aClosedFileKeepsItsSizeAndAge() {
        long writtenMillis = 1_800_000_000_000L;
        int file = ClosedFile.of(7 << 20, writtenMillis);
        assertThat(ClosedFile.blocks(file)).isEqualTo(1792);
        assertThat(ClosedFile.ageMinutes(file, writtenMillis + Duration.ofDays(700).toMillis()))
                .isEqualTo(700 * 24 * 60);
    }

    @Test
    void aDiskKeepsAboutAThirdOfItsBlocksAsGarbageAndNeverMoreThanThem() {
        assertThat(DiskCleaner.allowedGarbageBytes(3000 * GIB)).isEqualTo(1003 * GIB);
        assertThat(DiskCleaner.allowedGarbageBytes(GIB)).isEqualTo(GIB);
    }
}
