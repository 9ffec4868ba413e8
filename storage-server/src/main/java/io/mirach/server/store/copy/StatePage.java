package io.mirach.server.store.copy;

import io.mirach.server.store.format.ChunkKeys;
import io.netty.buffer.ByteBuf;

/**
 * A page of a group's state. In a backfill its entries are opaque. For a digest they are keys and
 * values as stored. First come the tables ({@link ChunkKeys}, types 2 to 6); then the extents in
 * the order of their keys, each as its record and the blocks and markers that the record names.
 *
 * <pre>
 * per entry: u8 length of the key, u16 length of the value, key, value
 * </pre>
 *
 * @param next the key to go on with; empty at the end
 * @param entries owned by whoever holds the page
 */
public record StatePage(byte[] next, ByteBuf entries) {
    static final int ENTRY_HEADER_BYTES = 3;

    static void put(ByteBuf entries, byte[] key, byte[] value) {
        entries.writeByte(key.length).writeShort(value.length).writeBytes(key).writeBytes(value);
    }

    static int size(byte[] key, byte[] value) {
        return ENTRY_HEADER_BYTES + key.length + value.length;
    }
}
