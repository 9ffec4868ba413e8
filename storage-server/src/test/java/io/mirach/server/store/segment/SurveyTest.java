package io.mirach.server.store.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SurveyTest {
    private static final long GIB = 1 << 30;

    @Test
    void anOldSegmentGoesBeforeAnEmptierYoungOneUnlessItIsNearlyFull() {
        Survey survey = new Survey(0);
        survey.addCandidate(1, 1940, 2048, 100_000);
        survey.addCandidate(2, 1400, 2048, 0.5);
        survey.addCandidate(3, 1700, 2048, 3);
        survey.addCandidate(4, 0, 2048, 0);
        assertThat(survey.candidates(any -> true))
                .map(Survey.Candidate::segment)
                .containsExactly(4L, 3L, 2L, 1L);
    }

    @Test
    void aClosedFileKeepsItsSizeAndAge() {
        long writtenBytes = 15_000 * GIB;
        int file = ClosedFile.of(7 << 20, writtenBytes);
        assertThat(ClosedFile.blocks(file)).isEqualTo(1792);
        assertThat(ClosedFile.ageBytes(file, writtenBytes + 9000 * GIB)).isEqualTo(9000 * GIB);
    }

    @Test
    void aDiskKeepsAboutAThirdOfItsBlocksAsGarbageAndNeverMoreThanThem() {
        assertThat(DiskCleaner.allowedGarbageBytes(3000 * GIB)).isEqualTo(1003 * GIB);
        assertThat(DiskCleaner.allowedGarbageBytes(GIB)).isEqualTo(GIB);
    }
}
