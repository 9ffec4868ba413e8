import static java.nio.charset.StandardCharsets.UTF_8;

import io.mirach.model.Block;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.store.direct.FileSpace;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.format.VolumeRecord;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.EnvOptions;
import org.rocksdb.IndexType;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * For {@code bench/aged}: gives closed stores the index that long uniform overwrites of 4 KiB
 * leave, and fills their disks with segments. These are allocated and never written, so all blocks
 * read as zeroes. It uses only classes that release 0.5.0 has too.
 *
 * <p>Arguments: VOLUME LIVE_MIB RUNS RESERVE_MIB SPARE_PERCENT STORE...
 *
 * @param volume the id of a volume that was never written; 0 for a layer of no volume
 * @param liveMib of that layer
 * @param hasRuns whether segments get their run records
 * @param sparePercent the free space above the reserve, relative to the garbage
 */
public record Ager(long volume, long liveMib, boolean hasRuns, long reserveMib, int sparePercent) {
    private static final long FIRST_SEGMENT = 1L << 62;
    private static final int SEGMENT_BLOCKS = 2048;
    private static final long SEGMENT_BYTES = (long) SEGMENT_BLOCKS * Block.BYTES;
    private static final long UNUSED_LAYER = 1L << 40;
    private static final int EXTENT_BLOCKS = 1024;
    private static final int RUN_BYTES = 20;
    private static final int TABLE_BYTES = 8 << 20;
    // Rounded up, with keys, filters and upper levels. A filler file takes what is left over.
    private static final double STRIPE_BYTES_PER_BYTE = 690.0 / LoggedStripe.BLOCKS / Block.BYTES;
    private static final double RUN_BYTES_PER_BYTE = 24.0 / Block.BYTES;
    // The cleaner leaves fuller segments alone.
    private static final double MAX_LIVE_SHARE = 0.97;
    private static final LongAdder WRITTEN_BYTES = new LongAdder();
    private static final LongAdder SEGMENTS = new LongAdder();

    public static void main(String[] args) {
        Ager ager =
                new Ager(
                        Long.parseLong(args[0]),
                        Long.parseLong(args[1]),
                        Boolean.parseBoolean(args[2]),
                        Long.parseLong(args[3]),
                        Integer.parseInt(args[4]));
        Runnable progress =
                () ->
                        System.out.printf(
                                "  so far %d MiB of records and %d segments%n",
                                WRITTEN_BYTES.sum() >> 20, SEGMENTS.sum());
        Executors.newScheduledThreadPool(1).scheduleAtFixedRate(progress, 10, 10, TimeUnit.SECONDS);
        try {
            RocksDB.loadLibrary();
            for (String store : Arrays.copyOfRange(args, 5, args.length)) {
                ager.age(Path.of(store).toAbsolutePath());
            }
        } catch (Throwable e) {
            e.printStackTrace();
            // Other groups may still be inside RocksDB.
            Runtime.getRuntime().halt(1);
        }
        System.exit(0);
    }

    /** As {@code StoreOptions} has them, as far as they shape tables and levels. */
    private static Options options() {
        return new Options()
                .setDisableAutoCompactions(true)
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setMaxBytesForLevelBase(32 << 20)
                .setLevelCompactionDynamicLevelBytes(true)
                .setTableFormatConfig(
                        new BlockBasedTableConfig()
                                .setBlockSize(4096)
                                .setFormatVersion(5)
                                .setFilterPolicy(new BloomFilter(10))
                                .setIndexType(IndexType.kTwoLevelIndexSearch)
                                .setPartitionFilters(true));
    }

    private void age(Path store) throws Exception {
        Options options = options();
        List<ColumnFamilyDescriptor> names = new ArrayList<>();
        for (byte[] name : RocksDB.listColumnFamilies(options, store.toString())) {
            names.add(new ColumnFamilyDescriptor(name, new ColumnFamilyOptions(options)));
        }
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        DBOptions database = new DBOptions().setMaxOpenFiles(256);
        RocksDB db = RocksDB.open(database, store.toString(), names, handles);
        List<Group> groups = groups(db, handles, store, options);
        FileStore disk = Files.getFileStore(store);
        long liveBytes = groups.stream().mapToLong(Group::blocks).sum() * Block.BYTES;
        double liveShare = liveShare(liveBytes, disk.getUsableSpace());
        ExecutorService threads =
                Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
        List<Future<Long>> aged = new ArrayList<>();
        for (Group group : groups) {
            Callable<Long> task = () -> age(group, new Layout(group.blocks(), liveShare));
            aged.add(threads.submit(task));
        }
        long garbageBytes = -liveBytes;
        for (Future<Long> segments : aged) {
            garbageBytes += segments.get() * SEGMENT_BYTES;
        }
        threads.shutdown();
        long indexBytes = db.getAggregatedLongProperty("rocksdb.live-sst-files-size");
        handles.forEach(ColumnFamilyHandle::close);
        db.closeE();

        long aboveReserveBytes = disk.getUsableSpace() - (reserveMib << 20);
        long fillerBytes = aboveReserveBytes - garbageBytes / 100 * sparePercent;
        if (fillerBytes > 0) {
            allocate(store.getParent().resolveSibling("filler"), fillerBytes);
        }
        System.out.printf(
                "  %s: %d MiB live, %d of garbage, %d of index, %d free above the reserve%n",
                store,
                liveBytes >> 20,
                garbageBytes >> 20,
                indexBytes >> 20,
                (disk.getUsableSpace() >> 20) - reserveMib);
    }

    /** Of all segments together, if they take what the index and the free space leave. */
    private double liveShare(long liveBytes, long usableBytes) {
        double runs = hasRuns ? RUN_BYTES_PER_BYTE : 0;
        double left =
                usableBytes - (reserveMib << 20) - liveBytes * (1 + STRIPE_BYTES_PER_BYTE + runs);
        double garbageBytes = Math.max(0, left) / (1 + runs + sparePercent / 100.0);
        return liveBytes / (liveBytes + garbageBytes);
    }

    private List<Group> groups(
            RocksDB db, List<ColumnFamilyHandle> handles, Path store, Options options)
            throws RocksDBException {
        List<Family> families = new ArrayList<>();
        for (ColumnFamilyHandle handle : handles) {
            String name = new String(handle.getName(), UTF_8);
            if (name.startsWith("pg-")) {
                families.add(new Family(db, handle, store, name, options));
            }
        }
        List<Group> groups = new ArrayList<>();
        for (Family family : families) {
            if (volume == 0) {
                long extents = (liveMib << 20) / Block.BYTES / EXTENT_BLOCKS / families.size();
                int[] slots = IntStream.range(0, Slot.COUNT).toArray();
                groups.add(new Group(family, UNUSED_LAYER, slots, extents));
                continue;
            }
            VolumeId id = new VolumeId(volume);
            byte[] record = db.get(family.handle, ChunkKeys.volume(id));
            if (record != null) {
                VolumeRecord known = VolumeRecord.decode(id, Unpooled.wrappedBuffer(record));
                groups.add(Group.of(family, known));
            }
        }
        if (groups.stream().mapToInt(group -> group.slots.length).sum() < Slot.COUNT) {
            throw new IllegalStateException(store + " lacks slots of volume " + volume);
        }
        groups.removeIf(group -> group.extents == 0);
        return groups;
    }

    /** Returns the number of its segments. */
    private long age(Group group, Layout layout) throws IOException, RocksDBException {
        // Upper levels repeat some records, and stay just below the size that starts a compaction.
        Tables places = new Tables(group.family, 1, 11, 121);
        putStripes(group, layout, places);
        if (hasRuns) {
            putRuns(group, layout, places);
        }
        places.ingest();
        // Replicas compare extent records, so a layer that only one has gets none.
        if (volume != 0) {
            Tables extents = new Tables(group.family, 1);
            putExtents(group, extents);
            extents.ingest();
        }
        Path folder = group.family.store.resolve("segments").resolve(group.family.name);
        Files.createDirectories(folder);
        for (int segment = 0; segment < layout.segments; segment++) {
            allocate(folder.resolve(Long.toString(FIRST_SEGMENT + segment)), SEGMENT_BYTES);
            SEGMENTS.increment();
        }
        return layout.segments;
    }

    /** Encodes as {@link LoggedStripe} does, which would take an object for each block. */
    private static void putStripes(Group group, Layout layout, Tables tables)
            throws RocksDBException {
        CRC32C zeroes = new CRC32C();
        zeroes.update(new byte[Block.BYTES]);
        int crc = (int) zeroes.getValue();
        ByteBuffer record = ByteBuffer.allocate(LoggedStripe.MAX_BYTES);
        for (long first = 0; first < group.blocks(); first += LoggedStripe.BLOCKS) {
            record.clear();
            for (int i = 0; i < LoggedStripe.BLOCKS; i++) {
                long place = layout.place(first + i);
                record.put((byte) i).put((byte) 1).putLong(FIRST_SEGMENT + place / SEGMENT_BLOCKS);
                record.putInt((int) (place % SEGMENT_BLOCKS) * Block.BYTES).putInt(crc);
            }
            long stripe = LoggedStripe.number(group.block(first));
            tables.put(ChunkKeys.loggedStripe(group.layer, stripe), record.array());
        }
    }

    /** Encodes as {@link LoggedRun} does. */
    private static void putRuns(Group group, Layout layout, Tables tables) throws RocksDBException {
        for (int segment = 0; segment < layout.segments; segment++) {
            for (int first = 0; first < SEGMENT_BLOCKS; first += LoggedRun.MAX_PER_RECORD) {
                int runs = Math.min(LoggedRun.MAX_PER_RECORD, SEGMENT_BLOCKS - first);
                ByteBuffer record = ByteBuffer.allocate(runs * RUN_BYTES);
                for (int i = 0; i < runs; i++) {
                    long block = group.block(layout.writtenAt(segment, first + i));
                    record.putLong(group.layer).putLong(block).putInt(1);
                }
                byte[] key = ChunkKeys.loggedRun(FIRST_SEGMENT + segment, first * Block.BYTES);
                tables.put(key, record.array());
            }
        }
    }

    private static void putExtents(Group group, Tables tables) throws RocksDBException {
        ExtentRecord full = ExtentRecord.empty(EXTENT_BLOCKS);
        // Every replica has applied this entry, and a new one has not.
        long changedIndex = 1;
        IntStream.range(0, EXTENT_BLOCKS).forEach(block -> full.setPresent(block, changedIndex));
        ByteBuf encoded = Unpooled.buffer();
        full.encode(encoded);
        byte[] record = ByteBufUtil.getBytes(encoded);
        for (long first = 0; first < group.blocks(); first += EXTENT_BLOCKS) {
            tables.put(ChunkKeys.extent(group.layer, group.block(first) / EXTENT_BLOCKS), record);
        }
    }

    private static void allocate(Path file, long bytes) throws IOException {
        if (!FileSpace.allocate(Files.createFile(file), bytes)) {
            throw new IOException("cannot allocate " + bytes + " bytes for " + file);
        }
    }

    private record Family(
            RocksDB db, ColumnFamilyHandle handle, Path store, String name, Options options) {}

    /** A group's part of a layer. An <i>ordinal</i> counts its blocks without gaps. */
    private record Group(Family family, long layer, int[] slots, long extents) {
        static Group of(Family family, VolumeRecord volume) {
            if (volume.blocksPerExtent() != EXTENT_BLOCKS
                    || volume.sizeBytes() % volume.extentBytes() != 0) {
                throw new IllegalArgumentException("not whole extents of 4 MiB: " + volume);
            }
            int[] slots =
                    IntStream.range(0, Slot.COUNT)
                            .filter(slot -> volume.serves(new Slot(slot)))
                            .toArray();
            long all = volume.sizeBytes() / volume.extentBytes();
            long extents =
                    Arrays.stream(slots)
                            .mapToLong(slot -> (all - slot + Slot.COUNT - 1) / Slot.COUNT)
                            .sum();
            return new Group(family, volume.head().value(), slots, extents);
        }

        long blocks() {
            return extents * EXTENT_BLOCKS;
        }

        long block(long ordinal) {
            int own = (int) (ordinal / EXTENT_BLOCKS);
            long extent = (long) (own / slots.length) * Slot.COUNT + slots[own % slots.length];
            return extent * EXTENT_BLOCKS + ordinal % EXTENT_BLOCKS;
        }
    }

    /**
     * Where a group's blocks lie. A shuffle gives each ordinal a <i>rank</i>, and each segment has
     * a range of ranks. Both directions are computed, so nothing is stored for a block.
     */
    private static final class Layout {
        private static final long MIX = 0x9e3779b97f4a7c15L;
        private static final long UNMIX = inverse(MIX);
        // Odd, and near the golden section of a segment: it spreads the dead blocks.
        private static final int STEP = 1265;
        private static final int UNSTEP = (int) inverse(STEP);
        private static final int ROUNDS = 3;
        private static final int RANKS_PER_HINT = 1024;

        final int segments;
        private final long blocks;
        private final long mask;
        private final int shift;
        private final long[] firstRanks;
        private final int[] hints;
        private final SplittableRandom random = new SplittableRandom(1);

        Layout(long blocks, double liveShare) {
            this.blocks = blocks;
            this.segments = (int) (blocks / liveShare / SEGMENT_BLOCKS);
            if (blocks > MAX_LIVE_SHARE * segments * SEGMENT_BLOCKS) {
                throw new IllegalArgumentException("so much live data leaves no space for garbage");
            }
            int bits = Long.SIZE - Long.numberOfLeadingZeros(blocks - 1);
            this.mask = (1L << bits) - 1;
            this.shift = (bits + 1) / 2;
            double decay = decay((double) blocks / segments / SEGMENT_BLOCKS);
            this.firstRanks = new long[segments + 1];
            Arrays.setAll(
                    firstRanks,
                    i -> Math.round(blocks * Math.expm1(decay * i / segments) / Math.expm1(decay)));
            this.hints = new int[(int) (blocks / RANKS_PER_HINT)];
            for (int i = 1; i < hints.length; i++) {
                hints[i] = segmentOf((long) i * RANKS_PER_HINT, hints[i - 1]);
            }
        }

        /**
         * Segments begin full and lose blocks exponentially, and a greedy cleaner takes the oldest.
         * If that one has the live share exp(-decay), the mean is (1 - exp(-decay)) / decay.
         */
        private static double decay(double meanShare) {
            double low = 0;
            double high = 1 / meanShare;
            while (high - low > 1e-9) {
                double middle = (low + high) / 2;
                if (-Math.expm1(-middle) / middle > meanShare) {
                    low = middle;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        private static long inverse(long odd) {
            return BigInteger.valueOf(odd).modInverse(BigInteger.TWO.pow(Long.SIZE)).longValue();
        }

        private int segmentOf(long rank, int from) {
            int segment = from;
            while (firstRanks[segment + 1] <= rank) {
                segment++;
            }
            return segment;
        }

        /** In blocks from the start of the first segment. */
        long place(long ordinal) {
            // Each step permutes a power of two. Repeating it until the result fits permutes fewer.
            long rank = ordinal;
            do {
                for (int i = 0; i < ROUNDS; i++) {
                    rank = rank * MIX & mask;
                    rank ^= rank >>> shift;
                }
            } while (rank >= blocks);
            int segment = segmentOf(rank, hints[(int) (rank / RANKS_PER_HINT)]);
            long position = (rank - firstRanks[segment]) * STEP % SEGMENT_BLOCKS;
            return (long) segment * SEGMENT_BLOCKS + position;
        }

        /** The ordinal of the block that lies there; where none lives, any. */
        long writtenAt(int segment, int position) {
            long rank = firstRanks[segment] + (position * UNSTEP & (SEGMENT_BLOCKS - 1));
            if (rank >= firstRanks[segment + 1]) {
                return random.nextLong(blocks);
            }
            long ordinal = rank;
            do {
                for (int i = 0; i < ROUNDS; i++) {
                    ordinal ^= ordinal >>> shift;
                    ordinal = ordinal * UNMIX & mask;
                }
            } while (ordinal >= blocks);
            return ordinal;
        }
    }

    /** Takes records in key order. Each level gets one in so many; the bottom one is first. */
    private static final class Tables {
        private final Family family;
        private final List<Level> levels;
        private final SplittableRandom random = new SplittableRandom(2);

        Tables(Family family, int... oneIn) {
            this.family = family;
            this.levels = Arrays.stream(oneIn).mapToObj(Level::new).toList();
        }

        void put(byte[] key, byte[] value) throws RocksDBException {
            for (Level level : levels) {
                if (random.nextInt(level.oneIn) == 0) {
                    level.put(key, value);
                }
            }
        }

        /** RocksDB puts each table right above those that it overlaps. */
        void ingest() throws RocksDBException {
            for (Level level : levels) {
                level.finishTable();
                if (!level.files.isEmpty()) {
                    IngestExternalFileOptions moving = new IngestExternalFileOptions();
                    family.db.ingestExternalFile(
                            family.handle, level.files, moving.setMoveFiles(true));
                }
            }
        }

        private final class Level {
            final int oneIn;
            final List<String> files = new ArrayList<>();
            private SstFileWriter table;
            private long tableBytes;

            Level(int oneIn) {
                this.oneIn = oneIn;
            }

            void put(byte[] key, byte[] value) throws RocksDBException {
                if (table == null) {
                    String name = family.name + "-" + oneIn + "-" + files.size();
                    String file = family.store.resolveSibling(name).toString();
                    files.add(file);
                    table = new SstFileWriter(new EnvOptions(), family.options);
                    table.open(file);
                }
                table.put(key, value);
                tableBytes += key.length + value.length;
                if (tableBytes >= TABLE_BYTES) {
                    finishTable();
                }
            }

            void finishTable() throws RocksDBException {
                if (table != null) {
                    table.finish();
                    table.close();
                    table = null;
                    WRITTEN_BYTES.add(tableBytes);
                    tableBytes = 0;
                }
            }
        }
    }
}
