package io.mirach.server.move;

import io.mirach.model.Block;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.chunk.ChunkStateMachine;
import io.mirach.server.chunk.Delta;
import io.mirach.server.chunk.GroupTables;
import io.mirach.server.chunk.MovePage;
import io.mirach.server.chunk.TargetRead;
import io.mirach.server.move.MoveMessages.Listing;
import io.mirach.server.move.MoveMessages.Span;
import io.mirach.server.move.MoveMessages.Window;
import io.mirach.server.move.MoveMessages.Windows;
import io.mirach.server.store.copy.LayerReads;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.ExtentRecord;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.read.BlockRun;
import io.mirach.server.store.read.BlocksRead;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Reads what a group holds of a move's slots, for one request. Guests may write meanwhile: what
 * they change is listed by the next round. Blocks on the disk.
 */
final class MovingBlocks {
    // They bound the work of one request, and make its answer fit a frame.
    private static final int MAX_SPANS = 8192;
    private static final int MAX_EXTENTS = 4096;
    private static final int EXTENTS_AT_ONCE = 256;
    private static final int MAX_SUMMED_VALUES = 16 << 10;
    private static final int MAX_SUMMED_BLOCKS = 128 << 10;
    private static final int MAX_WINDOWS = 1024;

    /** The checksums of all extents below {@code end} that hold anything. */
    record Checksums(List<MovePage.Piece> pieces, MoveCursor end) {}

    private interface Visitor {
        /**
         * @param records of the delta's layers, newest first
         * @return whether to go on
         */
        boolean visit(Delta delta, long extent, List<ExtentRecord> records);
    }

    private final ChunkStateMachine machine;
    private final VolumeId root;
    private final long copyToken;
    private final long index;
    private final GroupTables tables;
    private final SlotState state;
    private final LayerReads layers;

    /** Fails with STALE_MAP unless the group takes part in that move. */
    MovingBlocks(ChunkStateMachine machine, VolumeId root, long move) {
        this.machine = machine;
        this.root = root;
        this.copyToken = TargetRead.copyToken(machine);
        // First, so that the tables have every version that it has.
        this.index = machine.visibleIndex();
        this.tables = machine.tables();
        this.state = stateOf(tables, root, move);
        this.layers = machine.store().layerReads();
    }

    /** Fails as the constructor. */
    static SlotState stateOf(GroupTables tables, VolumeId root, long move) {
        return tables.volume(root)
                .map(known -> known.volume().slots())
                .filter(slots -> slots.version() == move && slots.phase().holdsLayers())
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.STALE_MAP, "the move of " + root + " has ended"));
    }

    private <T> T ifSteady(T result) {
        stateOf(machine.tables(), root, state.version());
        if (TargetRead.wasCopiedTo(machine, copyToken)) {
            throw new MirachException(ErrorCode.NOT_READY, "this replica is catching up");
        }
        return result;
    }

    /**
     * @param since an entry of this group's log; -1 for all that it holds
     */
    Listing changes(long since, MoveCursor from) {
        NavigableSet<VolumeId> family = tables.descent(root);
        return ifSteady(
                byJournal(family, since, from).orElseGet(() -> byRecords(family, since, from)));
    }

    private Optional<Listing> byJournal(Set<VolumeId> family, long since, MoveCursor from) {
        int perExtent = tables.volume(root).orElseThrow().volume().blocksPerExtent();
        Map<Long, Optional<MoveCursor>> starts = new HashMap<>();
        // One more than is listed: it tells where the list ends.
        NavigableMap<MoveCursor, BitSet> changed = new TreeMap<>();
        boolean reaches =
                layers.changes(
                        since,
                        (entry, layer, first, end) -> {
                            MoveCursor start =
                                    starts.computeIfAbsent(
                                                    layer,
                                                    id ->
                                                            tables.layer(new LayerId(id))
                                                                    .filter(
                                                                            known ->
                                                                                    family.contains(
                                                                                            known
                                                                                                    .volume()))
                                                                    .flatMap(
                                                                            known ->
                                                                                    Delta.startOf(
                                                                                            tables,
                                                                                            known)))
                                            .orElse(null);
                            for (long extent = first / perExtent;
                                    start != null && extent * perExtent < end;
                                    extent++) {
                                MoveCursor at = start.plus(extent * perExtent);
                                if (isMoving(extent) && from.precedes(at.plus(perExtent))) {
                                    changed.computeIfAbsent(at, any -> new BitSet())
                                            .set(
                                                    (int) Math.max(0, first - at.block()),
                                                    (int) Math.min(perExtent, end - at.block()));
                                    if (changed.size() > MAX_EXTENTS + 1) {
                                        changed.pollLastEntry();
                                    }
                                }
                            }
                        });
        if (!reaches) {
            return Optional.empty();
        }
        List<Span> spans = new ArrayList<>();
        int extents = 0;
        for (Map.Entry<MoveCursor, BitSet> extent : changed.entrySet()) {
            if (spans.size() >= MAX_SPANS || extents++ == MAX_EXTENTS) {
                return Optional.of(new Listing(index, spans, extent.getKey()));
            }
            addSpans(extent.getKey(), extent.getValue(), from, spans);
        }
        return Optional.of(new Listing(index, spans, MoveCursor.END));
    }

    private Listing byRecords(NavigableSet<VolumeId> family, long since, MoveCursor from) {
        List<Span> spans = new ArrayList<>();
        MoveCursor end =
                walk(
                        family,
                        from,
                        (delta, extent, records) -> {
                            BitSet blocks = new BitSet();
                            for (ExtentRecord record : records) {
                                if (since < 0) {
                                    blocks.or(record.present().toBitSet());
                                    blocks.or(record.zero().toBitSet());
                                } else if (record.lastChangedIndex() > since) {
                                    blocks.set(0, delta.blocksPerExtent());
                                }
                            }
                            addSpans(
                                    delta.at(extent * delta.blocksPerExtent()),
                                    blocks,
                                    from,
                                    spans);
                            return spans.size() < MAX_SPANS;
                        });
        return new Listing(index, spans, end);
    }

    private static void addSpans(
            MoveCursor extent, BitSet blocks, MoveCursor from, List<Span> spans) {
        int first = extent.precedes(from) ? (int) (from.block() - extent.block()) : 0;
        for (int bit = blocks.nextSetBit(first), end; bit >= 0; bit = blocks.nextSetBit(end)) {
            end = blocks.nextClearBit(bit);
            spans.add(new Span(extent.plus(bit), end - bit));
        }
    }

    private boolean isMoving(long extent) {
        return (state.movingBits() & SlotBits.ofExtent(extent)) != 0;
    }

    /** Visits extents of the moving slots in order, and returns where to go on. */
    private MoveCursor walk(NavigableSet<VolumeId> family, MoveCursor from, Visitor visitor) {
        MoveCursor next = from;
        for (int left = MAX_EXTENTS; left > 0; ) {
            Delta delta = Delta.from(tables, family, next).orElse(null);
            if (delta == null) {
                return MoveCursor.END;
            }
            int perExtent = delta.blocksPerExtent();
            long first = delta.at(0).precedes(next) ? next.block() / perExtent : 0;
            List<LayerReads.Extents> pages =
                    delta.layers().stream()
                            .map(
                                    layer ->
                                            layers.extents(
                                                    layer,
                                                    perExtent,
                                                    state.movingBits(),
                                                    first,
                                                    EXTENTS_AT_ONCE))
                            .toList();
            long end = pages.stream().mapToLong(LayerReads.Extents::end).min().orElseThrow();
            Set<Long> extents = new TreeSet<>();
            pages.forEach(page -> extents.addAll(page.records().headMap(end).keySet()));
            for (long extent : extents) {
                if (!visitor.visit(
                        delta,
                        extent,
                        pages.stream()
                                .map(
                                        page ->
                                                page.records()
                                                        .getOrDefault(
                                                                extent,
                                                                ExtentRecord.empty(perExtent)))
                                .toList())) {
                    return delta.at((extent + 1) * perExtent);
                }
            }
            next = end == Long.MAX_VALUE ? delta.end() : delta.at(end * perExtent);
            left -= end == Long.MAX_VALUE ? 1 + extents.size() : EXTENTS_AT_ONCE;
        }
        return next;
    }

    /**
     * Notes the kinds of a piece's blocks. Returns for each layer the blocks whose values count, by
     * their place in the piece.
     */
    private static List<BitSet> resolve(
            MovePage.Piece piece, int firstBit, List<ExtentRecord> records) {
        List<BitSet> values = records.stream().map(each -> new BitSet()).toList();
        for (int i = 0; i < piece.kinds().length; i++) {
            for (int depth = 0; depth < records.size(); depth++) {
                if (records.get(depth).isPresent(firstBit + i)) {
                    piece.kinds()[i] = MovePage.DATA;
                    values.get(depth).set(i);
                    break;
                }
                if (records.get(depth).isZero(firstBit + i)) {
                    // Merges drop the markers that hide nothing, each group at its own time.
                    piece.kinds()[i] = piece.base() == 0 ? MovePage.ABSENT : MovePage.ZERO;
                    break;
                }
            }
        }
        return values;
    }

    private static MovePage.Piece emptyPiece(Delta delta, long firstBlock, int blocks) {
        return new MovePage.Piece(
                delta.at(firstBlock), delta.base(), new byte[blocks], new int[blocks]);
    }

    /**
     * An encoded {@link MovePage}, which the caller owns. Fails at a damaged block, unless no
     * replica has it.
     */
    ByteBuf page(List<Span> spans, ByteBufAllocator allocator) {
        // A copy: the blocks of a span may come from several layers.
        ByteBuf data =
                allocator.directBuffer(spans.stream().mapToInt(Span::blocks).sum() * Block.BYTES);
        try {
            List<MovePage.Piece> pieces =
                    ifSteady(spans.stream().map(span -> read(span, data, allocator)).toList());
            ByteBuf head = Unpooled.buffer();
            MovePage.encode(pieces, head);
            return Unpooled.wrappedBuffer(head, data.retain());
        } finally {
            data.release();
        }
    }

    private MovePage.Piece read(Span span, ByteBuf data, ByteBufAllocator allocator) {
        Delta delta =
                Delta.of(tables, new VolumeId(span.at().volume()), span.at().version())
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "a moving volume was deleted"));
        int perExtent = delta.blocksPerExtent();
        long first = span.at().block();
        MovePage.Piece piece = emptyPiece(delta, first, span.blocks());
        List<BitSet> values =
                resolve(
                        piece,
                        (int) (first % perExtent),
                        delta.layers().stream()
                                .map(
                                        layer ->
                                                machine.store()
                                                        .extent(layer, first / perExtent, perExtent)
                                                        .orElseGet(
                                                                () ->
                                                                        ExtentRecord.empty(
                                                                                perExtent)))
                                .toList());
        for (int from = 0, end; from < span.blocks(); from = end) {
            end = from + 1;
            for (int depth = 0; depth < values.size(); depth++) {
                if (values.get(depth).get(from)) {
                    end = values.get(depth).nextClearBit(from);
                    read(
                            new BlockRun(
                                    List.of(delta.layers().get(depth)),
                                    perExtent,
                                    first + from,
                                    end - from),
                            piece,
                            data,
                            allocator);
                }
            }
        }
        return piece;
    }

    private void read(
            BlockRun run, MovePage.Piece piece, ByteBuf data, ByteBufAllocator allocator) {
        int from = (int) (run.firstBlock() - piece.at().block());
        BlocksRead read;
        try {
            read = machine.store().reader().read(run, allocator);
        } catch (DamagedBlockException e) {
            // Else another replica has it, and the release would delete that.
            if (!machine.damageListener().isLost(machine.groupId(), e.layer(), e.block())) {
                throw e;
            }
            if (run.blockCount() == 1) {
                piece.kinds()[from] = MovePage.LOST;
                return;
            }
            for (int i = 0; i < run.blockCount(); i++) {
                read(
                        new BlockRun(run.chain(), run.blocksPerExtent(), run.firstBlock() + i, 1),
                        piece,
                        data,
                        allocator);
            }
            return;
        }
        BitSet present = BitSet.valueOf(read.present());
        for (int i = 0, found = 0; i < run.blockCount(); i++) {
            if (present.get(i)) {
                piece.crcs()[from + i] = read.crcs()[found++];
            } else {
                piece.kinds()[from + i] = MovePage.ABSENT;
            }
        }
        data.writeBytes(read.data());
        read.data().release();
    }

    Checksums checksums(MoveCursor from) {
        List<MovePage.Piece> pieces = new ArrayList<>();
        AtomicInteger summed = new AtomicInteger();
        MoveCursor end =
                walk(
                        tables.descent(root),
                        from,
                        (delta, extent, records) -> {
                            MovePage.Piece piece =
                                    emptyPiece(
                                            delta,
                                            extent * delta.blocksPerExtent(),
                                            delta.blocksPerExtent());
                            List<BitSet> values = resolve(piece, 0, records);
                            for (int depth = 0; depth < values.size(); depth++) {
                                summed.addAndGet(values.get(depth).cardinality());
                                layers
                                        .checksums(
                                                delta.layers().get(depth),
                                                piece.at().block(),
                                                values.get(depth),
                                                piece.crcs())
                                        .stream()
                                        .forEach(bit -> piece.kinds()[bit] = MovePage.LOST);
                            }
                            pieces.add(piece);
                            return summed.get() < MAX_SUMMED_VALUES
                                    && pieces.size() * delta.blocksPerExtent() < MAX_SUMMED_BLOCKS;
                        });
        return ifSteady(new Checksums(pieces, end));
    }

    /** Those of the admitted epochs, from a volume on. */
    Windows windows(MoveCursor from) {
        List<Window> found = new ArrayList<>();
        for (VolumeId volume :
                tables.descent(root).tailSet(new VolumeId(Math.max(1, from.volume())))) {
            if (found.size() >= MAX_WINDOWS) {
                return ifSteady(new Windows(found, new MoveCursor(volume.value(), 0, 0)));
            }
            for (Epoch epoch : tables.volume(volume).orElseThrow().admission().epochs()) {
                for (Slot slot : SlotBits.slots(state.movingBits()).mapToObj(Slot::new).toList()) {
                    machine.store()
                            .window(volume, epoch, slot)
                            .ifPresent(
                                    window -> {
                                        ByteBuf writes = Unpooled.buffer();
                                        window.encode(writes);
                                        found.add(
                                                new Window(
                                                        volume,
                                                        epoch,
                                                        slot,
                                                        ByteBufUtil.getBytes(writes)));
                                    });
                }
            }
        }
        return ifSteady(new Windows(found, MoveCursor.END));
    }
}
