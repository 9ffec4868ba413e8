package io.mirach.server.store.copy;

import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.Varint;
import io.netty.buffer.ByteBuf;

/** An extent of a layer. Ordered as their records are. */
public record ExtentKey(long layer, long extent) implements Comparable<ExtentKey> {
    /** Before all extents. */
    public static final ExtentKey FIRST = new ExtentKey(0, 0);

    /** Behind all extents. */
    static final ExtentKey END = new ExtentKey(Long.MAX_VALUE, Long.MAX_VALUE);

    ExtentKey next() {
        return new ExtentKey(layer, extent + 1);
    }

    boolean isBefore(ExtentKey other) {
        return compareTo(other) < 0;
    }

    byte[] recordKey() {
        return ChunkKeys.extent(layer, extent);
    }

    void encode(ByteBuf out) {
        Varint.write(out, layer);
        Varint.write(out, extent);
    }

    static ExtentKey decode(ByteBuf in) {
        return new ExtentKey(Varint.read(in), Varint.read(in));
    }

    @Override
    public int compareTo(ExtentKey other) {
        return layer == other.layer
                ? Long.compare(extent, other.extent)
                : Long.compare(layer, other.layer);
    }
}
