package io.mirach.server.store.format;

import io.netty.buffer.ByteBuf;
import java.util.Comparator;
import org.jspecify.annotations.NullMarked;

/**
 * A place among all blocks of a family, in the order in which a move copies them.
 *
 * @param version a snapshot's id, or the number of a head
 */
@NullMarked
public record MoveCursor(long volume, long version, long block) implements Comparable<MoveCursor> {
    public static final MoveCursor START = new MoveCursor(0, 0, 0);
    public static final MoveCursor END = new MoveCursor(Long.MAX_VALUE, 0, 0);

    private static final Comparator<MoveCursor> ORDER =
            Comparator.comparingLong(MoveCursor::volume)
                    .thenComparingLong(MoveCursor::version)
                    .thenComparingLong(MoveCursor::block);

    public MoveCursor plus(long blocks) {
        return new MoveCursor(volume, version, block + blocks);
    }

    public boolean precedes(MoveCursor other) {
        return compareTo(other) < 0;
    }

    @Override
    public int compareTo(MoveCursor other) {
        return ORDER.compare(this, other);
    }

    public void encode(ByteBuf out) {
        out.writeLong(volume).writeLong(version).writeLong(block);
    }

    public static MoveCursor decode(ByteBuf in) {
        return new MoveCursor(in.readLong(), in.readLong(), in.readLong());
    }
}
