package io.mirach.server.store;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.segment.KeptSegments;
import io.mirach.server.store.segment.SegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Reads every key and value of a placement group's state in use, in hex, from a data dir that is
 * closed. What belongs to one replica only is left out, also where a block lies.
 */
public final class StoreDump {
    private StoreDump() {}

    public static Map<String, String> of(Path dir, UUID groupId) {
        String wanted = "pg-" + new GroupFamilies(dir).current(groupId).name();
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        Map<String, String> dump = new TreeMap<>();
        try (Options options = new Options();
                DBOptions dbOptions = new DBOptions();
                SegmentFiles segments = new SegmentFiles(dir.resolve("segments"), () -> 64)) {
            List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
            for (byte[] name : RocksDB.listColumnFamilies(options, dir.toString())) {
                descriptors.add(new ColumnFamilyDescriptor(name));
            }
            try (RocksDB db =
                    RocksDB.openReadOnly(dbOptions, dir.toString(), descriptors, handles)) {
                for (ColumnFamilyHandle handle : handles) {
                    if (new String(handle.getName(), StandardCharsets.UTF_8).equals(wanted)) {
                        read(db, handle, new KeptSegments(segments, wanted), dump);
                    }
                }
                handles.forEach(ColumnFamilyHandle::close);
            }
        } catch (RocksDBException | IOException e) {
            throw new AssertionError("cannot dump " + dir, e);
        }
        return dump;
    }

    private static void read(
            RocksDB db, ColumnFamilyHandle handle, KeptSegments segments, Map<String, String> dump)
            throws RocksDBException, IOException {
        try (RocksIterator iterator = db.newIterator(handle)) {
            for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
                byte[] key = iterator.key();
                if (ChunkKeys.isRecord(key, ChunkKeys.LOGGED_STRIPE)) {
                    blocks(key, iterator.value(), segments, dump);
                } else if (!ChunkKeys.isRecord(key, ChunkKeys.LOGGED_RUN)
                        && !ChunkKeys.isRecord(key, ChunkKeys.IMPORT)
                        && !ChunkKeys.isRecord(key, ChunkKeys.COPY)
                        && !ChunkKeys.isRecord(key, ChunkKeys.JOURNAL)
                        && !ChunkKeys.isRecord(key, ChunkKeys.RECLAIM)) {
                    put(dump, key, iterator.value());
                }
            }
            iterator.status();
        }
    }

    private static void blocks(
            byte[] key, byte[] value, KeptSegments segments, Map<String, String> dump)
            throws IOException {
        ByteBuffer fields = ChunkKeys.fields(key);
        long layer = fields.getLong();
        Map<Long, LoggedBlock> places = new TreeMap<>();
        LoggedStripe.decode(fields.getLong(), ByteBuffer.wrap(value)).forEach(places::put);
        for (Map.Entry<Long, LoggedBlock> each : places.entrySet()) {
            put(
                    dump,
                    ChunkKeys.block(layer, each.getKey()),
                    segments.value(new byte[0], each.getValue()));
        }
    }

    private static void put(Map<String, String> dump, byte[] key, byte[] value) {
        String hexKey = HexFormat.of().formatHex(key);
        if (dump.put(hexKey, HexFormat.of().formatHex(value)) != null) {
            throw new AssertionError("a block is stored twice: " + hexKey);
        }
    }
}
