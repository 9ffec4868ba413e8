package io.mirach.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.format.LoggedRun;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The records by which the cleaner finds the blocks of a segment. */
class RunRecordsTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final List<LoggedRun> WRITTEN = written();

    @TempDir Path dir;

    private static List<LoggedRun> written() {
        List<LoggedRun> runs = new ArrayList<>();
        IntStream.range(0, 98).forEach(i -> runs.add(new LoggedRun(1, 100L * i, 1 + i % 3)));
        // The second goes on where the first ends, but in another layer.
        runs.add(new LoggedRun(1, 20_000, 40));
        runs.add(new LoggedRun(2, 20_040, 1));
        return runs;
    }

    @Test
    void theRunsOfABatchShareRecords() {
        assertThat(records())
                .containsExactly(
                        WRITTEN.subList(0, 48), WRITTEN.subList(48, 96), WRITTEN.subList(96, 100));
    }

    private List<List<LoggedRun>> records() {
        try (StoreMemory memory = new StoreMemory(StoreConfigs.unflushed());
                ChunkStores stores = ChunkStores.open(dir, memory)) {
            ChunkStore store = stores.chunkStore(GROUP);
            try (SegmentWrites segment = new SegmentWrites(store);
                    ChunkBatch batch = store.begin()) {
                for (LoggedRun run : WRITTEN) {
                    for (long block = run.firstBlock(); block < run.endBlock(); block++) {
                        segment.put(batch, new LayerId(run.layer()), block, 1);
                    }
                }
                batch.commit(new LogPosition(1, 1));
            }
            store.checkpoint();
        }
        return StoreTampering.runRecords(dir, GROUP);
    }
}
