package io.mirach.server.maintenance;

import static io.mirach.server.maintenance.Digests.Pace.MAX_HOLD;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.WriteGate;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.DigestOrder;
import io.mirach.server.chunk.RecordedDamage;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.copy.StateExport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DigestPaceTest {
    private static final UUID GROUP = new UUID(1, 1);
    private static final long MIB = 1 << 20;
    private static final long TIB = 1L << 40;
    private static final long SECOND = 1_000_000_000;

    @Test
    void largeDisksAreScrubbedFasterUnlessARateIsSet() {
        Digests.Pace unset = new Digests.Pace(0, MIB, MAX_HOLD);
        assertThat(unset.ofScrubs(4 * TIB)).isEqualTo(32 * MIB);
        for (long disk : List.of(8 * TIB, 15 * TIB)) {
            assertThat(Duration.ofSeconds(disk / unset.ofScrubs(disk))).hasHours(42);
        }
        assertThat(new Digests.Pace(MIB, MIB, MAX_HOLD).ofScrubs(15 * TIB)).isEqualTo(MIB);
    }

    @Test
    void gapsBetweenPiecesAreMadeUpForButALongRestIsNot() {
        Digests.Turns turns = new Digests.Turns(128 * MIB, SECOND, 0);
        long now = 0;
        for (int piece = 0; piece < 10; piece++) {
            now = hashOneGib(turns, now + SECOND / 2);
        }
        assertThat(now).isEqualTo(80 * SECOND);
        assertThat(hashOneGib(turns, 1000 * SECOND)).isEqualTo(1007 * SECOND);
    }

    private static long hashOneGib(Digests.Turns turns, long from) {
        long now = from;
        for (int page = 0; page < 1024; page++) {
            turns.taken(now, MIB);
            now += turns.waitNanos(now);
        }
        return now;
    }

    @Test
    void onlyTheShortestPiecesMayHoldTheirStateForAsLongAsTheyAdvance(@TempDir Path dir) {
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
                ChunkStores stores = StoreConfigs.onDisk(dir, memory, () -> TIB);
                StateExport state = stores.chunkStore(GROUP).export()) {
            DigestJob longer = job(state, Comparison.MIN_BLOCKS + 1);
            DigestJob shortest = job(state, Comparison.MIN_BLOCKS);
            long now = Scheduler.nanoTime() + MAX_HOLD.toNanos();
            longer.tookTurn(now);
            shortest.tookTurn(now);
            assertThat(longer.holdsBackWriters(MAX_HOLD, now)).isTrue();
            assertThat(shortest.holdsBackWriters(MAX_HOLD, now)).isFalse();
            assertThat(shortest.holdsBackWriters(MAX_HOLD, now + MAX_HOLD.toNanos())).isTrue();
            longer.close();
            assertThat(longer.holdsBackWriters(MAX_HOLD, now)).isFalse();
        }
    }

    private static DigestJob job(StateExport state, int blocks) {
        DigestOrder order = new DigestOrder(1, List.of(), new DigestPiece(1, 0, blocks));
        return new DigestJob(
                GROUP, order, state, () -> WriteGate.slowedBy(0.9), new RecordedDamage());
    }
}
