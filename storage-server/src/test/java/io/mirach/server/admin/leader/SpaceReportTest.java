package io.mirach.server.admin.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SpaceReportTest {
    private static long threefold(long... bytesOfNodes) {
        return SpaceReport.replicated(LongStream.of(bytesOfNodes), 3);
    }

    @Test
    void aNodeHoldsOneReplicaOfABlockHoweverLargeItIs() {
        assertThat(threefold(30, 30, 30, 30)).isEqualTo(40);
        assertThat(threefold(10, 900, 900)).isEqualTo(10);
        assertThat(threefold(900, 10, 10, 10)).isEqualTo(15);
        assertThat(threefold(0, 30, 30)).isZero();
    }

    @Test
    void nodesThatAreNotHeardDoNotMakeTheClusterFull() {
        assertThat(threefold(30, 40)).isEqualTo(30);
        assertThat(threefold()).isZero();
    }
}
