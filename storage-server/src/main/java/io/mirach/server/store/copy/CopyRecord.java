package io.mirach.server.store.copy;

import io.mirach.raft.LogPosition;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.RecordFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Optional;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * How far a copy in place is.
 *
 * <pre>
 * u8  format (1)
 * u8  1 if mixed
 * u64 since, u64 noted
 * varint layer, varint extent of the cursor
 * u64 term, u64 index of the base
 * </pre>
 *
 * @param mixed whether the blocks are of several moments
 * @param since no value here has missed a write up to this entry
 * @param noted the same for the extents before the cursor
 * @param base where the last copy ended; NONE if none has
 */
public record CopyRecord(
        boolean mixed, long since, long noted, ExtentKey cursor, LogPosition base) {
    private static final int FORMAT = 1;

    /** Of a state that is that of one entry. */
    public static CopyRecord whole(long index, LogPosition base) {
        return new CopyRecord(false, index, index, ExtentKey.FIRST, base);
    }

    /** A round begins or goes on. A source that is behind brings values older than those here. */
    CopyRecord from(long sourceIndex) {
        long lowered = Math.min(since, sourceIndex);
        long goal = cursor.equals(ExtentKey.FIRST) ? sourceIndex : Math.min(noted, sourceIndex);
        return new CopyRecord(true, lowered, goal, cursor, base);
    }

    CopyRecord at(ExtentKey next) {
        return new CopyRecord(true, since, noted, next, base);
    }

    CopyRecord withSince(long index) {
        return new CopyRecord(mixed, index, noted, cursor, base);
    }

    CopyRecord ended() {
        return new CopyRecord(true, noted, noted, ExtentKey.FIRST, base);
    }

    /** Asks a source for the next round. */
    public byte[] request(Optional<LastChange> last) {
        return CopyMessages.bytes(
                out -> {
                    new CopyMessages.Start(since, cursor).encode(out);
                    last.ifPresent(change -> change.encode(out));
                });
    }

    public byte[] encode() {
        ByteBuf out = Unpooled.buffer();
        out.writeByte(FORMAT).writeBoolean(mixed).writeLong(since).writeLong(noted);
        cursor.encode(out);
        return ByteBufUtil.getBytes(out.writeLong(base.term()).writeLong(base.index()));
    }

    public static CopyRecord read(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        byte[] found = db.get(handle, options, ChunkKeys.copying());
        if (found == null) {
            return whole(-1, LogPosition.NONE);
        }
        return RecordFormat.decode(
                "copy",
                Unpooled.wrappedBuffer(found),
                FORMAT,
                in ->
                        new CopyRecord(
                                in.readBoolean(),
                                in.readLong(),
                                in.readLong(),
                                ExtentKey.decode(in),
                                new LogPosition(in.readLong(), in.readLong())));
    }

    /** Nothing of a mixed state may reach another replica or a digest. */
    static void requireUnmixed(RocksDB db, ColumnFamilyHandle handle, ReadOptions options)
            throws RocksDBException {
        if (read(db, handle, options).mixed()) {
            throw new StoreException("this replica is catching up, and has no whole state");
        }
    }
}
