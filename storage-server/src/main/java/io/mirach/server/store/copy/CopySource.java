package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.CopyMessages.Listed;
import io.mirach.server.store.copy.CopyMessages.Opening;
import io.mirach.server.store.copy.CopyMessages.Start;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.segment.KeptSegments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives one round of a copy in place. Each page is read from the live state; only the last round
 * holds a snapshot. Thread-safe; blocks on the disk.
 */
public final class CopySource implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CopySource.class);
    // Each takes about 250 bytes with 4 MiB extents.
    private static final int CHANGED_EXTENTS_KEPT = 16 << 10;

    private final ColumnFamily family;
    private final KeptSegments segments;
    private final Opening opening;
    // Released at once unless the round is the last.
    private final Snapshot opened;
    // RocksDB frees a snapshot even while it is read.
    private final ReadWriteLock closing = new ReentrantReadWriteLock();
    private boolean closed; // Under it.
    private volatile ChangedBlocks changed;

    /**
     * @param request see {@link CopyRecord#request}
     * @param lastRoundBytes a whole round that brings less is the last
     */
    public CopySource(
            ColumnFamily family, KeptSegments segments, byte[] request, long lastRoundBytes) {
        ByteBuf in = CopyMessages.verified(request);
        this.family = family;
        this.segments = segments;
        this.opened = family.hold(segments::soFar);
        try {
            this.opening =
                    reading(
                            opened,
                            (db, handle, options) -> {
                                Start start = start(db, handle, options, in);
                                long bytes = countBlocks(db, handle, options, start) * Block.BYTES;
                                boolean isLast =
                                        bytes < lastRoundBytes
                                                && start.cursor().equals(ExtentKey.FIRST);
                                return new Opening(
                                        start, position(db, handle, options), isLast, bytes);
                            });
        } catch (RuntimeException e) {
            family.release(opened);
            throw e;
        }
        if (!isLast()) {
            family.release(opened);
        }
    }

    /** A receiver of another history gets all blocks. */
    private Start start(RocksDB db, ColumnFamilyHandle handle, ReadOptions options, ByteBuf request)
            throws RocksDBException {
        Start asked = Start.decode(request);
        if (request.isReadable()) {
            LastChange last = LastChange.decode(request);
            if (last.index() <= position(db, handle, options).index()
                    && last.isDeniedBy(db, handle, options)) {
                LOG.warn(
                        "A replica of {} has applied another entry {}, and is copied whole",
                        family.name(),
                        last.index());
                return new Start(-1, asked.cursor());
            }
        }
        return asked;
    }

    private long countBlocks(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, Start start)
            throws RocksDBException {
        BlockSizes sizes = BlockSizes.read(db, handle, options);
        changed =
                new ChangedBlocks(sizes, start.since(), start.cursor(), CHANGED_EXTENTS_KEPT)
                        .read(db, handle, options);
        long blocks = 0;
        try (ExtentWalk walk = new ExtentWalk(db, handle, options, start.cursor())) {
            while (walk.hasMore()) {
                ExtentKey key = walk.key();
                blocks +=
                        changed.in(key, walk.take(sizes.blocksPerExtent(key.layer())))
                                .cardinality();
            }
        }
        return Math.min(blocks, changed.atMost());
    }

    /** What the receiver begins the round with. */
    public byte[] opening() {
        return CopyMessages.bytes(opening::encode);
    }

    /** No page is older than this entry. */
    public LogPosition position() {
        return opening.position();
    }

    /** Whether all is read at {@link #position}, so that the receiver needs the log behind it. */
    public boolean isLast() {
        return opening.isLast();
    }

    /** Of the blocks that the round brings, about. */
    public long bytes() {
        return opening.bytes();
    }

    /**
     * Reads a page, which the caller owns.
     *
     * @throws DamagedBlockException if a block is not intact here
     */
    public ByteBuf answer(byte[] request, ByteBufAllocator allocator) {
        return answer(
                request,
                allocator,
                damage -> {
                    throw damage;
                });
    }

    /**
     * The same, but a block that is not intact is sent marked as damaged, unless {@code damaged}
     * throws.
     */
    public ByteBuf answer(
            byte[] request, ByteBufAllocator allocator, Consumer<DamagedBlockException> damaged) {
        Snapshot state = isLast() ? opened : family.hold(segments::soFar);
        try {
            return reading(
                    state,
                    (db, handle, options) ->
                            page(db, handle, options, request, allocator, damaged));
        } finally {
            if (!isLast()) {
                family.release(state);
            }
        }
    }

    private ByteBuf page(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions options,
            byte[] request,
            ByteBufAllocator allocator,
            Consumer<DamagedBlockException> damaged)
            throws RocksDBException {
        CopyRecord.requireUnmixed(db, handle, options);
        if (position(db, handle, options).index() < position().index()) {
            throw new StoreException("the state of " + family.name() + " was replaced");
        }
        ByteBuf in = CopyMessages.verified(request);
        ByteBuf description = Unpooled.buffer();
        switch (in.readByte()) {
            case CopyMessages.BLOCKS -> {
                return new BlockPage(db, handle, options, segments, damaged)
                        .read(request, in, allocator);
            }
            case CopyMessages.EXTENTS -> listExtents(db, handle, options, in, description);
            case CopyMessages.TABLES -> listTables(db, handle, options, in, description);
            default -> throw new StoreException("unknown request for a page");
        }
        return CopyMessages.seal(
                allocator.directBuffer(description.readableBytes() + CopyMessages.TRAILER_BYTES),
                request,
                description);
    }

    private void listExtents(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, ByteBuf in, ByteBuf out)
            throws RocksDBException {
        ExtentKey from = ExtentKey.decode(in);
        int maxBytes = Math.min(in.readInt(), CopyMessages.MAX_PAGE_BYTES);
        BlockSizes sizes = BlockSizes.read(db, handle, options);
        out.writeShort(sizes.has(from.layer()) ? sizes.blocksPerExtent(from.layer()) : 0);
        try (ExtentWalk walk = new ExtentWalk(db, handle, options, from)) {
            while (walk.hasMore() && out.readableBytes() < maxBytes) {
                ExtentKey key = walk.key();
                if (!changed.covers(key)) {
                    changed =
                            new ChangedBlocks(
                                            sizes,
                                            opening.start().since(),
                                            key,
                                            CHANGED_EXTENTS_KEPT)
                                    .read(db, handle, options);
                }
                ExtentRecord record = walk.take(sizes.blocksPerExtent(key.layer()));
                new Listed(key, record, changed.in(key, record)).encode(out);
            }
            out.writeBoolean(walk.hasMore());
        }
    }

    private static void listTables(
            RocksDB db, ColumnFamilyHandle handle, ReadOptions options, ByteBuf in, ByteBuf out)
            throws RocksDBException {
        int maxBytes = Math.min(in.readInt(), CopyMessages.MAX_PAGE_BYTES);
        byte[] after = ByteBufUtil.getBytes(in);
        try (Slice end = new Slice(ChunkKeys.first(ChunkKeys.EXTENT));
                ReadOptions bounded = new ReadOptions(options).setIterateUpperBound(end);
                RocksIterator records = db.newIterator(handle, bounded)) {
            records.seek(Arrays.copyOf(after, after.length + 1));
            for (; records.isValid() && out.readableBytes() < maxBytes; records.next()) {
                byte[] key = records.key();
                byte[] value = records.value();
                out.writeByte(key.length).writeBytes(key).writeInt(value.length).writeBytes(value);
            }
            records.status();
            out.writeBoolean(records.isValid());
        }
    }

    private LogPosition position(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        return GroupPosition.decode(family.name(), db.get(handle, options, ChunkKeys.position()));
    }

    private <T> T reading(Snapshot state, ColumnFamily.SnapshotCall<T> work) {
        closing.readLock().lock();
        try {
            if (closed) {
                throw new StoreException("a copy of " + family.name() + " is read after its close");
            }
            return family.call(
                    "copy",
                    (db, handle) -> {
                        // The cache is for what clients read.
                        try (Slice end = RecordScan.end();
                                ReadOptions options =
                                        new ReadOptions()
                                                .setSnapshot(state)
                                                .setFillCache(false)
                                                .setIterateUpperBound(end)) {
                            return work.run(db, handle, options);
                        }
                    });
        } finally {
            closing.readLock().unlock();
        }
    }

    /** Waits for the pages that are being read. Idempotent. */
    @Override
    public void close() {
        closing.writeLock().lock();
        try {
            closed = true;
            family.release(opened);
        } finally {
            closing.writeLock().unlock();
        }
    }
}
