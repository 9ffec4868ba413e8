package io.mirach.server.placement;

import static io.mirach.server.placement.NarrowCluster.DISK;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Pool;
import io.mirach.model.Stripes;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class WidthsTest {
    private static final Optional<ClusterSight.Room> ROOM =
            Optional.of(new ClusterSight.Room(0, DISK, DISK, false, "", Pool.DEFAULT_CLASS));

    private static Widths of(NarrowCluster nodes) {
        return new Widths(nodes.cluster.state(), Pool.DEFAULT);
    }

    @Test
    void aNewVolumeTakesAGroupForEachSixteenthOfADisk() {
        Widths nine = of(new NarrowCluster(9));

        assertThat(nine.ofNew(4096, Stripes.AUTO, dir -> ROOM)).isEqualTo(1);
        assertThat(nine.ofNew(DISK / 16, Stripes.AUTO, dir -> ROOM)).isEqualTo(1);
        assertThat(nine.ofNew(DISK / 16 + 4096, Stripes.AUTO, dir -> ROOM)).isEqualTo(2);
        assertThat(nine.ofNew(100 * DISK, Stripes.AUTO, dir -> ROOM)).isEqualTo(24);
        assertThat(nine.ofNew(100 * DISK, 3, dir -> ROOM)).isEqualTo(3);
        assertThat(nine.ofNew(4096, Stripes.AUTO, dir -> Optional.empty())).isEqualTo(24);
    }

    @Test
    void oneGroupSufficesWhereAllHaveTheSameDisks() {
        assertThat(of(new NarrowCluster(3)).ofNew(DISK / 2, Stripes.AUTO, dir -> ROOM))
                .isEqualTo(1);
    }

    @Test
    void volumesStayWideUntilTheLevelIsRaised() {
        assertThat(of(new NarrowCluster(1, 3, 1, 6)).ofNew(4096, Stripes.AUTO, dir -> ROOM))
                .isEqualTo(8);
    }
}
