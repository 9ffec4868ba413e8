package io.mirach.server.store.read;

import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.format.WriteWindow;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Reads the tables, extents and windows of a placement group. Thread-safe; blocks on the disk. */
public final class RecordReader {
    private final ColumnFamily family;

    public RecordReader(ColumnFamily family) {
        this.family = family;
    }

    /** All tables, at one moment. */
    public StoredTables tables() {
        List<VolumeRecord> volumes = new ArrayList<>();
        List<LayerRecord> layers = new ArrayList<>();
        List<SnapshotRecord> snapshots = new ArrayList<>();
        List<AdmissionRecord> admissions = new ArrayList<>();
        scan(
                ChunkKeys.VOLUME,
                (fields, found) ->
                        volumes.add(
                                VolumeRecord.decode(
                                        new VolumeId(fields.getLong()),
                                        Unpooled.wrappedBuffer(found))));
        scan(
                ChunkKeys.LAYER,
                (fields, found) ->
                        layers.add(
                                LayerRecord.decode(
                                        new LayerId(fields.getLong()),
                                        Unpooled.wrappedBuffer(found))));
        scan(
                ChunkKeys.SNAPSHOT,
                (fields, found) ->
                        snapshots.add(
                                SnapshotRecord.decode(
                                        new VolumeId(fields.getLong()),
                                        fields.getLong(),
                                        Unpooled.wrappedBuffer(found))));
        scan(
                ChunkKeys.ADMISSION,
                (fields, found) ->
                        admissions.add(
                                AdmissionRecord.decode(
                                        new VolumeId(fields.getLong()),
                                        Unpooled.wrappedBuffer(found))));
        return new StoredTables(volumes, layers, snapshots, admissions);
    }

    /** Whether a build between releases has stored large writes here in its own format. */
    public boolean hasOldRuns() {
        return family.call(
                "scan",
                (db, handle) -> {
                    try (Slice end = RecordScan.end();
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.first(ChunkKeys.OLD_LOGGED_RUN));
                        iterator.status();
                        return RecordScan.isAt(iterator, ChunkKeys.OLD_LOGGED_RUN);
                    }
                });
    }

    /** The record of an extent in a layer, if the layer ever had anything of it. */
    public Optional<ExtentRecord> extent(LayerId layer, long extent, int blocksPerExtent) {
        byte[] found = get(ChunkKeys.extent(layer.value(), extent));
        return found == null
                ? Optional.empty()
                : Optional.of(ExtentRecord.decode(Unpooled.wrappedBuffer(found), blocksPerExtent));
    }

    /**
     * The extents of which a layer has a record, in order.
     *
     * @param from the first that may be among them
     * @param max how many to look for
     */
    public List<Long> extents(LayerId layer, long from, int max) {
        return family.callPatiently(
                "scan of extents",
                (db, handle) -> {
                    List<Long> extents = new ArrayList<>();
                    try (Slice end = new Slice(ChunkKeys.extent(layer.value(), -1L));
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.extent(layer.value(), from));
                        for (; iterator.isValid() && extents.size() < max; iterator.next()) {
                            ByteBuffer fields = ChunkKeys.fields(iterator.key());
                            extents.add(fields.getLong(fields.position() + Long.BYTES));
                        }
                        iterator.status();
                    }
                    return extents;
                });
    }

    public Optional<WriteWindow> window(VolumeId volume, Epoch epoch, Slot slot) {
        byte[] found = get(ChunkKeys.window(volume, epoch, slot));
        return found == null
                ? Optional.empty()
                : Optional.of(WriteWindow.decode(Unpooled.wrappedBuffer(found)));
    }

    /** The keys of a volume's windows of one epoch. */
    public List<byte[]> windows(VolumeId volume, Epoch epoch) {
        return family.callPatiently(
                "scan of windows",
                (db, handle) -> {
                    List<byte[]> keys = new ArrayList<>();
                    byte[] behind = ChunkKeys.windowsFrom(volume.value(), epoch.value() + 1);
                    try (Slice end = new Slice(behind);
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.windowsFrom(volume.value(), epoch.value()));
                        for (; iterator.isValid(); iterator.next()) {
                            keys.add(iterator.key());
                        }
                        iterator.status();
                    }
                    return keys;
                });
    }

    /** Brings a record into RocksDB's cache. */
    public void warm(byte[] recordKey) {
        family.call("get", (db, handle) -> db.get(handle, recordKey));
    }

    private byte[] get(byte[] recordKey) {
        return family.callPatiently("get", (db, handle) -> db.get(handle, recordKey));
    }

    /** Visits the records of a type: the fields of the key, and the value. */
    private void scan(byte type, BiConsumer<ByteBuffer, byte[]> visitor) {
        family.call(
                "scan",
                (db, handle) -> {
                    try (Slice end = RecordScan.end();
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.first(type));
                        while (iterator.isValid() && ChunkKeys.isRecord(iterator.key(), type)) {
                            visitor.accept(ChunkKeys.fields(iterator.key()), iterator.value());
                            iterator.next();
                        }
                        iterator.status();
                    }
                    return null;
                });
    }
}
