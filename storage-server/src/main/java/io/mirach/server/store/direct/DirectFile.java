package io.mirach.server.store.direct;

import java.nio.channels.Channel;

/**
 * A file that is open for a {@link ReadBatch}. Closing waits for nobody: a read that it overtakes
 * does not count, so the file may be written over right after. Thread-safe.
 */
public final class DirectFile implements Channel {
    final DirectFiles disk;
    final int descriptor;
    // Under this. The descriptor stays until they are done, or it might become another file's.
    private int readers;
    private volatile boolean open = true;

    DirectFile(DirectFiles disk, int descriptor) {
        this.disk = disk;
        this.descriptor = descriptor;
    }

    /** Returns false if it is closed; else {@link #leave} must follow. */
    synchronized boolean enter() {
        readers += open ? 1 : 0;
        return open;
    }

    synchronized void leave() {
        if (--readers == 0 && !open) {
            Linux.close(descriptor);
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public synchronized void close() {
        if (enter()) {
            open = false;
            leave();
        }
    }
}
