package io.mirach.server.store.copy;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.rocks.RecordScan;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** How many blocks an extent has in each layer, by the tables of one moment. Immutable. */
final class BlockSizes {
    private final Map<Long, Integer> byLayer;

    private BlockSizes(Map<Long, Integer> byLayer) {
        this.byLayer = byLayer;
    }

    /** Fails for a mixed state, whose tables do not describe its blocks. */
    static BlockSizes read(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        CopyRecord.requireUnmixed(db, handle, options);
        Map<VolumeId, Integer> byVolume = new HashMap<>();
        Map<Long, Integer> byLayer = new HashMap<>();
        try (RocksIterator iterator = db.newIterator(handle, options)) {
            iterator.seek(ChunkKeys.first(ChunkKeys.VOLUME));
            for (; RecordScan.isAt(iterator, ChunkKeys.VOLUME); iterator.next()) {
                VolumeId volume = new VolumeId(ChunkKeys.fields(iterator.key()).getLong());
                byVolume.put(
                        volume,
                        VolumeRecord.decode(volume, Unpooled.wrappedBuffer(iterator.value()))
                                .blocksPerExtent());
            }
            for (; RecordScan.isAt(iterator, ChunkKeys.LAYER); iterator.next()) {
                ByteBuffer fields = ChunkKeys.fields(iterator.key());
                LayerRecord layer =
                        LayerRecord.decode(
                                new LayerId(fields.getLong()),
                                Unpooled.wrappedBuffer(iterator.value()));
                Integer blocksPerExtent = byVolume.get(layer.volume());
                if (blocksPerExtent == null) {
                    throw new StoreException(layer.layer() + " is no volume's here");
                }
                byLayer.put(layer.layer().value(), blocksPerExtent);
            }
            iterator.status();
        }
        return new BlockSizes(byLayer);
    }

    List<Long> layers() {
        return byLayer.keySet().stream().sorted().toList();
    }

    boolean has(long layer) {
        return byLayer.containsKey(layer);
    }

    int blocksPerExtent(long layer) {
        Integer blocks = byLayer.get(layer);
        if (blocks == null) {
            throw new StoreException("layer " + layer + " is not in the table of layers");
        }
        return blocks;
    }
}
