package io.mirach.server.store;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.rocks.BackgroundRate;
import io.mirach.server.store.rocks.WriteBuffers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.RocksObject;

/**
 * How RocksDB is set up for one data dir. It borrows these native objects, so they are closed after
 * it. Guarded by its owner.
 */
final class StoreOptions implements AutoCloseable {
    // Between two flushes of a column family.
    private static final int MAX_RANGE_DELETIONS = 1000;

    private final List<RocksObject> kept = new ArrayList<>();
    private final StoreMemory memory;
    private final DirShare share;
    private final DBOptions database;
    private final ColumnFamilyOptions chunks;
    private final ColumnFamilyOptions meta;

    StoreOptions(StoreMemory memory, BackgroundRate rate, long diskBytes) {
        this.memory = memory;
        this.share = memory.takeShare(diskBytes);
        this.database = kept(databaseOptions(rate));
        this.chunks =
                kept(familyOptions())
                        // A search in a write buffer misses the processor's caches at each step:
                        // its keys lie 4 KiB apart.
                        .setMemtableWholeKeyFiltering(true)
                        .setMemtablePrefixBloomSizeRatio(0.002)
                        .setEnableBlobFiles(true)
                        .setMinBlobSize(1024)
                        .setBlobFileSize(memory.config().blobFileBytes())
                        .setBlobCompressionType(CompressionType.NO_COMPRESSION)
                        // Until GarbageCollection finds cause for it.
                        .setEnableBlobGarbageCollection(false);
        this.meta = kept(familyOptions());
    }

    WriteBuffers writeBuffers() {
        return share.writeBuffers();
    }

    /** How many segments may be open now. */
    long segmentFiles() {
        return memory.segmentFiles(share.size());
    }

    DBOptions database() {
        return database;
    }

    /**
     * @param hasBlocks whether it is a placement group's
     * @param compacts whether RocksDB may compact it by itself
     */
    ColumnFamilyDescriptor family(String name, boolean hasBlocks, boolean compacts) {
        ColumnFamilyOptions options = hasBlocks ? chunks : meta;
        return new ColumnFamilyDescriptor(
                name.getBytes(StandardCharsets.UTF_8),
                compacts
                        ? options
                        : kept(new ColumnFamilyOptions(options)).setDisableAutoCompactions(true));
    }

    private <T extends RocksObject> T kept(T options) {
        kept.add(options);
        return options;
    }

    private DBOptions databaseOptions(BackgroundRate rate) {
        StoreConfig config = memory.config();
        return new DBOptions()
                .setCreateIfMissing(true)
                .setWriteBufferManager(share.writeBuffers().manager())
                .setMaxBackgroundJobs(config.backgroundJobs())
                // Each column family has one writer: the thread that applies its log.
                .setAllowConcurrentMemtableWrite(false)
                // With a limit, tables are opened at their first use, and not all at the start.
                .setMaxOpenFiles(Math.toIntExact(share.size().rocksFiles()))
                // BackgroundFailures decides what a failed job means. All checksums are verified.
                .setParanoidChecks(false)
                // ChunkStores flushes before, while failures are still watched.
                .setAvoidFlushDuringShutdown(true)
                // Spreads write-back, so that a flush's fsync does not stall the Raft log's.
                .setBytesPerSync(1 << 20)
                // Else a disk that is slower than the rate would queue up all of a flush.
                .setStrictBytesPerSync(true)
                .setRateLimiter(rate.limiter())
                // Else RocksDB takes the limiter's first rate for all that a busy store may take.
                .setDelayedWriteRate(BackgroundRate.UNLIMITED)
                // Else it grows to 1 GiB. RocksDB raises the limit for a store with many files.
                .setMaxManifestFileSize(16 << 20)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0)
                // Only this level names the column family of a failed compaction.
                .setInfoLogLevel(InfoLogLevel.INFO_LEVEL)
                .setMaxLogFileSize(1 << 20)
                .setKeepLogFileNum(4);
    }

    private ColumnFamilyOptions familyOptions() {
        BlockBasedTableConfig table =
                new BlockBasedTableConfig()
                        .setBlockCache(share.blockCache())
                        .setBlockSize(4096)
                        .setFormatVersion(5)
                        .setFilterPolicy(kept(new BloomFilter(10)))
                        .setIndexType(IndexType.kTwoLevelIndexSearch)
                        .setPartitionFilters(true)
                        .setOptimizeFiltersForMemory(true)
                        .setCacheIndexAndFilterBlocks(true)
                        .setCacheIndexAndFilterBlocksWithHighPriority(true)
                        .setPinTopLevelIndexAndFilter(true)
                        // A read asks each of these small files, and finding a filter in the cache
                        // took longer than asking it.
                        .setPinL0FilterAndIndexBlocksInCache(true);
        // Has no setter. A write buffer remembers where it put the last record of each type:
        // the next position, run or journal record goes right there, without a search.
        Properties hints = new Properties();
        hints.setProperty(
                "memtable_insert_with_hint_prefix_extractor",
                "fixed:" + ChunkKeys.RECORD_PREFIX_BYTES);
        return ColumnFamilyOptions.getColumnFamilyOptionsFromProps(hints)
                .setTableFormatConfig(table)
                .setWriteBufferSize(share.size().familyBufferBytes())
                // WriteBuffers bounds their memory.
                .setMaxWriteBufferNumber(12)
                // The first read after each sorts them all anew, and a flush has them in memory.
                .setMemtableMaxRangeDeletions(MAX_RANGE_DELETIONS)
                // A flushed file holds keys only and is small: few merges of many files cost less.
                .setLevel0FileNumCompactionTrigger(8)
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setTargetFileSizeBase(share.size().tableBytes())
                .setMaxBytesForLevelBase(share.size().baseLevelBytes())
                .setLevelCompactionDynamicLevelBytes(true);
    }

    @Override
    public void close() {
        kept.forEach(RocksObject::close);
        memory.giveBack(share);
    }
}
