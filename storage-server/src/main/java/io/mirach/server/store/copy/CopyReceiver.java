package io.mirach.server.store.copy;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.copy.CopyMessages.Asked;
import io.mirach.server.store.copy.CopyMessages.Listed;
import io.mirach.server.store.copy.CopyMessages.Opening;
import io.mirach.server.store.copy.CopyMessages.Page;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.Bitmap;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.rocks.ColumnFamily;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.rocksdb.RocksDBException;

/**
 * Takes one round of a copy in place. It has the source list its extents, compares them with those
 * here, and asks for the blocks that may differ. After any failure, close it and begin another.
 * Confined to one thread, but for its numbers; blocks on the disk.
 */
public final class CopyReceiver implements AutoCloseable {
    // A list takes many times its size on the heap.
    private static final int LIST_PART_OF_PAGE = 16;
    // With fewer extents left to ask for, the next list is fetched.
    private static final int EXTENTS_AHEAD = 512;

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Request(byte[] bytes, Consumer<Page> answered) {}

    private record Part(DifferingExtent extent, Asked asked) {}

    private final ColumnFamily family;
    private final CopyTarget target;
    private final Opening opening;
    private final int pageBytes;
    private final ArrivingBlocks arriving;
    private final Queue<Request> inFlight = new ArrayDeque<>();
    private final Queue<DifferingExtent> differing = new ArrayDeque<>();
    private final List<Map.Entry<byte[], byte[]>> tables = new ArrayList<>();
    // Each is empty while its request is in flight, and at the end.
    private Optional<ExtentKey> extentsFrom;
    private Optional<byte[]> tablesAfter;
    private boolean closed;
    private boolean pruning;
    private final AtomicLong bytesDone = new AtomicLong();
    private volatile boolean done;

    /**
     * Marks the target as mixed. The caller flushes that before the first page.
     *
     * @param opened see {@link CopySource#opening}
     * @param pageBytes of blocks in a page: 4 KiB to 1 MiB
     * @param syncs syncs a segment while the next is filled
     */
    public CopyReceiver(
            ColumnFamily family, CopyTarget target, byte[] opened, int pageBytes, Executor syncs) {
        if (pageBytes < Block.BYTES || pageBytes > CopyMessages.MAX_PAGE_BYTES) {
            throw new IllegalArgumentException("pages of " + pageBytes + " bytes");
        }
        this.family = family;
        this.target = target;
        this.opening = Opening.decode(CopyMessages.verified(opened));
        this.pageBytes = pageBytes;
        this.arriving = new ArrivingBlocks(target, pageBytes, syncs);
        CopyRecord progress = target.progress();
        if (opening.start().since() > progress.since()
                || !opening.start().cursor().equals(progress.cursor())) {
            throw new StoreException("the round was opened for another state of " + family.name());
        }
        this.extentsFrom = Optional.of(progress.cursor());
        this.tablesAfter =
                isLast() ? Optional.of(ChunkKeys.first(ChunkKeys.VOLUME)) : Optional.empty();
        target.store(
                List.of(), progress.withSince(opening.start().since()).from(position().index()));
    }

    /**
     * Has the round first delete all blocks that the source lacks, also before the cursor. That
     * costs a second listing. Call it before the first request.
     */
    public void pruneFirst() {
        pruning = true;
        extentsFrom = Optional.of(ExtentKey.FIRST);
    }

    /** Whether it only deletes for now. */
    public boolean isPruning() {
        return pruning;
    }

    /** See {@link CopySource#position}. */
    public LogPosition position() {
        return opening.position();
    }

    /** Whether this round makes the state whole. */
    public boolean isLast() {
        return opening.isLast();
    }

    /** Whether the round is over, and flushed. */
    public boolean isDone() {
        return done;
    }

    /** Of the blocks that came since the opening. */
    public long bytesDone() {
        return bytesDone.get();
    }

    /** Of the blocks that this round has yet to bring, about. */
    public long bytesLeft() {
        return done ? 0 : Math.max(0, opening.bytes() - bytesDone());
    }

    /**
     * A further request for the source. Any number may be in flight; empty if an answer must come
     * first.
     */
    public Optional<byte[]> nextRequest() {
        if (extentsFrom.isPresent() && differing.size() < EXTENTS_AHEAD) {
            ExtentKey from = extentsFrom.get();
            extentsFrom = Optional.empty();
            return ask(
                    CopyMessages.EXTENTS,
                    out -> {
                        from.encode(out);
                        out.writeInt(pageBytes / LIST_PART_OF_PAGE);
                    },
                    page -> takeExtents(from, page.description()));
        }
        if (!differing.isEmpty()) {
            List<Part> parts = nextParts();
            return ask(
                    CopyMessages.BLOCKS,
                    out -> parts.forEach(part -> part.asked().encode(out)),
                    page -> takeBlocks(parts, page));
        }
        if (tablesAfter.isPresent()) {
            byte[] after = tablesAfter.get();
            tablesAfter = Optional.empty();
            return ask(
                    CopyMessages.TABLES,
                    out -> out.writeInt(pageBytes / LIST_PART_OF_PAGE).writeBytes(after),
                    page -> takeTables(page.description()));
        }
        return Optional.empty();
    }

    private Optional<byte[]> ask(int kind, Consumer<ByteBuf> body, Consumer<Page> answered) {
        byte[] request = CopyMessages.bytes(out -> body.accept(out.writeByte(kind)));
        inFlight.add(new Request(request, answered));
        return Optional.of(request);
    }

    private List<Part> nextParts() {
        List<Part> parts = new ArrayList<>();
        int left = pageBytes / Block.BYTES;
        while (left > 0 && !differing.isEmpty() && parts.size() < CopyMessages.MAX_EXTENTS_ASKED) {
            DifferingExtent extent = differing.element();
            Asked asked = extent.ask(left);
            parts.add(new Part(extent, asked));
            left -= asked.blocks().cardinality();
            if (extent.isAllAsked()) {
                differing.remove();
            }
        }
        return parts;
    }

    /**
     * Borrows the answer to the oldest request in flight. The last one ends the round.
     *
     * @throws StoreException also if the page is damaged; nothing of it is stored then
     */
    public void take(ByteBuf page) {
        if (closed) {
            throw new StoreException("this round has broken off");
        }
        try {
            Request request = inFlight.remove();
            request.answered().accept(Page.of(page, request.bytes()));
            if (inFlight.isEmpty()
                    && differing.isEmpty()
                    && extentsFrom.isEmpty()
                    && tablesAfter.isEmpty()) {
                endRound();
            }
        } catch (RuntimeException e) {
            close();
            if (e instanceof StoreException failure && failure.isFileFault()) {
                family.writeFailed(failure);
            }
            throw e;
        }
    }

    private void takeExtents(ExtentKey from, ByteBuf in) {
        Map<Long, Integer> sizes = new HashMap<>(Map.of(from.layer(), in.readUnsignedShort()));
        TreeMap<ExtentKey, Listed> listed = new TreeMap<>();
        while (in.readableBytes() > 1) {
            Listed each = Listed.decode(in);
            listed.put(each.key(), each);
            sizes.put(each.key().layer(), each.size());
        }
        extentsFrom = in.readBoolean() ? Optional.of(listed.lastKey().next()) : Optional.empty();
        Map<ExtentKey, ExtentRecord> own =
                family.call(
                        "copy",
                        (db, handle) -> {
                            try (ExtentWalk walk =
                                    new ExtentWalk(db, handle, family.newest(), from)) {
                                return keepOnly(listed.keySet(), sizes, walk);
                            }
                        });
        if (pruning) {
            prune(listed, own);
            return;
        }
        listed.forEach(
                (key, each) ->
                        DifferingExtent.of(
                                        each,
                                        own.getOrDefault(key, ExtentRecord.empty(each.size())),
                                        opening.start().since())
                                .ifPresent(differing::add));
    }

    private void prune(Map<ExtentKey, Listed> listed, Map<ExtentKey, ExtentRecord> own) {
        own.forEach(
                (key, record) -> {
                    BitSet gone = record.present().toBitSet();
                    gone.andNot(listed.get(key).record().present().toBitSet());
                    if (!gone.isEmpty()) {
                        target.deleteBlocks(key, record, gone);
                    }
                });
        if (extentsFrom.isEmpty()) {
            pruning = false;
            extentsFrom = Optional.of(opening.start().cursor());
        }
    }

    /**
     * Deletes the extents in a list's range that it lacks, and returns the records of the others.
     */
    private Map<ExtentKey, ExtentRecord> keepOnly(
            Set<ExtentKey> listed, Map<Long, Integer> sizes, ExtentWalk walk)
            throws RocksDBException {
        Map<ExtentKey, ExtentRecord> kept = new HashMap<>();
        while (walk.hasMore() && walk.key().isBefore(extentsFrom.orElse(ExtentKey.END))) {
            ExtentKey key = walk.key();
            int size = sizes.getOrDefault(key.layer(), 0);
            if (size == 0) {
                arriving.emptyLayer(key.layer());
                walk.skipLayer();
            } else if (listed.contains(key)) {
                kept.put(key, walk.take(size));
            } else {
                target.deleteExtent(key, size);
                walk.take(size);
            }
        }
        return kept;
    }

    private void takeBlocks(List<Part> parts, Page page) {
        ByteBuf in = page.description();
        int index = 0;
        for (Part part : parts) {
            long changedIndex = in.readLong();
            BitSet brought = Bitmap.decode(in, part.asked().size()).toBitSet();
            List<LoggedBlock> places = new ArrayList<>();
            BitSet damaged = new BitSet();
            for (int bit = brought.nextSetBit(0);
                    bit >= 0;
                    bit = brought.nextSetBit(bit + 1), index += Block.BYTES) {
                int crc = in.readInt();
                int found = Checksum.of(page.data(), index, Block.BYTES);
                if (crc == CopyMessages.DAMAGED_CRC && found == Checksum.ZERO_BLOCK) {
                    damaged.set(bit);
                } else if (found != crc) {
                    throw CopyMessages.damaged();
                }
                places.add(arriving.place(crc));
            }
            arriving.add(
                    part.extent(),
                    part.extent().answered(part.asked(), changedIndex, brought, damaged, places));
        }
        arriving.write(page.data().slice(0, index));
        bytesDone.addAndGet(index);
    }

    private void takeTables(ByteBuf in) {
        while (in.readableBytes() > 1) {
            byte[] key = ByteBufUtil.getBytes(in.readSlice(in.readUnsignedByte()));
            tables.add(Map.entry(key, ByteBufUtil.getBytes(in.readSlice(in.readInt()))));
        }
        if (in.readBoolean()) {
            tablesAfter = Optional.of(tables.get(tables.size() - 1).getKey());
        }
    }

    private void endRound() {
        arriving.storeAll();
        if (isLast()) {
            target.finish(tables, position());
        } else {
            target.store(List.of(), target.progress().ended());
            target.flush();
        }
        done = true;
    }

    /** What is stored stays for the next round. Idempotent. */
    @Override
    public void close() {
        closed = true;
        arriving.close();
    }
}
