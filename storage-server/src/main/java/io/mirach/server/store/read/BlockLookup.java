package io.mirach.server.store.read;

import io.mirach.model.LayerId;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.segment.LoggedStripes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.rocksdb.ByteBufferGetStatus;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Asks RocksDB for the blocks of one read: for their places in the log, and for the values of those
 * that have none. What it finds is of one moment.
 */
final class BlockLookup {
    private static final int STRIPE_BYTES =
            ChunkKeys.LOGGED_STRIPE_KEY_BYTES + LoggedStripe.MAX_BYTES;

    /**
     * What RocksDB answered for one block.
     *
     * @param place where the block lies in the log; null if it has a value, or is not found
     */
    record Found(Status.Code code, int sizeBytes, String detail, LoggedBlock place) {
        static Found inLog(LoggedBlock place) {
            return new Found(Status.Code.Ok, 0, "", place);
        }
    }

    private final RocksDB db;
    private final ColumnFamilyHandle handle;
    private final ReadOptions options;
    private final long firstBlock;
    private final long[] layers;
    private final int[] wanted;
    private final ObjLongConsumer<LoggedStripe> seen;

    /**
     * @param layers of the blocks from {@code firstBlock} on
     * @param wanted indexes of those that are no holes, ascending
     * @param seen is told of the stripes with places that were read, and their numbers
     */
    BlockLookup(
            RocksDB db,
            ColumnFamilyHandle handle,
            ReadOptions options,
            long firstBlock,
            long[] layers,
            int[] wanted,
            ObjLongConsumer<LoggedStripe> seen) {
        this.db = db;
        this.handle = handle;
        this.options = options;
        this.firstBlock = firstBlock;
        this.layers = layers;
        this.wanted = wanted;
        this.seen = seen;
    }

    private long layer(int k) {
        return layers[wanted[k]];
    }

    private long block(int k) {
        return firstBlock + wanted[k];
    }

    /**
     * One answer for each wanted block.
     *
     * @param values gets the k-th one's value at k times {@link BlockValue#BYTES}
     */
    List<Found> find(ByteBuf values) throws RocksDBException {
        ByteBuf keys = values.alloc().directBuffer(wanted.length * ChunkKeys.BLOCK_KEY_BYTES);
        try {
            for (int k = 0; k < wanted.length; k++) {
                keys.writeLong(layer(k)).writeLong(block(k));
            }
            Found only = wanted.length == 1 ? findOne(keys, values) : null;
            return only == null ? findAll(keys, values) : List.of(only);
        } finally {
            keys.release();
        }
    }

    /**
     * The commonest read; a multi-get of one block costs a quarter more.
     *
     * @return null if it is a hole, or got a value between the two looks
     */
    private Found findOne(ByteBuf key, ByteBuf value) throws RocksDBException {
        try {
            int size =
                    db.get(handle, options, key.nioBuffer(), value.nioBuffer(0, BlockValue.BYTES));
            if (size != RocksDB.NOT_FOUND) {
                return new Found(Status.Code.Ok, size, "", null);
            }
        } catch (RocksDBException e) {
            if (e.getStatus() == null) {
                throw e;
            }
            return new Found(e.getStatus().getCode(), 0, e.getMessage(), null);
        }
        long number = LoggedStripe.number(block(0));
        LoggedStripe stripe = LoggedStripes.read(db, handle, options, layer(0), number);
        LoggedBlock place = stripe.place(block(0));
        if (place == null) {
            return null;
        }
        seen.accept(stripe, number);
        return Found.inLog(place);
    }

    /**
     * First the places alone: one record has those of 32 blocks, while each value that is not there
     * costs a search. Then places and values together, until a value was asked for wherever a place
     * is missing.
     */
    private List<Found> findAll(ByteBuf keys, ByteBuf values) throws RocksDBException {
        Stripes stripes = new Stripes(keys.alloc());
        try {
            BitSet asked = new BitSet(wanted.length);
            // A single block was just seen to have no place.
            asked.set(0, wanted.length == 1);
            List<ByteBufferGetStatus> got;
            do {
                got = get(asked, keys, values, stripes);
            } while (stripes.addUnplaced(asked));
            List<Found> found = new ArrayList<>(wanted.length);
            Iterator<ByteBufferGetStatus> answers = got.iterator();
            for (int k = 0; k < wanted.length; k++) {
                found.add(
                        asked.get(k)
                                ? found(k, answers.next(), stripes.place(k))
                                : Found.inLog(stripes.place(k)));
            }
            return found;
        } finally {
            stripes.release();
        }
    }

    /** Reads all stripes, and the values that are asked for; returns what became of the latter. */
    private List<ByteBufferGetStatus> get(
            BitSet asked, ByteBuf keys, ByteBuf values, Stripes stripes) throws RocksDBException {
        int count = asked.cardinality();
        List<ByteBuffer> keyParts = new ArrayList<>(count + stripes.count);
        List<ByteBuffer> valueParts = new ArrayList<>(count + stripes.count);
        for (int k = asked.nextSetBit(0); k >= 0; k = asked.nextSetBit(k + 1)) {
            keyParts.add(keys.nioBuffer(k * ChunkKeys.BLOCK_KEY_BYTES, ChunkKeys.BLOCK_KEY_BYTES));
            valueParts.add(values.nioBuffer(k * BlockValue.BYTES, BlockValue.BYTES));
        }
        stripes.ask(keyParts, valueParts);
        List<ByteBufferGetStatus> got =
                db.multiGetByteBuffers(options, List.of(handle), keyParts, valueParts);
        stripes.answered(got.subList(count, got.size()));
        return got.subList(0, count);
    }

    private Found found(int k, ByteBufferGetStatus got, LoggedBlock place) {
        Status.Code code = got.status.getCode();
        if (place == null) {
            return new Found(code, got.requiredSize, got.status.getState(), null);
        }
        if (code != Status.Code.NotFound) {
            throw new DamagedBlockException(new LayerId(layer(k)), block(k), "is stored twice");
        }
        return Found.inLog(place);
    }

    /** The records of the stripes that the wanted blocks are in. */
    private final class Stripes {
        private final int[] indexes = new int[wanted.length];
        private final long[] layerOf = new long[wanted.length];
        private final long[] numbers = new long[wanted.length];
        private int count;
        // For each, its key and room for its record.
        private final ByteBuf parts;
        private final LoggedStripe[] stripes;

        Stripes(ByteBufAllocator allocator) {
            for (int k = 0; k < wanted.length; k++) {
                long number = LoggedStripe.number(block(k));
                if (count == 0 || layerOf[count - 1] != layer(k) || numbers[count - 1] != number) {
                    layerOf[count] = layer(k);
                    numbers[count++] = number;
                }
                indexes[k] = count - 1;
            }
            stripes = new LoggedStripe[count];
            parts = allocator.directBuffer(count * STRIPE_BYTES);
        }

        void ask(List<ByteBuffer> keys, List<ByteBuffer> values) {
            for (int i = 0; i < count; i++) {
                byte[] key = ChunkKeys.loggedStripe(layerOf[i], numbers[i]);
                parts.setBytes(i * STRIPE_BYTES, key);
                keys.add(parts.nioBuffer(i * STRIPE_BYTES, key.length));
                values.add(parts.nioBuffer(i * STRIPE_BYTES + key.length, LoggedStripe.MAX_BYTES));
            }
        }

        void answered(List<ByteBufferGetStatus> got) throws RocksDBException {
            for (int i = 0; i < count; i++) {
                Status status = got.get(i).status;
                stripes[i] =
                        switch (status.getCode()) {
                            case Ok -> LoggedStripe.decode(numbers[i], got.get(i).value);
                            case NotFound -> null;
                            default -> throw new RocksDBException(status);
                        };
                if (stripes[i] != null) {
                    seen.accept(stripes[i], numbers[i]);
                }
            }
        }

        /** Where the k-th wanted block lies in the log; null if it does not. */
        LoggedBlock place(int k) {
            LoggedStripe stripe = stripes[indexes[k]];
            return stripe == null ? null : stripe.place(block(k));
        }

        /** Adds the wanted blocks that have no place; returns whether any is new. */
        boolean addUnplaced(BitSet blocks) {
            int before = blocks.cardinality();
            for (int k = 0; k < wanted.length; k++) {
                if (place(k) == null) {
                    blocks.set(k);
                }
            }
            return blocks.cardinality() > before;
        }

        void release() {
            parts.release();
        }
    }
}
