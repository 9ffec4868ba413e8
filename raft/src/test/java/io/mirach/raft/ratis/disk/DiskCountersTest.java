package io.mirach.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskCountersTest {
    private static final UUID SELF = new UUID(1, 1);
    private static final UUID PEER = new UUID(2, 2);
    private static final long TOLD = 3;

    @TempDir Path directory;
    private Path file;
    private byte[] older;

    @BeforeEach
    void count() throws IOException {
        file = directory.resolve("counters");
        DiskCounters counters = DiskCounters.open(file, SELF);
        counters.heard(PEER, 7);
        counters.store(true);
        older = Files.readAllBytes(file);
        while (counters.own() < TOLD) {
            counters.store(true);
        }
    }

    private DiskCounters start() throws IOException {
        DiskCounters counters = DiskCounters.open(file, SELF);
        counters.heard(SELF, TOLD);
        return counters;
    }

    @Test
    void anOlderFileOrNoneHasGoneBackUntilItRises() throws IOException {
        assertThat(start().wentBack()).isFalse();
        assertThat(start().of(PEER)).isEqualTo(7);

        Files.delete(file);
        assertThat(start().wentBack()).isTrue();
        Files.write(file, older);
        start().store(false);
        assertThat(start().wentBack()).isTrue();
        start().store(true);
        assertThat(start().wentBack()).isFalse();
    }

    @Test
    void damageAccusesNeitherThisHostNorAPeer() throws IOException {
        byte[] intact = Files.readAllBytes(file);
        for (int at = 0; at < intact.length; at++) {
            byte[] flipped = intact.clone();
            flipped[at] ^= 1;
            for (byte[] damaged : new byte[][] {flipped, Arrays.copyOf(intact, at)}) {
                Files.write(file, damaged);
                assertThat(start().wentBack()).as("at byte %d", at).isFalse();
                assertThat(start().of(PEER)).isZero();
            }
        }
    }

    @Test
    void aDamagedFileIsReplacedOnlyByACounterThatRises() throws IOException {
        Files.write(file, new byte[older.length]);
        start().store(false);
        assertThat(start().wentBack()).isFalse();

        start().store(true);
        DiskCounters counters = start();
        assertThat(counters.own()).isEqualTo(TOLD + 1);
        counters.heard(SELF, TOLD + 2);
        assertThat(counters.wentBack()).isTrue();
    }
}
