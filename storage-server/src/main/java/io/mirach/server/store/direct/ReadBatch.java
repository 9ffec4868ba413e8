package io.mirach.server.store.direct;

import io.mirach.raft.Linux;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Pieces of files that go to the disk together, neighbours as one read. It judges nothing: a piece
 * that did not come, for whatever reason, is left to an ordinary read. Confined to one thread.
 */
public final class ReadBatch {
    /** Of a piece, and of neighbours together. */
    public static final int MAX_BYTES = 256 << 10;

    /** Between neighbours: four dead blocks, and the headers of their entries in a log. */
    public static final int MAX_GAP_BYTES = 18 << 10;

    private static final Comparator<Piece> IN_FILE_ORDER =
            (one, other) ->
                    one.file.descriptor == other.file.descriptor
                            ? Long.compare(one.offset, other.offset)
                            : Integer.compare(one.file.descriptor, other.file.descriptor);

    /** What is wanted of one file. */
    public static final class Piece {
        private final DirectFile file;
        private final long offset;
        private final ByteBuffer into;
        private @Nullable Waiter waiter;
        private boolean read;

        private Piece(DirectFile file, long offset, ByteBuffer into) {
            this.file = file;
            this.offset = offset;
            this.into = into;
        }

        private long end() {
            return offset + into.remaining();
        }

        /** Whether its buffer is filled. */
        public boolean isRead() {
            return read;
        }
    }

    /** Neighbours, and the sectors that they lie in. */
    record Span(List<Piece> pieces, int sectorBytes, long offset, int length) {
        DirectFile file() {
            return pieces.get(0).file;
        }

        /**
         * @param result how many bytes came to that index, or a negated {@code errno}
         */
        void fill(ByteBuffer from, int index, long result) {
            if (result == -Linux.EINVAL) {
                file().disk.refused(sectorBytes);
            }
            for (Piece piece : pieces) {
                if (piece.end() <= offset + result && piece.file.isOpen()) {
                    int start = index + (int) (piece.offset - offset);
                    piece.into.put(piece.into.position(), from, start, piece.into.remaining());
                    piece.read = true;
                }
            }
        }

        /** Called once, whether it was read or not. */
        void end() {
            for (Piece piece : pieces) {
                if (piece.waiter != null && piece.waiter.piecesLeft.decrementAndGet() == 0) {
                    piece.waiter.task.run();
                }
            }
        }
    }

    private record Waiter(AtomicInteger piecesLeft, Runnable task) {}

    // Replaced for each submission, whose spans are views of it.
    private List<Piece> pieces = new ArrayList<>();
    private int awaitedPieces;

    /**
     * @param into borrowed until the piece has ended; what remains of it is filled
     */
    public Piece add(DirectFile file, long offset, ByteBuffer into) {
        if (offset < 0 || into.remaining() > MAX_BYTES) {
            throw new IllegalArgumentException(into.remaining() + " bytes at " + offset);
        }
        Piece piece = new Piece(file, offset, into);
        pieces.add(piece);
        return piece;
    }

    /**
     * Runs a task once the pieces that were added since the last call have ended, read or not.
     *
     * @param task may run on an event loop, or before this returns; must neither block nor throw
     */
    public void whenEnded(Runnable task) {
        int count = pieces.size() - awaitedPieces;
        Waiter waiter = new Waiter(new AtomicInteger(count), task);
        while (awaitedPieces < pieces.size()) {
            pieces.get(awaitedPieces++).waiter = waiter;
        }
        if (count == 0) {
            task.run();
        }
    }

    /**
     * Reads what was added, which leaves the batch empty. Blocks.
     *
     * @return how many disk reads that took
     */
    public int run() {
        List<Span> spans = takeSpans();
        readHere(spans);
        return spans.size();
    }

    /** The same, but the reads end on a loop. Blocks for those that do not fit into its queue. */
    public void submit(LoopQueue loop) {
        List<Span> spans = takeSpans();
        readHere(spans.subList(loop.queue.submit(spans, true), spans.size()));
    }

    /** The same for the loop itself: what would have to wait ends unread. */
    public void submitOnLoop(LoopQueue loop) {
        List<Span> spans = takeSpans();
        for (int i = loop.queue.submit(spans, false); i < spans.size(); i++) {
            spans.get(i).end();
        }
    }

    private static void readHere(List<Span> spans) {
        ReadQueue queue = spans.isEmpty() ? null : ReadQueue.take();
        if (queue == null) {
            spans.forEach(Span::end);
            return;
        }
        for (int from = 0; from < spans.size(); ) {
            from += queue.submit(spans.subList(from, spans.size()), true);
            queue.collectAll();
        }
        // Not after an exception: the disk may still write to its memory.
        queue.giveBack();
    }

    private List<Span> takeSpans() {
        pieces.sort(IN_FILE_ORDER);
        List<Span> spans = new ArrayList<>(pieces.size());
        for (int from = 0; from < pieces.size(); ) {
            Span span = spanFrom(from);
            from += span.pieces.size();
            spans.add(span);
        }
        pieces = new ArrayList<>();
        awaitedPieces = 0;
        return spans;
    }

    /** Its length is 0 if its disk takes no such reads. */
    private Span spanFrom(int from) {
        Piece first = pieces.get(from);
        long end = first.end();
        int to = from + 1;
        for (; to < pieces.size(); to++) {
            Piece next = pieces.get(to);
            if (next.file != first.file
                    || next.offset > end + MAX_GAP_BYTES
                    || next.end() - first.offset > MAX_BYTES) {
                break;
            }
            end = Math.max(end, next.end());
        }
        int sector = first.file.disk.sectorBytes();
        long offset = first.offset & -sector;
        long endOfSector = (end + sector - 1) & -sector;
        return new Span(pieces.subList(from, to), sector, offset, (int) (endOfSector - offset));
    }
}
