package io.mirach.server.store;

import io.mirach.server.store.failure.StoreFailureListener;
import io.mirach.server.store.garbage.GarbageCollection;
import io.mirach.server.store.space.TestDisks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.rocksdb.TableProperties;

/** Small stores for tests. */
public final class StoreConfigs {
    private static final int MIB = 1 << 20;

    /** What {@link #onDisk} makes of so many bytes of room. */
    public static final long LOW = 32 * MIB - 1;

    public static final long SCARCE = 200 * MIB;

    private StoreConfigs() {}

    /** Closing leaves what a killed process leaves. */
    public static StoreConfig unflushed() {
        return small(false);
    }

    /** Closing makes everything durable. */
    public static StoreConfig flushed() {
        return small(true);
    }

    private static StoreConfig small(boolean flushOnClose) {
        return new StoreConfig(
                4 * MIB,
                MIB,
                16 * MIB,
                8 * MIB,
                4 * MIB,
                2,
                256,
                32 * MIB,
                Duration.ZERO,
                flushOnClose);
    }

    /** How many range deletions lie in what was flushed. */
    public static long rangeDeletions(ChunkStore store) {
        return store
                .family()
                .call("properties", (db, handle) -> db.getPropertiesOfAllTables(handle))
                .values()
                .stream()
                .mapToLong(TableProperties::getNumRangeDeletions)
                .sum();
    }

    public static GarbageCollection garbage(ChunkStore store) {
        return store.garbage();
    }

    /** Opens stores on a disk that has as many bytes of room as the test says. */
    public static ChunkStores onDisk(Path dir, StoreMemory memory, LongSupplier usableBytes) {
        return ChunkStores.open(
                dir,
                memory,
                TestDisks.of(dir, usableBytes, LOW + 1, SCARCE + 1),
                StoreFailureListener.NONE);
    }
}
