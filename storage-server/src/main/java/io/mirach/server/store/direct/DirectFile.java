package io.mirach.server.store.direct;

import io.mirach.raft.Linux;
import java.nio.channels.Channel;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A file that is open for a {@link ReadBatch}. Closing waits for nobody: a read that it overtakes
 * does not count, so the file may be written over right after. Thread-safe.
 */
public final class DirectFile implements Channel {
    final DirectFiles disk;
    final int descriptor;
    // Submissions under way, and one until it is closed. The descriptor stays until they are done,
    // or it might become another file's. No lock: closing may wait for the disk.
    private final AtomicInteger users = new AtomicInteger(1);
    private final AtomicBoolean open = new AtomicBoolean(true);

    DirectFile(DirectFiles disk, int descriptor) {
        this.disk = disk;
        this.descriptor = descriptor;
    }

    /** Returns false if it is closed; else {@link #leave} must follow. */
    boolean enter() {
        return isOpen() && users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void leave() {
        if (users.decrementAndGet() == 0) {
            Linux.close(descriptor);
        }
    }

    /** Whether {@link ReadBatch#submitOnLoop} is likely to get a read of it under way. */
    public boolean takesReadsOnLoop() {
        return disk.takesReadsOnLoop();
    }

    @Override
    public boolean isOpen() {
        return open.get();
    }

    @Override
    public void close() {
        if (open.getAndSet(false)) {
            leave();
        }
    }
}
