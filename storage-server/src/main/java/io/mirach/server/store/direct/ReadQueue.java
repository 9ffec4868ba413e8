package io.mirach.server.store.direct;

import static io.mirach.raft.AioLayout.ADDRESS;
import static io.mirach.raft.AioLayout.DESCRIPTOR;
import static io.mirach.raft.AioLayout.EVENT_BYTES;
import static io.mirach.raft.AioLayout.FLAGS;
import static io.mirach.raft.AioLayout.LENGTH;
import static io.mirach.raft.AioLayout.OFFSET;
import static io.mirach.raft.AioLayout.READ_FLAGS;
import static io.mirach.raft.AioLayout.REQUEST_BYTES;
import static io.mirach.raft.AioLayout.RESULT;
import static io.mirach.raft.AioLayout.SIGNAL;

import com.sun.jna.Pointer;
import io.mirach.raft.HugePages;
import io.mirach.raft.Linux;
import io.mirach.server.store.direct.ReadBatch.Span;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * A context of Linux's asynchronous I/O, with the memory that it reads into. That memory is never
 * freed, so a disk that answers late harms nothing. Rejected: io_uring, which containers and
 * hardened kernels forbid.
 *
 * <p>Any thread submits, and only the thread that took the queue collects. No lock is held during a
 * system call.
 */
final class ReadQueue {
    /** A read takes cells in a row. One holds the sectors of a block, wherever that begins. */
    static final int CELL_BYTES = 8 << 10;

    static final int LOOP_CELLS = 1024;
    private static final int THREAD_CELLS = 64;
    private static final int NO_SIGNAL = -1;
    private static final int RWF_NOWAIT = 8;
    private static final int IOCB_FLAG_RESFD = 1;

    // A struct timespec.
    private static final int TIME_BYTES = 16;

    private static final Deque<ReadQueue> OF_THREADS = new ConcurrentLinkedDeque<>();
    private static final Deque<ReadQueue> OF_LOOPS = new ConcurrentLinkedDeque<>();

    static final boolean IS_AVAILABLE = Linux.IS_LOADED && canBeTaken();

    private final int cells;
    private final long context;
    private final long address;
    private final ByteBuffer bytes;
    // The layout of the memory, behind the cells.
    private final int requests;
    private final int events;
    private final int timeout;

    // All below under this. A read is known by its first cell.
    private final BitSet usedCells = new BitSet();
    private final @Nullable Span[] reads;
    private int signal = NO_SIGNAL;
    private int inFlight;

    private ReadQueue(int cells, long context) {
        this.cells = cells;
        this.context = context;
        this.reads = new Span[cells];
        this.requests = cells * CELL_BYTES;
        this.events = requests + cells * REQUEST_BYTES;
        this.timeout = events + cells * EVENT_BYTES;
        int end = timeout + TIME_BYTES;
        this.address = HugePages.allocate(end);
        Pointer memory = new Pointer(address);
        memory.setMemory(requests, end - requests, (byte) 0);
        this.bytes = memory.getByteBuffer(0, end).order(ByteOrder.nativeOrder());
        // One second, since a read that counts as in flight may yet be refused.
        bytes.putLong(timeout, 1);
    }

    private static boolean canBeTaken() {
        ReadQueue first = take();
        if (first != null) {
            first.giveBack();
        }
        return first != null;
    }

    /** An empty one, for a thread that waits for its reads; null if the system gives no more. */
    static @Nullable ReadQueue take() {
        ReadQueue queue = OF_THREADS.pollFirst();
        return queue == null ? create(THREAD_CELLS) : queue;
    }

    /** The same for an event loop. Each read that ends signals the eventfd. */
    static @Nullable ReadQueue takeForLoop(int eventDescriptor) {
        ReadQueue unused = OF_LOOPS.pollFirst();
        ReadQueue queue = unused == null ? create(LOOP_CELLS) : unused;
        if (queue != null) {
            synchronized (queue) {
                queue.signal = eventDescriptor;
            }
        }
        return queue;
    }

    private static @Nullable ReadQueue create(int cells) {
        long context = Linux.ioSetup(cells);
        return context < 0 ? null : new ReadQueue(cells, context);
    }

    /** Only when nothing is in flight. */
    void giveBack() {
        (cells == LOOP_CELLS ? OF_LOOPS : OF_THREADS).addFirst(this);
    }

    /** A loop's queue takes no further reads. */
    synchronized void stop() {
        signal = NO_SIGNAL;
    }

    /**
     * Submits the first spans, as far as there is room. Each of them is ended, here or later.
     *
     * @return how many
     */
    int submit(List<Span> spans, boolean mayWait) {
        long[] addresses = new long[spans.size()];
        Span[] entered = new Span[spans.size()];
        int count = 0;
        int taken = 0;
        for (; taken < spans.size(); taken++) {
            Span span = spans.get(taken);
            if (span.length() == 0 || !span.file().enter()) {
                span.end();
                continue;
            }
            int cell = reserve(span, mayWait);
            if (cell < 0) {
                span.file().leave();
                break;
            }
            entered[count] = span;
            addresses[count++] = address + request(cell);
        }
        for (int next = 0; next < count; ) {
            long result = Linux.ioSubmit(context, Arrays.copyOfRange(addresses, next, count));
            if (result > 0) {
                next += (int) result;
                continue;
            }
            if (!mayWait && (result == -Linux.EOPNOTSUPP || result == -Linux.EINVAL)) {
                entered[next].file().disk.refusedNoWait();
            }
            end((int) (addresses[next++] - address - requests) / REQUEST_BYTES, 0);
        }
        // From here on the kernel holds the files.
        for (int i = 0; i < count; i++) {
            entered[i].file().leave();
        }
        return taken;
    }

    private int request(int cell) {
        return requests + cell * REQUEST_BYTES;
    }

    private static int cellsOf(Span span) {
        return (span.length() + CELL_BYTES - 1) / CELL_BYTES;
    }

    /** Prepares a request. Returns its first cell, or -1 without room. */
    private synchronized int reserve(Span span, boolean mayWait) {
        int count = cellsOf(span);
        DirectFiles disk = span.file().disk;
        // A disk that hangs leaves half of a loop's queue to the others.
        if (cells == LOOP_CELLS
                && (signal == NO_SIGNAL || disk.cellsInFlight.get() + count > cells / 2)) {
            return -1;
        }
        int cell = usedCells.nextClearBit(0);
        for (int used = usedCells.nextSetBit(cell);
                used >= 0 && used < cell + count;
                used = usedCells.nextSetBit(cell)) {
            cell = usedCells.nextClearBit(used);
        }
        if (cell + count > cells) {
            return -1;
        }
        usedCells.set(cell, cell + count);
        disk.cellsInFlight.addAndGet(count);
        disk.readsInFlight.incrementAndGet();
        reads[cell] = span;
        inFlight++;
        int request = request(cell);
        bytes.putLong(request, cell)
                .putInt(request + READ_FLAGS, mayWait ? 0 : RWF_NOWAIT)
                .putInt(request + DESCRIPTOR, span.file().descriptor)
                .putLong(request + ADDRESS, address + (long) cell * CELL_BYTES)
                .putLong(request + LENGTH, span.length())
                .putLong(request + OFFSET, span.offset())
                .putInt(request + FLAGS, signal == NO_SIGNAL ? 0 : IOCB_FLAG_RESFD)
                .putInt(request + SIGNAL, signal);
        return cell;
    }

    /** Ends the reads that are complete, after waiting a while for at least so many. */
    void collect(int least) {
        long count =
                Linux.ioGetEvents(
                        context,
                        least,
                        cells,
                        address + events,
                        least == 0 ? 0 : address + timeout);
        if (count < 0 && count != -Linux.EINTR) {
            throw new IllegalStateException("io_getevents fails with errno " + -count);
        }
        for (int event = events; count > 0; count--, event += EVENT_BYTES) {
            end((int) bytes.getLong(event), bytes.getLong(event + RESULT));
        }
    }

    /** Blocks until nothing is in flight. */
    void collectAll() {
        for (int left = inFlight(); left > 0; left = inFlight()) {
            collect(left);
        }
    }

    synchronized int inFlight() {
        return inFlight;
    }

    /**
     * @param result how many bytes came, or a negated {@code errno}
     */
    private void end(int cell, long result) {
        Span span;
        synchronized (this) {
            span = Objects.requireNonNull(reads[cell]);
            span.fill(bytes, cell * CELL_BYTES, result);
            reads[cell] = null;
            usedCells.clear(cell, cell + cellsOf(span));
            span.file().disk.cellsInFlight.addAndGet(-cellsOf(span));
            span.file().disk.readsInFlight.decrementAndGet();
            inFlight--;
        }
        span.end();
    }
}
