package io.mirach.server.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.server.store.format.ChunkKeys;
import java.util.List;
import org.junit.jupiter.api.Test;

class RecentWritesTest {
    private static final LayerId HEAD = new LayerId(1);

    private final RecentWrites recent = new RecentWrites();

    private void write(long block, int value) {
        recent.add(
                List.of(
                        new RecentWrites.Put(
                                ChunkKeys.block(HEAD.value(), block), new byte[] {(byte) value})));
    }

    @Test
    void drainHasTheLastValueOfEachKeyInOrder() {
        write(200, 1);
        write(3, 2);
        write(200, 3);

        assertThat(recent.bytes()).isEqualTo(2);
        assertThat(recent.beginDrain())
                .extracting(put -> (int) put.value()[0])
                .containsExactly(2, 3);
    }

    @Test
    void runIsOutdatedBeforeRocksDbCanHaveANewerEntry() {
        write(0, 1);
        RecentRun before = recent.run(HEAD, 0, 2);
        write(1, 2);
        assertThat(recent.isCurrent(before)).isTrue();

        recent.beginDrain();
        RecentRun during = recent.run(HEAD, 0, 3);
        assertThat(recent.isCurrent(before)).isFalse();
        assertThat(recent.isCurrent(during)).isTrue();

        recent.clear();
        assertThat(recent.isCurrent(during)).isFalse();
    }
}
