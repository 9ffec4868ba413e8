package io.mirach.raft.ratis.disk;

import static io.mirach.raft.AioLayout.ADDRESS;
import static io.mirach.raft.AioLayout.DESCRIPTOR;
import static io.mirach.raft.AioLayout.EVENT_BYTES;
import static io.mirach.raft.AioLayout.LENGTH;
import static io.mirach.raft.AioLayout.OFFSET;
import static io.mirach.raft.AioLayout.OPERATION;
import static io.mirach.raft.AioLayout.REQUEST_BYTES;
import static io.mirach.raft.AioLayout.RESULT;

import io.mirach.raft.Linux;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Writes and syncs several files at once, by Linux's asynchronous I/O. Each file gets its own
 * {@code fdatasync} after its write. Rejected: {@code RWF_DSYNC}, which each file system implements
 * in its own way. Confined to the thread that took it.
 */
@NullMarked
public final class WriteQueue implements AutoCloseable {
    public static final int MAX_WRITES = 64;

    private static final int EVENTS = MAX_WRITES * REQUEST_BYTES;
    private static final short PWRITE = 1;
    private static final short FDSYNC = 3;
    private static final long REFUSED = Long.MIN_VALUE;

    // To destroy a context takes the kernel many milliseconds.
    private static final Deque<WriteQueue> FREE = new ConcurrentLinkedDeque<>();

    /** What is to become durable in one file. Its owner does what the kernel has refused. */
    public static final class Write {
        private final int descriptor;
        private final ByteBuffer data;
        private final long offset;
        private boolean isSynced;
        private @Nullable String failure;

        /**
         * @param data a direct buffer; its position moves past what is written
         */
        public Write(int descriptor, ByteBuffer data, long offset) {
            this.descriptor = descriptor;
            this.data = data;
            this.offset = offset;
        }

        /**
         * @throws IOException if the write or the sync failed; neither may be tried again
         */
        public boolean isSynced() throws IOException {
            if (failure != null) {
                throw new IOException(failure);
            }
            return isSynced;
        }

        private boolean succeeded(long result, long expected) {
            if (result != expected && result != REFUSED) {
                failure =
                        result < 0
                                ? Linux.errorText((int) -result)
                                : "only " + result + " of " + expected + " bytes were written";
            }
            return result == expected;
        }
    }

    private final long context;
    private final ByteBuffer memory =
            ByteBuffer.allocateDirect(EVENTS + MAX_WRITES * EVENT_BYTES)
                    .order(ByteOrder.nativeOrder());
    private final long address = Linux.address(memory);
    private final long[] results = new long[MAX_WRITES];
    private boolean works = true;

    private WriteQueue(long context) {
        this.context = context;
    }

    /** Null if the system gives none. */
    public static @Nullable WriteQueue take() {
        WriteQueue free = FREE.pollFirst();
        if (free != null || !Linux.IS_LOADED) {
            return free;
        }
        long context = Linux.ioSetup(MAX_WRITES);
        return context < 0 ? null : new WriteQueue(context);
    }

    /** False once the kernel has shown that it lacks an operation, as before Linux 4.18. */
    public boolean works() {
        return works;
    }

    /** Blocks until the kernel is done with all. */
    public void run(List<Write> writes) {
        for (int i = 0; i < writes.size(); i++) {
            Write write = writes.get(i);
            request(
                    i,
                    PWRITE,
                    write.descriptor,
                    Linux.address(write.data) + write.data.position(),
                    write.data.remaining(),
                    write.offset);
        }
        execute(writes.size());
        List<Write> written = new ArrayList<>(writes.size());
        for (int i = 0; i < writes.size(); i++) {
            Write write = writes.get(i);
            if (write.succeeded(results[i], write.data.remaining())) {
                write.data.position(write.data.limit());
                request(written.size(), FDSYNC, write.descriptor, 0, 0, 0);
                written.add(write);
            }
        }
        execute(written.size());
        for (int i = 0; i < written.size(); i++) {
            written.get(i).isSynced = written.get(i).succeeded(results[i], 0);
        }
    }

    private void request(
            int number, short operation, int descriptor, long data, long length, long offset) {
        int at = number * REQUEST_BYTES;
        memory.putLong(at, number)
                .putShort(at + OPERATION, operation)
                .putInt(at + DESCRIPTOR, descriptor)
                .putLong(at + ADDRESS, data)
                .putLong(at + LENGTH, length)
                .putLong(at + OFFSET, offset);
    }

    private void execute(int count) {
        long[] requests = new long[count];
        for (int i = 0; i < count; i++) {
            requests[i] = address + (long) i * REQUEST_BYTES;
            results[i] = REFUSED;
        }
        long left = Linux.ioSubmit(context, requests);
        works &= left != -Linux.EINVAL;
        while (left > 0) {
            long events = Linux.ioGetEvents(context, (int) left, (int) left, address + EVENTS, 0);
            if (events < 0 && events != -Linux.EINTR) {
                works = false;
                throw new IllegalStateException("io_getevents fails with errno " + -events);
            }
            for (int at = EVENTS; events > 0; events--, left--, at += EVENT_BYTES) {
                results[(int) memory.getLong(at)] = memory.getLong(at + RESULT);
            }
        }
    }

    @Override
    public void close() {
        if (works) {
            FREE.addFirst(this);
        }
    }
}
