package io.mirach.server.store;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.LoggedStripes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Changes a placement group's state in a data dir that is closed, past every check. */
public final class StoreTampering {
    /** Flips a bit on disk in the block that is filled with a byte. */
    public static void flipABit(Path dir, byte fill) throws IOException {
        try (Stream<Path> files = Files.list(dir)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".blob")).toList()) {
                byte[] bytes = Files.readAllBytes(file);
                int run = 0;
                for (int at = 0; at < bytes.length; at++) {
                    run = bytes[at] == fill ? run + 1 : 0;
                    if (run == Block.BYTES) {
                        bytes[at - 2000] ^= 4;
                        Files.write(file, bytes);
                        return;
                    }
                }
            }
        }
        throw new AssertionError("no block is filled with " + fill);
    }

    /** What garbage collection does at most: moves all blocks into new files. */
    public static void moveAllBlocks(Path dir, UUID group) {
        change(
                dir,
                group,
                (db, handle) -> {
                    try (CompactRangeOptions options =
                            new CompactRangeOptions()
                                    .setBottommostLevelCompaction(
                                            CompactRangeOptions.BottommostLevelCompaction.kForce)) {
                        db.compactRange(handle, null, null, options);
                    }
                });
    }

    private interface Change {
        void make(RocksDB db, ColumnFamilyHandle handle) throws RocksDBException;
    }

    private StoreTampering() {}

    /** A block gets another value, whose checksum is right. */
    public static void replaceBlock(Path dir, UUID group, LayerId layer, long block, int fill) {
        change(
                dir,
                group,
                (db, handle) ->
                        put(db, handle, ChunkKeys.block(layer.value(), block), value(fill, 0)));
    }

    /** A block gets a value whose checksum is wrong. */
    public static void damageBlock(Path dir, UUID group, LayerId layer, long block) {
        change(
                dir,
                group,
                (db, handle) ->
                        put(db, handle, ChunkKeys.block(layer.value(), block), value(77, 1)));
    }

    /** The same for the first {@code end} blocks of a layer. */
    public static void damageBlocksBelow(Path dir, UUID group, LayerId layer, int end) {
        change(
                dir,
                group,
                (db, handle) -> {
                    for (int block = 0; block < end; block++) {
                        put(db, handle, ChunkKeys.block(layer.value(), block), value(77, 1));
                    }
                });
    }

    /** One of the blocks that there are gets a value whose checksum is wrong, or vanishes. */
    public static void damageRandomBlock(Path dir, UUID group, Random random) {
        change(
                dir,
                group,
                (db, handle) -> {
                    List<byte[]> keys = blocks(db, handle);
                    if (!keys.isEmpty()) {
                        byte[] key = keys.get(random.nextInt(keys.size()));
                        put(db, handle, key, random.nextBoolean() ? value(77, 1) : new byte[0]);
                    }
                });
    }

    /** What a group's files of keys begin with, its records, fails its checksum. */
    public static void damageRecords(Path dir, UUID group) throws IOException {
        damageTables(dir, group, 0);
    }

    /** The files of keys fail a checksum at an offset, where they are so long. */
    public static void damageTables(Path dir, UUID group, int offset) throws IOException {
        for (Path file : tables(dir, group)) {
            damage(file, offset);
        }
    }

    /** The same for one file. */
    public static void damage(Path table, int offset) throws IOException {
        byte[] bytes = Files.readAllBytes(table);
        if (offset + 100 < bytes.length) {
            Arrays.fill(bytes, offset, offset + 100, (byte) 0);
            Files.write(table, bytes);
        }
    }

    /** The files of keys that a group has. */
    public static List<Path> tables(Path dir, UUID group) {
        List<String> wanted = familiesOf(dir, group);
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        // Only for reading, since a compaction would replace the files.
        try (Options options = new Options();
                ColumnFamilyOptions families = new ColumnFamilyOptions();
                DBOptions dbOptions = new DBOptions();
                RocksDB db =
                        RocksDB.openReadOnly(
                                dbOptions,
                                dir.toString(),
                                RocksDB.listColumnFamilies(options, dir.toString()).stream()
                                        .map(name -> new ColumnFamilyDescriptor(name, families))
                                        .toList(),
                                handles)) {
            handles.forEach(ColumnFamilyHandle::close);
            return db.getLiveFilesMetaData().stream()
                    .filter(
                            file ->
                                    wanted.contains(
                                            new String(
                                                    file.columnFamilyName(),
                                                    StandardCharsets.UTF_8)))
                    .map(file -> dir.resolve(file.fileName().substring(1)))
                    .toList();
        } catch (RocksDBException e) {
            throw new AssertionError("cannot read " + dir, e);
        }
    }

    private static List<String> familiesOf(Path dir, UUID group) {
        return List.of("pg-" + new GroupFamilies(dir).current(group).name(), "meta-" + group);
    }

    public static void removeJournal(Path dir, UUID group) {
        change(
                dir,
                group,
                (db, handle) ->
                        db.deleteRange(handle, ChunkKeys.journal(0), ChunkKeys.journal(-1L)));
    }

    /** Adds a column family beside a group's own, with one value. */
    static void addFamily(Path dir, UUID group, String name) {
        change(
                dir,
                group,
                (db, own) -> {
                    try (ColumnFamilyHandle added =
                            db.createColumnFamily(
                                    new ColumnFamilyDescriptor(
                                            name.getBytes(StandardCharsets.UTF_8)))) {
                        db.put(added, ChunkKeys.block(1, 0), value(77, 1));
                    }
                });
    }

    /** Every block that there is gets a value whose checksum is wrong. */
    public static void damageAllBlocks(Path dir, UUID group) {
        change(
                dir,
                group,
                (db, handle) -> {
                    for (byte[] key : blocks(db, handle)) {
                        put(db, handle, key, value(77, 1));
                    }
                });
    }

    /** Those with a value or a marker, and those that lie in the log. */
    private static List<byte[]> blocks(RocksDB db, ColumnFamilyHandle handle) {
        TreeSet<byte[]> keys = new TreeSet<>(ChunkKeys::compare);
        try (RocksIterator iterator = db.newIterator(handle)) {
            for (iterator.seek(ChunkKeys.block(1, 0)); iterator.isValid(); iterator.next()) {
                keys.add(iterator.key());
            }
            iterator.seek(ChunkKeys.first(ChunkKeys.LOGGED_STRIPE));
            for (; RecordScan.isAt(iterator, ChunkKeys.LOGGED_STRIPE); iterator.next()) {
                long layer = ChunkKeys.fields(iterator.key()).getLong();
                LoggedStripe.decode(iterator.key(), iterator.value())
                        .forEach((block, place) -> keys.add(ChunkKeys.block(layer, block)));
            }
        }
        return List.copyOf(keys);
    }

    /**
     * Gives a block a value of its own, wherever it lay before.
     *
     * @param value empty if it is to have none
     */
    private static void put(RocksDB db, ColumnFamilyHandle handle, byte[] key, byte[] value)
            throws RocksDBException {
        long layer = ChunkKeys.layerOf(key);
        long block = ChunkKeys.blockOf(key);
        long number = LoggedStripe.number(block);
        try (ReadOptions options = new ReadOptions()) {
            LoggedStripe stripe = LoggedStripes.read(db, handle, options, layer, number);
            stripe.setPlace(block, null);
            db.put(handle, ChunkKeys.loggedStripe(layer, number), stripe.encode());
        }
        if (value.length > 0) {
            db.put(handle, key, value);
        } else {
            db.delete(handle, key);
        }
    }

    private static byte[] value(int fill, int crcError) {
        ByteBuffer value = ByteBuffer.allocate(BlockValue.BYTES);
        value.position(BlockValue.HEADER_BYTES);
        while (value.hasRemaining()) {
            value.put((byte) fill);
        }
        CRC32C crc = new CRC32C();
        crc.update(value.array(), BlockValue.HEADER_BYTES, Block.BYTES);
        value.put(0, BlockValue.BLOCK).putInt(1, (int) crc.getValue() + crcError);
        return value.array();
    }

    /** {@link #replaceBlock} of the first block that there is. */
    public static void replaceFirstBlock(Path dir, UUID group, int fill) {
        change(dir, group, (db, handle) -> put(db, handle, first(db, handle), value(fill, 0)));
    }

    /** {@link #damageBlock} of the first block that there is. */
    public static void damageFirstBlock(Path dir, UUID group) {
        change(dir, group, (db, handle) -> put(db, handle, first(db, handle), value(77, 1)));
    }

    private static byte[] first(RocksDB db, ColumnFamilyHandle handle) throws RocksDBException {
        for (byte[] key : blocks(db, handle)) {
            byte[] value = db.get(handle, key);
            if (value == null || !BlockValue.isMarker(value)) {
                return key;
            }
        }
        throw new AssertionError("there is no block");
    }

    static List<List<LoggedRun>> runRecords(Path dir, UUID group) {
        List<List<LoggedRun>> records = new ArrayList<>();
        change(
                dir,
                group,
                (db, handle) -> {
                    try (RocksIterator each = db.newIterator(handle)) {
                        each.seek(ChunkKeys.first(ChunkKeys.LOGGED_RUN));
                        for (; RecordScan.isAt(each, ChunkKeys.LOGGED_RUN); each.next()) {
                            records.add(LoggedRun.decode(each.value()));
                        }
                    }
                });
        return records;
    }

    /** Adds many records of a type, and flips a bit on disk in the key of one. */
    public static void addRecordsAndFlipABit(Path dir, UUID group, byte type) throws IOException {
        Random random = new Random(1);
        List<byte[]> marks = Stream.generate(() -> new byte[32]).limit(3000).toList();
        marks.forEach(random::nextBytes);
        change(
                dir,
                group,
                (db, handle) -> {
                    for (int i = 0; i < marks.size(); i++) {
                        ByteBuffer key = ByteBuffer.allocate(64);
                        key.put(ChunkKeys.first(type)).putLong(1L << 40).putLong(i);
                        db.put(handle, key.put(marks.get(i)).array(), new byte[1]);
                    }
                });
        String wanted = new String(marks.get(2000), StandardCharsets.ISO_8859_1);
        for (Path file : tables(dir, group)) {
            byte[] bytes = Files.readAllBytes(file);
            int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(wanted);
            if (at >= 0) {
                bytes[at] ^= 4;
                Files.write(file, bytes);
                return;
            }
        }
        throw new AssertionError("the record is in no table");
    }

    /** Adds what builds between releases noted of a large write. */
    static void addOldRun(Path dir, UUID group) {
        byte[] key = ChunkKeys.first(ChunkKeys.OLD_LOGGED_RUN);
        change(dir, group, (db, handle) -> db.put(handle, key, new byte[20]));
    }

    public static void removeBlock(Path dir, UUID group, LayerId layer, long block) {
        change(
                dir,
                group,
                (db, handle) ->
                        put(db, handle, ChunkKeys.block(layer.value(), block), new byte[0]));
    }

    /** The writes of a slot's window are forgotten. */
    public static void removeWindow(Path dir, UUID group, VolumeId volume, Epoch epoch, Slot slot) {
        change(
                dir,
                group,
                (db, handle) -> {
                    byte[] key = ChunkKeys.window(volume, epoch, slot);
                    if (db.get(handle, key) == null) {
                        throw new AssertionError("there is no such window");
                    }
                    db.delete(handle, key);
                });
    }

    private static void change(Path dir, UUID group, Change change) {
        List<String> wanted = familiesOf(dir, group);
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        try (Options options = new Options();
                DBOptions dbOptions = new DBOptions();
                ColumnFamilyOptions families =
                        new ColumnFamilyOptions()
                                .setEnableBlobFiles(true)
                                .setEnableBlobGarbageCollection(true)
                                .setBlobGarbageCollectionAgeCutoff(1);
                FlushOptions flush = new FlushOptions()) {
            List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
            for (byte[] name : RocksDB.listColumnFamilies(options, dir.toString())) {
                descriptors.add(new ColumnFamilyDescriptor(name, families));
            }
            boolean found = false;
            try (RocksDB db = RocksDB.open(dbOptions, dir.toString(), descriptors, handles)) {
                for (ColumnFamilyHandle handle : handles) {
                    if (wanted.contains(new String(handle.getName(), StandardCharsets.UTF_8))) {
                        change.make(db, handle);
                        db.flush(flush, handle);
                        found = true;
                    }
                }
                handles.forEach(ColumnFamilyHandle::close);
            }
            if (!found) {
                throw new AssertionError(dir + " has no " + wanted);
            }
        } catch (RocksDBException e) {
            throw new AssertionError("cannot change " + dir, e);
        }
    }
}
