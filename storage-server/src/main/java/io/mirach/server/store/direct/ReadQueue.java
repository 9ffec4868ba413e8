package io.mirach.server.store.direct;

import com.sun.jna.Memory;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.Nullable;

/**
 * A context of Linux's asynchronous I/O, with the memory that it reads into. Rejected: io_uring,
 * which containers and hardened kernels forbid. There are as many as threads ever read at the same
 * time; each is confined to the thread that took it.
 */
final class ReadQueue {
    static final int MAX_READS = 128;
    static final int DATA_BYTES = 512 << 10;

    // The layout of struct iocb and struct io_event.
    private static final int REQUEST_BYTES = 64;
    private static final int DESCRIPTOR = 20;
    private static final int ADDRESS = 24;
    private static final int LENGTH = 32;
    private static final int OFFSET = 40;
    private static final int EVENT_BYTES = 32;
    private static final int RESULT = 16;

    // The layout of the memory, behind the data.
    private static final int REQUESTS = DATA_BYTES;
    private static final int POINTERS = REQUESTS + MAX_READS * REQUEST_BYTES;
    private static final int EVENTS = POINTERS + MAX_READS * Long.BYTES;
    private static final int CONTEXT = EVENTS + MAX_READS * EVENT_BYTES;
    private static final int END = CONTEXT + Long.BYTES;

    private static final Deque<ReadQueue> FREE = new ConcurrentLinkedDeque<>();
    static final boolean IS_AVAILABLE = Linux.IS_LOADED && canBeTaken();

    private final Memory allocated = new Memory(END + DirectFiles.LARGEST_SECTOR_BYTES);
    private final Memory memory = allocated.align(DirectFiles.LARGEST_SECTOR_BYTES);
    private final long address = Pointer.nativeValue(memory);
    private final ByteBuffer bytes = memory.getByteBuffer(0, END).order(ByteOrder.nativeOrder());
    private final long[] results = new long[MAX_READS];
    private int reads;
    private int usedBytes;

    private ReadQueue() {
        memory.setMemory(REQUESTS, END - REQUESTS, (byte) 0);
        for (int read = 0; read < MAX_READS; read++) {
            bytes.putLong(request(read), read);
            bytes.putLong(POINTERS + read * Long.BYTES, address + request(read));
        }
    }

    private static boolean canBeTaken() {
        ReadQueue first = take();
        if (first != null) {
            first.giveBack();
        }
        return first != null;
    }

    /** An empty one; null if the system gives no more. */
    static @Nullable ReadQueue take() {
        ReadQueue queue = FREE.pollFirst();
        if (queue != null) {
            return queue;
        }
        queue = new ReadQueue();
        if (Linux.ioSetup(MAX_READS, queue.address + CONTEXT) < 0) {
            queue.allocated.close();
            return null;
        }
        return queue;
    }

    void giveBack() {
        clear();
        FREE.addFirst(this);
    }

    void clear() {
        reads = 0;
        usedBytes = 0;
    }

    private static int request(int read) {
        return REQUESTS + read * REQUEST_BYTES;
    }

    boolean takes(int length) {
        return reads < MAX_READS && usedBytes + length <= DATA_BYTES;
    }

    /** Adds a read of whole sectors. Reads count from 0. */
    void add(int descriptor, long offset, int length) {
        int request = request(reads);
        bytes.putInt(request + DESCRIPTOR, descriptor)
                .putLong(request + ADDRESS, address + usedBytes)
                .putLong(request + LENGTH, length)
                .putLong(request + OFFSET, offset);
        results[reads++] = 0;
        // The next one may be of a disk with larger sectors.
        usedBytes += length + Math.floorMod(-length, DirectFiles.LARGEST_SECTOR_BYTES);
    }

    /** Submits all, and waits for those that the system took. */
    void run() {
        long context = bytes.getLong(CONTEXT);
        long left = Linux.ioSubmit(context, reads, address + POINTERS);
        while (left > 0) {
            long events = Linux.ioGetEvents(context, (int) left, address + EVENTS);
            if (events < 0 && events != -Linux.EINTR) {
                throw new IllegalStateException("io_getevents fails with errno " + -events);
            }
            for (int event = EVENTS; events > 0; events--, left--, event += EVENT_BYTES) {
                results[(int) bytes.getLong(event)] = bytes.getLong(event + RESULT);
            }
        }
    }

    /** How many bytes a read brought, or a negated {@code errno}. */
    long result(int read) {
        return results[read];
    }

    /** Fills what remains of {@code into} with what a read brought, from an index on. */
    void copy(int read, int index, ByteBuffer into) {
        int start = (int) (bytes.getLong(request(read) + ADDRESS) - address);
        into.put(into.position(), bytes, start + index, into.remaining());
    }
}
