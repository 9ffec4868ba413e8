package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.cache.RecordVersion;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.TestFamily;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.SpaceReclaimer;
import io.mirach.server.store.space.TestDisks;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** A group's real records and cleaner, with sparse files that count as 6 MiB. No data moves. */
final class CleanedGroup implements Mover, AutoCloseable {
    static final long MIB = 1 << 20;
    static final long LAYER = 5;
    static final long RESERVE_BYTES = 4096 * MIB;
    static final long OUTPUT = 1_000_000;

    final ColumnFamily family;
    final KeptSegments segments;
    final LoggedStripes stripes;
    final FreeSpace freeSpace;
    final DiskCleaner disk;
    final SegmentCleaner cleaner;
    final List<PlacedBlock> moved = new ArrayList<>();
    volatile long freeBytes = 1L << 40;
    volatile Runnable beforeMove = () -> {};
    volatile Predicate<PlacedBlock> isDamaged = block -> false;
    volatile Predicate<PlacedBlock> isOverlooked = block -> false;
    private final TestFamily opened;
    private final SegmentFiles files;
    private final RecordVersion version = new RecordVersion();
    private final NewRuns runs = new NewRuns();
    private final SpaceReclaimer reclaimer;

    /**
     * Block b of the layer lies in segment b modulo their number.
     *
     * @param hasRuns whether those are written
     */
    CleanedGroup(Path dir, int segmentCount, int blocksInEach, boolean hasRuns)
            throws IOException, RocksDBException {
        opened = new TestFamily(dir);
        family = opened.family();
        files = new SegmentFiles(dir.resolve("segments"), () -> 16);
        Files.createDirectories(file(0).getParent());
        for (int segment = 0; segment < segmentCount; segment++) {
            try (RandomAccessFile file = new RandomAccessFile(file(segment).toFile(), "rw")) {
                file.setLength(KeptSegments.SEGMENT_BYTES);
            }
        }
        segments = new KeptSegments(files, family.name());
        stripes = new LoggedStripes(family, new StripeRecords(4), version, segments.liveBlocks());
        freeSpace = TestDisks.of(dir, () -> freeBytes, RESERVE_BYTES, RESERVE_BYTES);
        reclaimer = new SpaceReclaimer(dir);
        disk = new DiskCleaner(reclaimer, freeSpace, 1024 * MIB);
        cleaner = new SegmentCleaner(family, files, segments, stripes, this, disk);
        commit(
                () -> {
                    for (long segment = 0; segment < segmentCount; segment++) {
                        for (long i = 0; i < blocksInEach; i++) {
                            LoggedBlock place = new LoggedBlock(0, segment, i * Block.BYTES);
                            stripes.setPlace(LAYER, i * segmentCount + segment, place);
                            if (hasRuns) {
                                runs.add(LAYER, i * segmentCount + segment, place);
                            }
                        }
                    }
                });
    }

    Path file(long segment) {
        return files.path(family.name(), segment);
    }

    List<Long> existing(int segmentCount) {
        return LongStream.range(0, segmentCount)
                .filter(n -> Files.exists(file(n)))
                .boxed()
                .toList();
    }

    synchronized void commit(Runnable changes) {
        try (WriteBatch batch = new WriteBatch()) {
            changes.run();
            stripes.addTo(batch, family.call("handle", (db, handle) -> handle));
            runs.addTo(batch, family.call("handle", (db, handle) -> handle));
            family.write(batch);
            stripes.written();
        } catch (RocksDBException e) {
            throw new AssertionError(e);
        } finally {
            stripes.end();
            runs.end();
            version.end();
        }
    }

    /** As a merge does. */
    void share(long from, long to, long block) {
        commit(
                () -> {
                    LoggedBlock place = stripes.place(from, block);
                    stripes.setPlace(to, block, place);
                    stripes.shares(to, block, place.segment());
                });
    }

    long segmentOf(long layer, long block) {
        long[] segment = new long[1];
        commit(() -> segment[0] = stripes.place(layer, block).segment());
        return segment[0];
    }

    void checkpoint() {
        cleaner.aroundFlush(
                () -> {
                    family.flush();
                    return true;
                });
    }

    void leave(long bytes) {
        freeBytes = bytes;
        freeSpace.cleanerBytes();
    }

    @Override
    public List<PlacedBlock> move(List<List<PlacedBlock>> outputs) {
        beforeMove.run();
        List<PlacedBlock> blocks = outputs.stream().flatMap(List::stream).toList();
        Consumer<PlacedBlock> move =
                each -> {
                    moved.add(each);
                    stripes.setPlace(
                            each.layer().value(), each.block(), new LoggedBlock(0, OUTPUT, 0));
                };
        commit(() -> blocks.stream().filter(isDamaged.or(isOverlooked).negate()).forEach(move));
        return blocks.stream().filter(isDamaged).toList();
    }

    @Override
    public boolean isSealed(LayerId layer) {
        return false;
    }

    @Override
    public synchronized <T> T betweenBatches(Supplier<T> task) {
        return task.get();
    }

    @Override
    public void close() {
        freeSpace.close();
        reclaimer.stop();
        family.close();
        reclaimer.awaitEnd();
        files.close();
        opened.close();
    }
}
