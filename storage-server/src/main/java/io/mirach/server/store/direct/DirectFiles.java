package io.mirach.server.store.direct;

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
    // Linux waits when a device's queue is full, even with RWF_NOWAIT. That of SATA holds so many.
    private static final int MAX_CELLS_FOR_LOOPS = 64;

    /** What its reads hold of all {@link ReadQueue}s. */
    final AtomicInteger cellsInFlight = new AtomicInteger();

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
        return knowsNoWait && cellsInFlight.get() < MAX_CELLS_FOR_LOOPS;
    }

    /** Its file system lacks {@code RWF_NOWAIT}. */
    void refusedNoWait() {
        knowsNoWait = false;
    }
}
