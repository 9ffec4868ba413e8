package io.mirach.server.store.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.TestFamily;
import io.mirach.server.store.segment.LiveBlocks;
import io.mirach.server.store.segment.LoggedStripes;
import io.mirach.server.store.segment.StripeRecords;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockLookupTest {
    private final RecordVersion version = new RecordVersion();
    private int gets;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void twoStripesNeedASnapshotOnlyIfACommitComesBetweenThem(boolean commits, @TempDir Path dir)
            throws Exception {
        LoggedStripe stored = new LoggedStripe(0);
        stored.setPlace(0, new LoggedBlock(1, 1, 0));
        stored.setPlace(LoggedStripe.BLOCKS - 1, new LoggedBlock(2, 2, 0));
        try (var opened = new TestFamily(dir);
                var family = opened.family()) {
            BlockLookup lookup =
                    new BlockLookup(
                            new BlockRun(List.of(new LayerId(1)), 1024, LoggedStripe.BLOCKS - 1, 2),
                            version,
                            new CachedExtents(version, () -> 1),
                            new SealedViews(() -> 1),
                            new LoggedStripes(
                                    family, new StripeRecords(64), version, new LiveBlocks()));

            boolean found =
                    lookup.withoutSnapshot(
                            key -> {
                                if (++gets == 2 && commits) {
                                    version.begin();
                                    version.end();
                                }
                                return stored.encode();
                            });

            assertThat(found).isEqualTo(!commits);
        }
    }
}
