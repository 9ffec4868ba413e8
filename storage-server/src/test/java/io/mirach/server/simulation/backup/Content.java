package io.mirach.server.simulation.backup;

import io.mirach.model.Block;
import java.nio.ByteBuffer;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** The bytes of a volume or snapshot. Blocks of zeroes are left out. */
record Content(long sizeBytes, PSortedMap<Long, ByteBuffer> blocks) {
    static final Content EMPTY = new Content(0, TreePMap.empty());
    private static final ByteBuffer ZEROES = ByteBuffer.allocate(Block.BYTES);

    ByteBuffer block(long index) {
        return blocks.getOrDefault(index, ZEROES).duplicate();
    }

    Content with(long index, ByteBuffer bytes) {
        return new Content(
                sizeBytes, bytes.equals(ZEROES) ? blocks.minus(index) : blocks.plus(index, bytes));
    }

    /** With a block that repeats a number. */
    Content stamped(long index, long stamp) {
        ByteBuffer bytes = ByteBuffer.allocate(Block.BYTES);
        while (bytes.hasRemaining()) {
            bytes.putLong(stamp);
        }
        return with(index, bytes.flip());
    }

    Content cleared(long firstBlock, long endBlock) {
        return new Content(
                sizeBytes, blocks.minusAll(blocks.subMap(firstBlock, endBlock).keySet()));
    }

    Content resized(long newSizeBytes) {
        return new Content(newSizeBytes, blocks.headMap(Block.indexOf(newSizeBytes)));
    }

    @Override
    public String toString() {
        return (sizeBytes >> 20)
                + " MiB "
                + blocks.keySet().stream()
                        .map(index -> index + ":" + block(index).getLong())
                        .toList();
    }
}
