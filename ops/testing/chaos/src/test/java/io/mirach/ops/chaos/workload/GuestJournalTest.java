package io.mirach.ops.chaos.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which files are a journal as it was at some moment. */
class GuestJournalTest {
    private static final int RECORDS = 20;

    @TempDir Path folder;

    private Path file;
    private byte[] content;

    @BeforeEach
    void write() throws Exception {
        file = folder.resolve("journal");
        try (GuestJournal journal = new GuestJournal(file)) {
            for (long number = 1; number <= RECORDS; number++) {
                journal.append(number);
            }
        }
        content = Files.readAllBytes(file);
    }

    @Test
    void itsBeginningEndsWithTheLastWholeRecord() throws Exception {
        assertThat(GuestJournal.lastNumber(file)).isEqualTo(RECORDS);
        Files.write(file, Arrays.copyOf(content, content.length - 1));
        assertThat(GuestJournal.lastNumber(file)).isEqualTo(RECORDS - 1);
        Files.write(file, new byte[0]);
        assertThat(GuestJournal.lastNumber(file)).isZero();
    }

    @Test
    void aHoleInItIsFound() throws Exception {
        Arrays.fill(content, content.length / 4, content.length / 2, (byte) 0);
        Files.write(file, content);
        assertThatThrownBy(() -> GuestJournal.lastNumber(file))
                .isInstanceOf(PromiseBrokenException.class)
                .hasMessageContaining("behind record");
    }
}
