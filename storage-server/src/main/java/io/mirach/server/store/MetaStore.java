package io.mirach.server.store;

import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.GroupPosition;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;

/**
 * The meta group's state on this replica: keys and values, changed together with the log position
 * that changed them. It copies what it is given.
 *
 * <p>Threading: {@link #commit} and {@link #replace} by one thread at a time; everything else by
 * any thread, {@link #checkpoint} also during a commit. Every method may block on the disk, and
 * throws {@link StoreException} if the store failed.
 */
public final class MetaStore implements AutoCloseable {
    // The first byte of every key tells the store's own record from the caller's.
    private static final byte[] POSITION_KEY = {0};
    // Where an import began. Sorts before the caller's keys, so that releases without it skip it.
    private static final byte[] BASE_KEY = {0, 1};
    private static final byte CALLER_PREFIX = 1;

    private final ColumnFamily family;
    private final GroupPosition position;
    private volatile LogPosition base;

    MetaStore(ColumnFamily family) {
        this.family = family;
        this.position =
                new GroupPosition(
                        family, family.call("get", (db, handle) -> db.get(handle, POSITION_KEY)));
        this.base =
                GroupPosition.decode(
                        family.name(),
                        family.call("get", (db, handle) -> db.get(handle, BASE_KEY)));
    }

    /**
     * Where the state began that {@link #replace} brought; {@link LogPosition#NONE} if none did.
     */
    public LogPosition base() {
        return base;
    }

    /** The position of the newest commit; {@link LogPosition#NONE} in a new store. */
    public LogPosition appliedPosition() {
        return position.applied();
    }

    /** The newest position that a crash certainly leaves. */
    public LogPosition durablePosition() {
        return position.durable();
    }

    /** Bytes committed since the last checkpoint. */
    public long bytesSinceCheckpoint() {
        return position.bytesSinceCheckpoint();
    }

    /** Visits every key with its value, by the order of the keys' UTF-8 bytes, at one moment. */
    public void scanAll(BiConsumer<String, byte[]> visitor) {
        family.callWithSnapshot(
                "scan",
                (db, handle, atSnapshot) -> {
                    try (RocksIterator iterator = db.newIterator(handle, atSnapshot)) {
                        byte[] first = {CALLER_PREFIX};
                        for (iterator.seek(first); iterator.isValid(); iterator.next()) {
                            byte[] key = iterator.key();
                            visitor.accept(
                                    new String(key, 1, key.length - 1, StandardCharsets.UTF_8),
                                    iterator.value());
                        }
                        iterator.status();
                    }
                    return null;
                });
    }

    /**
     * Applies changes as a whole, together with the position. A key in both is put.
     *
     * @param newPosition behind which replay begins; must be beyond {@link #appliedPosition}
     */
    public void commit(
            Map<String, byte[]> puts, Collection<String> deletes, LogPosition newPosition) {
        try (WriteBatch batch = new WriteBatch()) {
            long size =
                    family.call(
                            "commit",
                            (db, handle) -> {
                                for (String key : deletes) {
                                    batch.delete(handle, encode(key));
                                }
                                for (Map.Entry<String, byte[]> put : puts.entrySet()) {
                                    batch.put(handle, encode(put.getKey()), put.getValue());
                                }
                                batch.put(handle, POSITION_KEY, GroupPosition.encode(newPosition));
                                return batch.getDataSize();
                            });
            position.commit(batch, newPosition, size);
        }
    }

    /**
     * Puts a whole state, as of a later position, in the place of what is here: all of it or none
     * survives a crash, and it is durable on return. No commit is under way.
     */
    public void replace(Iterator<Map.Entry<String, byte[]>> state, LogPosition newPosition) {
        try (WriteBatch batch = new WriteBatch()) {
            long size =
                    family.call(
                            "replace",
                            (db, handle) -> {
                                batch.deleteRange(
                                        handle,
                                        new byte[] {CALLER_PREFIX},
                                        new byte[] {CALLER_PREFIX + 1});
                                while (state.hasNext()) {
                                    Map.Entry<String, byte[]> put = state.next();
                                    batch.put(handle, encode(put.getKey()), put.getValue());
                                }
                                batch.put(handle, BASE_KEY, GroupPosition.encode(newPosition));
                                batch.put(handle, POSITION_KEY, GroupPosition.encode(newPosition));
                                return batch.getDataSize();
                            });
            position.commit(batch, newPosition, size);
        }
        base = newPosition;
        checkpoint();
    }

    /** Makes everything committed before the call durable; returns the position now durable. */
    public synchronized LogPosition checkpoint() {
        return position.checkpoint(() -> {});
    }

    /** See {@link ColumnFamily#whenUnreadable}. */
    public void whenUnreadable(Consumer<String> watcher) {
        family.whenUnreadable(watcher);
    }

    /** Closes this store, not the data dir. Waits for calls under way. Idempotent. */
    @Override
    public void close() {
        family.close();
    }

    private static byte[] encode(String key) {
        byte[] text = key.getBytes(StandardCharsets.UTF_8);
        byte[] encoded = new byte[text.length + 1];
        encoded[0] = CALLER_PREFIX;
        System.arraycopy(text, 0, encoded, 1, text.length);
        return encoded;
    }
}
