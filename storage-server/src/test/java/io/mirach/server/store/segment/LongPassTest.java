package io.mirach.server.store.segment;

import static io.mirach.server.store.segment.CleanedGroup.LAYER;
import static io.mirach.server.store.segment.CleanedGroup.MIB;
import static io.mirach.server.store.segment.CleanedGroup.RESERVE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.protocol.cluster.WriteGate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What writers get while the disk's cleaner runs a pass of several rounds. */
@Tag("slow")
class LongPassTest {
    private static final int SEGMENTS = 640;
    // So an eighth of the group is 200 MiB, and the garbage 2240 MiB.
    private static final int LIVE = 640;
    private static final long WAIT_BYTES = RESERVE_BYTES / 4 * 3;

    /** What a round finds before it moves. */
    private record Round(WriteGate gate, int victims, long passes) {}

    @TempDir Path dir;
    private final List<Round> rounds = new CopyOnWriteArrayList<>();
    private CleanedGroup group;

    @BeforeEach
    void open() throws Exception {
        group = new CleanedGroup(dir, SEGMENTS, LIVE, false);
    }

    @AfterEach
    void close() {
        group.close();
    }

    private void cleanWith(long freeBytes, Runnable beforeMove) {
        group.beforeMove =
                () -> {
                    rounds.add(
                            new Round(
                                    group.freeSpace.gate(),
                                    group.cleaner.pass().orElseThrow().victims().size(),
                                    group.disk.totals().passes().sum()));
                    beforeMove.run();
                };
        group.cleaner.begin(() -> 0);
        group.leave(freeBytes);
        assertThat(group.freeSpace.gate().isSlowed()).as("before the count").isTrue();
        group.cleaner.cleanSoon();
        await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(5))
                .until(() -> group.disk.totals().freedBytes().sum() > 0);
    }

    private List<Round> beforeTheFirstEnd() {
        return rounds.stream().filter(round -> round.passes == 0).toList();
    }

    @Test
    void writesGoOnAtTheReserveThroughoutAPass() {
        cleanWith(RESERVE_BYTES - 100 * MIB, () -> {});
        assertThat(beforeTheFirstEnd())
                .hasSize(4)
                .allMatch(round -> round.victims == SEGMENTS / 8 && round.gate.isSlowed());
    }

    @Test
    void aPassTakesHalfOfTheRoomAndTheGateLeavesThatFree() {
        cleanWith(WAIT_BYTES + 300 * MIB, () -> group.freeBytes -= 64 * MIB);
        List<Round> first = beforeTheFirstEnd();
        assertThat(first.get(0).victims).isEqualTo(53);
        // 167 MiB of the 1024 in which writes are slowed.
        assertThat(first.get(1).gate.pressure()).isBetween(0.82, 0.85);
        assertThat(first.get(2).gate).isEqualTo(first.get(1).gate);
    }

    @Test
    void aPassYieldsToShortOnesWhenSpaceVanishes() {
        cleanWith(RESERVE_BYTES - 100 * MIB, () -> group.freeBytes = WAIT_BYTES - MIB);
        assertThat(beforeTheFirstEnd()).hasSize(2);
        assertThat(rounds.get(1).gate).isEqualTo(WriteGate.WAIT);
        assertThat(rounds.get(1).victims).isLessThan(SEGMENTS / 8);
    }

    @Test
    void aPassEndsWithTheRoomThoughClonesHaveMultipliedItsBlocks() {
        cleanWith(
                WAIT_BYTES + 300 * MIB,
                () -> {
                    if (rounds.size() == 1) {
                        LongStream.rangeClosed(1, 4).forEach(n -> flattenInto(LAYER + n));
                    }
                    group.freeBytes -= 64 * MIB;
                });
        int victims = rounds.get(0).victims;
        assertThat(beforeTheFirstEnd())
                .filteredOn(round -> round.victims == victims)
                .allMatch(round -> round.gate.admitsWrites());
    }

    /** Only the blocks in victims matter. */
    private void flattenInto(long clone) {
        Pass pass = group.cleaner.pass().orElseThrow();
        group.commit(
                () -> {
                    for (long block = 0; block < SEGMENTS * LIVE; block++) {
                        if (pass.isVictim(block % SEGMENTS)) {
                            group.stripes.setPlace(clone, block, group.stripes.place(LAYER, block));
                            group.stripes.shares(clone, block, block % SEGMENTS);
                        }
                    }
                });
    }

    @Test
    void theVictimsOfAPassCountAsGarbage() {
        List<Long> freeable = new CopyOnWriteArrayList<>();
        cleanWith(
                RESERVE_BYTES - 100 * MIB,
                () -> freeable.add(group.freeSpace.garbage().freeableBytes()));
        assertThat(freeable.subList(0, 4)).containsOnly(2240 * MIB);
    }
}
