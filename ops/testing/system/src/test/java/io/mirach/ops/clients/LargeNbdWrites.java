package io.mirach.ops.clients;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.client.NbdConnection;
import io.mirach.nbd.client.NbdUriParts;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Many NBD connections that each push one write of 32 MiB, all at the same time. */
final class LargeNbdWrites implements AutoCloseable {
    static final int WRITE_BYTES = 32 << 20;

    private final EventLoops loops = EventLoops.start("push", 2);
    private final List<NbdConnection> connections = new ArrayList<>();
    private final AtomicInteger answered = new AtomicInteger();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    // Outside the heap, so that nothing copies it on its way.
    private final ByteBuf data = Unpooled.directBuffer(WRITE_BYTES, WRITE_BYTES);
    private final int places;

    /**
     * @param places different offsets that the writes go to, in turn
     */
    LargeNbdWrites(NbdUriParts export, int connections, int places) {
        this.places = places;
        byte[] noise = new byte[WRITE_BYTES];
        new Random(1).nextBytes(noise);
        data.writeBytes(noise);
        for (int i = 0; i < connections; i++) {
            this.connections.add(NbdConnection.open(export, loops, false).join());
        }
    }

    void start() {
        for (int i = 0; i < connections.size(); i++) {
            NbdConnection connection = connections.get(i);
            long offset = (long) (i % places) * WRITE_BYTES;
            connection.loop().execute(() -> push(connection, offset));
        }
    }

    private void push(NbdConnection connection, long offset) {
        connection
                .write(offset, data.retainedDuplicate(), false)
                .whenComplete(
                        (done, failure) -> {
                            if (failure == null) {
                                answered.incrementAndGet();
                            } else {
                                failures.add(failure.toString());
                            }
                        });
    }

    int answered() {
        return answered.get();
    }

    Queue<String> failures() {
        return failures;
    }

    @Override
    public void close() {
        connections.forEach(NbdConnection::close);
        loops.close();
        data.release();
    }
}
