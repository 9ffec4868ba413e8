package io.mirach.server.store.copy;

import io.mirach.model.Proof;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.rocks.RecordScan;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * The pages that one digest covers. A piece has a range of extent numbers in <b>all</b> layers.
 * Merges, flattening and partial writes carry a block into another layer, but never to another
 * number. So no block gets from what is still to be compared into what is done.
 *
 * <p>Borrows the state. Confined to one thread; blocks on the disk.
 */
public final class StatePiece {
    /** The records from one key to another, exclusive. */
    private record Span(byte[] from, byte[] until, boolean withBlocks) {}

    private record Extent(long layer, long number, int blocks) {}

    private final StateExport state;
    private final Deque<Span> spans = new ArrayDeque<>();
    private long nextExtent = Proof.Cursor.END;

    private StatePiece(StateExport state) {
        this.state = state;
    }

    /** Where the piece ends follows from the extent records, so equal replicas agree on it. */
    public static StatePiece of(StateExport state, DigestPiece order) {
        StatePiece piece = new StatePiece(state);
        if (order.fromExtent() == 0) {
            piece.spans.add(
                    new Span(
                            ChunkKeys.first(ChunkKeys.VOLUME),
                            ChunkKeys.first((byte) (ChunkKeys.EXTENT + 1)),
                            false));
        }
        piece.nextExtent =
                state.reading(
                        (db, handle, options) -> {
                            try (RocksIterator records = db.newIterator(handle, options)) {
                                return piece.addRange(records, order);
                            }
                        });
        return piece;
    }

    /** Walks all layers side by side; returns the end of the range. */
    private long addRange(RocksIterator records, DigestPiece order) throws RocksDBException {
        Queue<Extent> ahead = new PriorityQueue<>(Comparator.comparingLong(Extent::number));
        for (long layer : state.layers()) {
            first(records, layer, order.fromExtent()).ifPresent(ahead::add);
        }
        Set<Long> layers = new TreeSet<>();
        long end = order.fromExtent();
        long blocks = 0;
        while (!ahead.isEmpty() && (blocks < order.blocks() || ahead.element().number() < end)) {
            Extent extent = ahead.remove();
            layers.add(extent.layer());
            blocks += Math.max(1, extent.blocks());
            end = extent.number() + 1;
            first(records, extent.layer(), end).ifPresent(ahead::add);
        }
        for (long layer : layers) {
            spans.add(
                    new Span(
                            ChunkKeys.extent(layer, order.fromExtent()),
                            ChunkKeys.extent(layer, end),
                            true));
        }
        return ahead.isEmpty() ? Proof.Cursor.END : end;
    }

    private Optional<Extent> first(RocksIterator records, long layer, long fromExtent)
            throws RocksDBException {
        records.seek(ChunkKeys.extent(layer, fromExtent));
        records.status();
        if (!RecordScan.isAt(records, ChunkKeys.EXTENT)) {
            return Optional.empty();
        }
        ByteBuffer fields = ChunkKeys.fields(records.key());
        if (fields.getLong() != layer) {
            return Optional.empty();
        }
        ExtentRecord record = state.extent(records);
        return Optional.of(
                new Extent(
                        layer,
                        fields.getLong(),
                        record.present().cardinality() + record.zero().cardinality()));
    }

    /** Where the next piece begins; {@link Proof.Cursor#END} if this is the last. */
    public long nextExtent() {
        return nextExtent;
    }

    public boolean hasMore() {
        return !spans.isEmpty();
    }

    /** Adds the next page to a digest. Blocks that are not intact are left out, and told of. */
    public void hashPage(
            StateDigest digest,
            int maxBytes,
            ByteBufAllocator allocator,
            Consumer<DamagedBlockException> damaged) {
        Span span = spans.remove();
        StatePage page =
                span.withBlocks()
                        ? state.read(span.from(), span.until(), maxBytes, allocator, damaged)
                        : state.reading(
                                (db, handle, options) -> {
                                    try (RocksIterator records = db.newIterator(handle, options)) {
                                        return recordsAlone(records, span, maxBytes);
                                    }
                                });
        try {
            digest.add(page);
        } finally {
            page.entries().release();
        }
        if (page.next().length > 0) {
            spans.push(new Span(page.next(), span.until(), span.withBlocks()));
        }
    }

    private static StatePage recordsAlone(RocksIterator records, Span span, int maxBytes)
            throws RocksDBException {
        ByteBuf entries = Unpooled.buffer();
        records.seek(span.from());
        for (;
                records.isValid() && ChunkKeys.compare(records.key(), span.until()) < 0;
                records.next()) {
            if (entries.readableBytes() >= maxBytes) {
                return new StatePage(records.key(), entries);
            }
            StatePage.put(entries, records.key(), records.value());
        }
        records.status();
        return new StatePage(new byte[0], entries);
    }
}
