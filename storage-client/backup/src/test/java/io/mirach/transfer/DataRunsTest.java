package io.mirach.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.testing.SparseVolume;
import io.mirach.testing.VolumeBytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Enumeration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DataRunsTest {
    private static final long MIB = 1 << 20;

    private static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String range(long start, long length, boolean zero) {
        // Millions of them: String.format would take most of the test's time.
        return "{ \"start\": "
                + start
                + ", \"length\": "
                + length
                + ", \"depth\": 0, \"zero\": "
                + zero
                + ", \"data\": "
                + !zero
                + ", \"offset\": "
                + start
                + "}";
    }

    private static List<Long> bounds(DataRuns runs) {
        List<Long> bounds = new ArrayList<>();
        for (int run = 0; run < runs.size(); run++) {
            bounds.add(runs.start(run));
            bounds.add(runs.end(run));
        }
        return bounds;
    }

    @Test
    void holesLieBetweenRunsOfWholeBlocks() throws IOException {
        String map =
                "["
                        + String.join(
                                ",",
                                range(0, MIB + 1_024, true),
                                range(MIB + 1_024, 1_024, false),
                                range(MIB + 2_048, MIB, true),
                                range(2 * MIB + 2_048, 2_048, false))
                        + "]";
        assertThat(bounds(DataRuns.parse(stream(map), 2 * MIB + 4_096)))
                .containsExactly(MIB, MIB + 4_096, 2 * MIB, 2 * MIB + 4_096);
    }

    @Test
    void smallHolesCountAsData() throws IOException {
        String map =
                "["
                        + String.join(
                                ",",
                                range(0, 4_096, false),
                                range(4_096, 4_096, true),
                                range(8_192, 4_096, false))
                        + "]";
        assertThat(bounds(DataRuns.parse(stream(map), 12_288))).containsExactly(0L, 12_288L);
    }

    @Test
    void whatTheMapLeavesOutCountsAsData() throws IOException {
        assertThat(bounds(DataRuns.parse(stream("[]"), MIB))).containsExactly(0L, MIB);
        String map = "[" + range(0, MIB, true) + "]";
        assertThat(bounds(DataRuns.parse(stream(map), 2 * MIB))).containsExactly(MIB, 2 * MIB);
        assertThat(bounds(DataRuns.parse(stream(map), MIB))).isEmpty();
    }

    @Test
    void aMapThatMakesNoSenseIsRefused() {
        String gap = "[" + range(0, MIB, true) + "," + range(2 * MIB, MIB, true) + "]";
        for (String map : List.of(gap, "[" + range(0, MIB, true), "[" + range(0, 0, true) + "]")) {
            assertThatThrownBy(() -> DataRuns.parse(stream(map), 3 * MIB))
                    .as(map)
                    .isInstanceOf(IOException.class);
        }
    }

    /** More than there is memory for: 1.1 million, where 2^20 are kept. */
    @Test
    @Tag("slow")
    void ofVeryManyHolesTheSmallerOnesAreForgotten() throws IOException {
        long step = 128 << 10;
        int ranges = 2_200_000;
        InputStream map =
                new SequenceInputStream(
                        new Enumeration<>() {
                            private int next = -1;

                            @Override
                            public boolean hasMoreElements() {
                                return next <= ranges;
                            }

                            @Override
                            public InputStream nextElement() {
                                int i = next++;
                                if (i < 0) {
                                    return stream("[");
                                }
                                if (i == ranges) {
                                    return stream("]");
                                }
                                return stream(
                                        (i == 0 ? "" : ",") + range(i * step, step, i % 2 == 1));
                            }
                        });
        DataRuns runs = DataRuns.parse(map, ranges * step);
        assertThat(runs.size()).isBetween(1, 1 << 20);
        assertThat(runs.start(0)).isZero();
        assertThat(runs.end(runs.size() - 1)).isEqualTo((ranges - 1) * step);
        for (int run = 1; run < runs.size(); run++) {
            assertThat(runs.start(run)).isGreaterThan(runs.end(run - 1));
        }
    }

    @Test
    void onlyRunsAreReadAndAllOfThemArrive() throws Exception {
        byte[] file = new byte[(int) (4 * MIB)];
        Arrays.fill(file, (int) MIB, (int) MIB + 5_000, (byte) 1);
        Arrays.fill(file, (int) (3 * MIB), (int) (4 * MIB), (byte) 2);
        String map =
                "["
                        + String.join(
                                ",",
                                range(0, MIB, true),
                                range(MIB, 8_192, false),
                                range(MIB + 8_192, 2 * MIB - 8_192, true),
                                range(3 * MIB, MIB, false))
                        + "]";
        SparseVolume volume = new SparseVolume("disk", 4 * MIB);
        long[] read = new long[1];
        RawImage.read(
                DataRuns.parse(stream(map), 4 * MIB),
                (from, to) -> {
                    read[0] += to - from;
                    return new ByteArrayInputStream(file, (int) from, (int) (to - from));
                },
                volume,
                done -> {});
        assertThat(read[0]).isEqualTo(MIB + 8_192);
        assertThat(VolumeBytes.of(volume)).isEqualTo(file);
    }
}
