package io.mirach.server.store.direct;

import io.mirach.raft.Linux;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Opens the files of one disk for a {@link ReadBatch}, and learns what that disk takes.
 * Thread-safe.
 */
public final class DirectFiles {
    static final int SMALLEST_SECTOR_BYTES = 512;
    static final int LARGEST_SECTOR_BYTES = 4096;
    private static final int REFUSED = 0;

    /** What its reads hold of all {@link ReadQueue}s. */
    final AtomicInteger cellsInFlight = new AtomicInteger();

    final AtomicInteger readsInFlight = new AtomicInteger();

    private volatile int queueSize; // 0 until a file was opened.
    private volatile boolean knowsNoWait = true;
    private volatile int sectorBytes = ReadQueue.IS_AVAILABLE ? SMALLEST_SECTOR_BYTES : REFUSED;

    /** Null if that fails, for whatever reason: an ordinary read tells it. */
    public @Nullable DirectFile open(Path path) {
        if (sectorBytes == REFUSED) {
            return null;
        }
        int descriptor = Linux.openDirect(path.toString());
        if (descriptor == -Linux.EINVAL) {
            sectorBytes = REFUSED;
        }
        if (descriptor >= 0 && queueSize == 0) {
            queueSize = Math.max(1, DeviceQueue.sizeFor(path));
        }
        return descriptor < 0 ? null : new DirectFile(this, descriptor);
    }

    /** Offsets and lengths are multiples of this; 0 if the disk takes no such reads. */
    int sectorBytes() {
        return sectorBytes;
    }

    /** A read in sectors of that size was refused. */
    synchronized void refused(int triedBytes) {
        if (sectorBytes == triedBytes) {
            sectorBytes = triedBytes == SMALLEST_SECTOR_BYTES ? LARGEST_SECTOR_BYTES : REFUSED;
        }
    }

    boolean takesReadsOnLoop() {
        // Linux waits when the queue is full, even with RWF_NOWAIT. Writes need room there too.
        return knowsNoWait
                && readsInFlight.get() < queueSize * 3 / 4
                && cellsInFlight.get() < ReadQueue.LOOP_CELLS / 2;
    }

    /** Its file system lacks {@code RWF_NOWAIT}. */
    void refusedNoWait() {
        knowsNoWait = false;
    }
}
