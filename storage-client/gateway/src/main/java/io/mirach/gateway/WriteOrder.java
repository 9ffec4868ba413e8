package io.mirach.gateway;

import io.mirach.client.Requester;
import io.mirach.client.VolumeIo;
import io.mirach.nbd.ClientPresence;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Keeps what a dead connection sent from landing on newer data. A client may drop a connection that
 * is slow to answer, and go on writing on another one. The old write then reaches this class either
 * before the newer one, which waits for it, or after it. In that case it looks like any overwrite,
 * so it starts only once its client has proved to be there. Thread-safe; never blocks.
 */
final class WriteOrder {
    /**
     * The longest that is looked for by where it begins; longer ones, which carry no data, are few.
     */
    private static final long MAX_INDEXED_BYTES = 32 << 20;

    private static final class Write {
        private final Connection connection;
        private final long number;
        private final long offsetBytes;
        private final long endBytes;
        // What has to settle before this may start.
        private List<CompletableFuture<Void>> earlier = List.of();
        // Whether it may have been sent before something that another connection has done.
        private boolean overtaken;
        // How many had entered when it arrived.
        private long connections;
        // Null until another write waits for this one.
        private CompletableFuture<Void> settled;

        private Write(Connection connection, long number, long offsetBytes, long endBytes) {
            this.connection = connection;
            this.number = number;
            this.offsetBytes = offsetBytes;
            this.endBytes = endBytes;
        }

        private boolean isIndexed() {
            return endBytes - offsetBytes <= MAX_INDEXED_BYTES;
        }
    }

    private static final Comparator<Write> BY_OFFSET =
            Comparator.<Write>comparingLong(write -> write.offsetBytes)
                    .thenComparingLong(write -> write.number);

    private final TreeSet<Write> underWay = new TreeSet<>(BY_OFFSET);
    private final List<Write> longOnes = new ArrayList<>();
    private long lastNumber;
    private long lastWriteNanos;
    private long connections;
    // Null until there is a second connection.
    private LatestWrites latest;

    /** The volume as one connection is to use it. */
    synchronized VolumeIo connect(VolumeIo volume, ClientPresence client) {
        if (++connections == 2) {
            latest = new LatestWrites();
        }
        return new Connection(volume, client);
    }

    private synchronized Write begin(Connection connection, long offsetBytes, long lengthBytes) {
        Write write = new Write(connection, ++lastNumber, offsetBytes, offsetBytes + lengthBytes);
        if (connection.underWay < underWay.size() + longOnes.size()) {
            write.earlier = overlapping(write);
        }
        write.overtaken = latest != null && noteAmongOthers(write);
        lastWriteNanos = System.nanoTime();
        connection.underWay++;
        if (write.isIndexed()) {
            underWay.add(write);
        } else {
            longOnes.add(write);
        }
        return write;
    }

    /** Returns whether the write may have been overtaken. */
    private boolean noteAmongOthers(Write write) {
        Connection own = write.connection;
        latest.add(write.number, own.id, write.offsetBytes, write.endBytes);
        // A new session may be a restarted guest, which also relies on what it has only read.
        boolean overtaken =
                own.knownConnections != connections
                        || own.wasOvertakenInHandshake()
                        || latest.mayOverlap(write.number, own.knownNumber);
        if (!overtaken && own.knownNumber == write.number - 1) {
            own.knownNumber = write.number;
        }
        write.connections = connections;
        return overtaken;
    }

    /** Not before the proof: a closed connection still delivers the writes before its DISC. */
    private synchronized void confirmed(Write write) {
        Connection own = write.connection;
        own.knownNumber = Math.max(own.knownNumber, write.number);
        own.knownConnections = Math.max(own.knownConnections, write.connections);
        own.precedingWriteNanos = OptionalLong.empty();
    }

    private List<CompletableFuture<Void>> overlapping(Write write) {
        List<CompletableFuture<Void>> found = new ArrayList<>(0);
        long first = write.offsetBytes - MAX_INDEXED_BYTES;
        underWay.subSet(new Write(null, 0, first, first), new Write(null, 0, write.endBytes, 0))
                .forEach(other -> addIfInTheWay(other, write, found));
        longOnes.forEach(other -> addIfInTheWay(other, write, found));
        return found;
    }

    private static void addIfInTheWay(
            Write other, Write write, List<CompletableFuture<Void>> found) {
        if (other.connection != write.connection
                && other.offsetBytes < write.endBytes
                && write.offsetBytes < other.endBytes) {
            if (other.settled == null) {
                other.settled = new CompletableFuture<>();
            }
            found.add(other.settled);
        }
    }

    private void end(Write write) {
        CompletableFuture<Void> awaited;
        synchronized (this) {
            write.connection.underWay--;
            if (write.isIndexed()) {
                underWay.remove(write);
            } else {
                longOnes.remove(write);
            }
            awaited = write.settled;
        }
        if (awaited != null) {
            awaited.complete(null);
        }
    }

    private final class Connection extends ForwardingVolume {
        private final ClientPresence client;
        private final long id;
        // Guarded by the order, as all below.
        private int underWay;
        // The client has outlived the other connections' writes, and their beginnings, up to these.
        private long knownNumber = lastNumber;
        private long knownConnections = connections;
        // The volume's last write before this connection entered; empty after a proof.
        private OptionalLong precedingWriteNanos =
                lastNumber == 0 ? OptionalLong.empty() : OptionalLong.of(lastWriteNanos);

        private Connection(VolumeIo volume, ClientPresence client) {
            super(volume);
            this.client = client;
            this.id = connections;
        }

        private Connection(VolumeIo volume, Connection unused) {
            super(volume);
            this.client = unused.client;
            this.id = unused.id;
            this.knownNumber = unused.knownNumber;
            this.knownConnections = unused.knownConnections;
            this.precedingWriteNanos = unused.precedingWriteNanos;
        }

        /** To be used in place of this connection, before its first request. */
        @Override
        public VolumeIo forRequester(Requester requester) {
            synchronized (WriteOrder.this) {
                return new Connection(volume.forRequester(requester), this);
            }
        }

        /** A client may send requests without waiting for the end of its handshake. */
        private boolean wasOvertakenInHandshake() {
            return precedingWriteNanos.isPresent()
                    && precedingWriteNanos.getAsLong() - client.connectedNanos() > 0;
        }

        /**
         * @param data released if the write never starts
         */
        private CompletableFuture<Void> inOrder(
                long offsetBytes,
                long lengthBytes,
                ByteBuf data,
                Supplier<CompletableFuture<Void>> start) {
            Write write = begin(this, offsetBytes, lengthBytes);
            CompletableFuture<Void> ready =
                    CompletableFuture.allOf(write.earlier.toArray(CompletableFuture<?>[]::new));
            if (write.overtaken) {
                ready = CompletableFuture.allOf(ready, confirmOrRelease(write, data));
            }
            return ready.thenCompose(settled -> start.get())
                    .whenComplete((done, failure) -> end(write));
        }

        private CompletableFuture<Void> confirmOrRelease(Write write, ByteBuf data) {
            return client.confirm()
                    .whenComplete(
                            (there, gone) -> {
                                if (gone == null) {
                                    confirmed(write);
                                } else {
                                    data.release();
                                }
                            });
        }

        @Override
        public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
            return inOrder(
                    offsetBytes, data.readableBytes(), data, () -> volume.write(offsetBytes, data));
        }

        @Override
        public CompletableFuture<Void> writeZeroes(
                long offsetBytes, long lengthBytes, boolean keepAllocated) {
            return inOrder(
                    offsetBytes,
                    lengthBytes,
                    Unpooled.EMPTY_BUFFER,
                    () -> volume.writeZeroes(offsetBytes, lengthBytes, keepAllocated));
        }

        @Override
        public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
            return inOrder(
                    offsetBytes,
                    lengthBytes,
                    Unpooled.EMPTY_BUFFER,
                    () -> volume.discard(offsetBytes, lengthBytes));
        }
    }
}
