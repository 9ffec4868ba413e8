package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.raft.DurableFiles;
import io.mirach.server.store.direct.FileSpace;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.FamilyNames;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.rocks.RocksLibrary;
import io.mirach.server.store.rocks.UnreadableFamilies;
import io.mirach.server.store.segment.SegmentFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees garbage of a closed store without needing any space: RocksDB is opened read-only.
 *
 * <p>A start needs only the blocks that the flushed records name, and the logs. So a segment that
 * is in no log is deleted if no record names it. If that is not enough, holes are punched where
 * segments hold no such block. A crash at any point loses nothing.
 */
public final class OfflineReclaim {
    private static final Logger LOG = LoggerFactory.getLogger(OfflineReclaim.class);
    private static final int PAGE_BYTES = DurableFiles.PAGE_BYTES;
    private static final int MAX_OPEN_FILES = 64;
    // Of each group.
    private static final int MAX_PUNCHED_SEGMENTS = 256;

    private record Garbage(long segment, long bytes) {}

    private interface Step {
        void run() throws RocksDBException, IOException;
    }

    private final RocksDB db;
    private final ColumnFamilyHandle family;
    private final Path folder;
    private List<Garbage> emptiest = List.of();

    private OfflineReclaim(RocksDB db, ColumnFamilyHandle family, Path folder) {
        this.db = db;
        this.family = family;
        this.folder = folder;
    }

    /**
     * Blocks for up to two scans of the records. Skips a group that it cannot read, and leaves it
     * to the opening of the store to judge that.
     *
     * @param dir of a store that nobody has open
     * @param isEnough whether the disk has the free space that is needed
     */
    public static void run(Path dir, BooleanSupplier isEnough) {
        if (isEnough.getAsBoolean() || !Files.exists(dir.resolve("CURRENT"))) {
            return;
        }
        LOG.warn("The disk is full: freeing garbage in {} before it is opened", dir);
        RocksLibrary.load();
        try (DBOptions options = new DBOptions();
                ColumnFamilyOptions familyOptions = new ColumnFamilyOptions()) {
            // The blocks of a missing table must not be taken for garbage.
            options.setParanoidChecks(true).setMaxOpenFiles(MAX_OPEN_FILES);
            List<String> names = FamilyNames.in(dir);
            // A power cut must not bring back older records than those that are read here.
            DurableFiles.sync(dir.resolve(Files.readString(dir.resolve("CURRENT")).strip()));
            DurableFiles.sync(dir);
            List<ColumnFamilyDescriptor> descriptors =
                    names.stream()
                            .map(name -> name.getBytes(StandardCharsets.UTF_8))
                            .map(name -> new ColumnFamilyDescriptor(name, familyOptions))
                            .toList();
            List<ColumnFamilyHandle> handles = new ArrayList<>();
            try (RocksDB db = RocksDB.openReadOnly(options, dir.toString(), descriptors, handles)) {
                try {
                    deleteRemoved(dir, names);
                    reclaim(dir, db, handles, isEnough);
                } finally {
                    handles.forEach(ColumnFamilyHandle::close);
                }
            }
        } catch (RocksDBException | IOException e) {
            LOG.warn("Cannot free garbage in {}: {}", dir, e.toString());
        }
    }

    /** The segments of removed replicas, which the store would delete once it is open. */
    private static void deleteRemoved(Path dir, List<String> families) {
        try (SegmentFiles files = new SegmentFiles(dir.resolve(ChunkStores.SEGMENTS), () -> 0)) {
            files.foldersBut(Set.copyOf(families)).forEach(files::deleteFolder);
            DurableFiles.sync(dir.resolve(ChunkStores.SEGMENTS));
        } catch (IOException | StoreException e) {
            LOG.warn("Cannot delete removed replicas in {}: {}", dir, e.toString());
        }
    }

    private static void reclaim(
            Path dir, RocksDB db, List<ColumnFamilyHandle> handles, BooleanSupplier isEnough)
            throws RocksDBException, IOException {
        UnreadableFamilies unreadable = new UnreadableFamilies(dir);
        List<OfflineReclaim> groups = new ArrayList<>();
        for (ColumnFamilyHandle handle : handles) {
            String name = new String(handle.getName(), StandardCharsets.UTF_8);
            Path folder = dir.resolve(ChunkStores.SEGMENTS).resolve(name);
            OfflineReclaim group = new OfflineReclaim(db, handle, folder);
            if (Files.isDirectory(folder) && !unreadable.contains(name)) {
                group.attempt(group::deleteUnused);
                groups.add(group);
            }
        }
        for (OfflineReclaim group : groups) {
            if (!group.emptiest.isEmpty() && !isEnough.getAsBoolean()) {
                group.attempt(() -> group.punchHoles(isEnough));
            }
        }
    }

    private void attempt(Step step) {
        try {
            step.run();
        } catch (RocksDBException | IOException e) {
            LOG.warn("Cannot free garbage in {}: {}", folder, e.toString());
        }
    }

    private void deleteUnused() throws RocksDBException, IOException {
        if (scan(ChunkKeys.OLD_LOGGED_RUN, record -> {}) > 0) {
            return;
        }
        Map<Long, Long> liveBytes = new HashMap<>();
        LoggedStripe.RunVisitor count =
                (segment, blocks) ->
                        liveBytes.merge(segment, (long) blocks * Block.BYTES, Long::sum);
        scan(ChunkKeys.LOGGED_STRIPE, record -> LoggedStripe.forEachRun(record, count));
        List<Garbage> used = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                if ((int) Files.getAttribute(file, "unix:nlink") > 1) {
                    continue; // The log has it.
                }
                long segment = Long.parseLong(String.valueOf(file.getFileName()));
                Long live = liveBytes.get(segment);
                if (live == null) {
                    Files.delete(file);
                } else {
                    used.add(new Garbage(segment, FileSpace.allocatedBytes(file) - live));
                }
            }
        }
        DurableFiles.sync(folder);
        emptiest =
                used.stream()
                        .sorted(Comparator.comparingLong(Garbage::bytes).reversed())
                        .limit(MAX_PUNCHED_SEGMENTS)
                        .toList();
    }

    private void punchHoles(BooleanSupplier isEnough) throws RocksDBException, IOException {
        Map<Long, BitSet> livePages = new LinkedHashMap<>();
        emptiest.forEach(each -> livePages.put(each.segment(), new BitSet()));
        scan(
                ChunkKeys.LOGGED_STRIPE,
                record ->
                        LoggedStripe.decode(0, record).forEach((block, at) -> mark(at, livePages)));
        for (Map.Entry<Long, BitSet> each : livePages.entrySet()) {
            if (!isEnough.getAsBoolean()) {
                keepOnly(folder.resolve(each.getKey().toString()), each.getValue());
            }
        }
    }

    /** A block of a log usually spans two pages. */
    private static void mark(LoggedBlock place, Map<Long, BitSet> livePages) {
        BitSet pages = livePages.get(place.segment());
        if (pages != null) {
            pages.set((int) (place.offset() / PAGE_BYTES));
            pages.set((int) ((place.offset() + Block.BYTES - 1) / PAGE_BYTES));
        }
    }

    private static void keepOnly(Path segment, BitSet pages) throws IOException {
        // First: this cuts off the checksums of its sectors, which the holes would make wrong.
        // Without them no log recycles the file.
        DurableFiles.truncate(segment, (long) pages.length() * PAGE_BYTES);
        int from = pages.nextClearBit(0);
        while (from < pages.length()) {
            int to = pages.nextSetBit(from);
            if (!FileSpace.punchHole(
                    segment, (long) from * PAGE_BYTES, (long) (to - from) * PAGE_BYTES)) {
                break;
            }
            from = pages.nextClearBit(to);
        }
        DurableFiles.sync(segment);
    }

    /** Visits the values of all records of a type, or fails. Returns how many there are. */
    private long scan(byte type, Consumer<byte[]> visitor) throws RocksDBException {
        long records = 0;
        try (Slice end = RecordScan.end();
                ReadOptions options =
                        new ReadOptions().setFillCache(false).setIterateUpperBound(end);
                RocksIterator iterator = db.newIterator(family, options)) {
            iterator.seek(ChunkKeys.first(type));
            for (; RecordScan.isAt(iterator, type); iterator.next()) {
                visitor.accept(iterator.value());
                records++;
            }
            iterator.status();
        }
        return records;
    }
}
