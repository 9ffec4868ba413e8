package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReadableLogTest {
    @TempDir Path directory;
    private Path second;
    private List<Integer> ends;

    @BeforeEach
    void threeSegments() throws IOException {
        second = directory.resolve("log_10-19");
        WrittenLog.segment(directory.resolve("log_0-9"), 0, 10, 1, 100, 1);
        ends = WrittenLog.segment(second, 10, 10, 3, 100, 2);
        WrittenLog.segment(directory.resolve("log_inprogress_20"), 20, 5, 4, 100, 3);
    }

    private long reachFrom(long term, long index) throws IOException {
        List<Long> read = new ArrayList<>();
        LogPosition last =
                ReadableLog.read(
                        directory,
                        new LogPosition(term, index),
                        entry -> read.add(entry.getIndex()));
        assertThat(read)
                .isEqualTo(LongStream.rangeClosed(index + 1, last.index()).boxed().toList());
        return last.index();
    }

    private void flip(int at) throws IOException {
        byte[] bytes = Files.readAllBytes(second);
        bytes[at] ^= 1;
        Files.write(second, bytes);
    }

    @Test
    void readingStopsBeforeADamagedEntryThatTheStateLacks() throws IOException {
        for (int at = ends.get(3); at < ends.get(4); at++) {
            flip(at);
            assertThat(reachFrom(0, -1)).as("byte %d", at).isEqualTo(13);
            flip(at);
        }
    }

    @Test
    void damageBeforeTheStateIsSkipped() throws IOException {
        Files.write(directory.resolve("log_0-9"), new byte[100]);
        flip(0);
        flip(ends.get(3) + 50);
        assertThat(reachFrom(3, 14)).isEqualTo(24);
    }

    @Test
    void readingStopsAtAMissingOrUnreadableSegment() throws IOException {
        Files.delete(second);
        assertThat(reachFrom(1, 5)).isEqualTo(9);
        Files.createDirectory(second);
        assertThat(reachFrom(1, 5)).isEqualTo(9);
        assertThat(reachFrom(3, 19)).isEqualTo(24);
    }

    @Test
    void truncatedEntriesAndThoseOfAnotherLeaderAreNotRead() throws IOException {
        assertThat(reachFrom(2, 12)).isEqualTo(12);
        Files.move(second, directory.resolve("log_10-15"));
        assertThat(reachFrom(1, 5)).isEqualTo(15);
        assertThat(reachFrom(5, 19)).isEqualTo(19);
    }
}
