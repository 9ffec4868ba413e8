package io.mirach.backup.chain;

import io.mirach.backup.store.ObjectStore;
import io.mirach.transfer.Difference;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * Holds a reader's lease for one walk, and passes it on in turns, so that a large backup does not
 * keep small ones waiting. Confined to a job's thread.
 */
final class ReaderTurns implements Difference.Sink, AutoCloseable {
    /** A multiple of a part's size. */
    static final int TURN_BYTES = 32 << 20;

    private final BufferBudget readers;
    private final ObjectStore store;
    private final Difference.Sink sink;
    private final Rate rate;
    private BufferBudget.Lease lease;

    /** Waits for the first turn. The sink is paused before each later wait. */
    ReaderTurns(BufferBudget readers, ObjectStore store, Difference.Sink sink, Rate rate)
            throws InterruptedException {
        this.readers = readers;
        this.store = store;
        this.sink = sink;
        this.rate = rate;
        this.lease = readers.take(store, Thread.currentThread());
    }

    @Override
    public void data(long offsetBytes, byte[] from, int start, int lengthBytes)
            throws IOException, InterruptedException {
        sink.data(offsetBytes, from, start, lengthBytes);
    }

    @Override
    public void zeroes(long offsetBytes, int lengthBytes) throws IOException, InterruptedException {
        sink.zeroes(offsetBytes, lengthBytes);
    }

    @Override
    public void reading(CompletableFuture<?> read, int lengthBytes) {
        rate.watch(read, lengthBytes);
    }

    @Override
    public boolean wantsPause(long readBytes) {
        return readBytes >= TURN_BYTES && readers.isContended();
    }

    @Override
    public void pause() throws InterruptedException {
        lease.close();
        sink.pause();
        lease = readers.take(store, Thread.currentThread());
    }

    @Override
    public void close() {
        lease.close();
    }
}
