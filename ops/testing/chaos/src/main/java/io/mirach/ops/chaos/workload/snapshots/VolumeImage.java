package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.model.Block;
import io.mirach.ops.chaos.history.Operation;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.RegisterValue;
import io.mirach.ops.chaos.workload.NbdDisk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/** All that a volume holds: of each block the value that was written there. Immutable. */
final class VolumeImage {
    private final long[] values;

    private VolumeImage(long[] values) {
        this.values = values;
    }

    /** Nothing was ever written. */
    static VolumeImage empty(int blocks) {
        return new VolumeImage(new long[blocks]);
    }

    static VolumeImage of(long... values) {
        return new VolumeImage(values.clone());
    }

    /**
     * Of all bytes of the volume. Fails with {@link PromiseBrokenException} if a block is torn or
     * belongs elsewhere.
     *
     * @param name of the volume, for people
     */
    private static VolumeImage decode(String name, byte[] content) {
        long[] values = new long[content.length / Block.BYTES];
        ByteBuf all = Unpooled.wrappedBuffer(content);
        for (int block = 0; block < values.length; block++) {
            OptionalLong value =
                    RegisterValue.decode(block, all.slice(block * Block.BYTES, Block.BYTES));
            if (value.isEmpty()) {
                throw new PromiseBrokenException(
                        "block " + block + " of " + name + " is torn or misplaced");
            }
            values[block] = value.getAsLong();
        }
        return new VolumeImage(values);
    }

    /**
     * Reads so many blocks of a disk; fails as {@link #decode} does.
     *
     * @param name of the volume, for people
     */
    static VolumeImage read(NbdDisk disk, String name, int blocks) throws InterruptedException {
        return decode(name, disk.readAll(blocks));
    }

    int blocks() {
        return values.length;
    }

    /** {@link Operation#INITIAL} if none was ever written. */
    long value(int block) {
        return values[block];
    }

    int writtenBlocks() {
        return (int) LongStream.of(values).filter(value -> value != Operation.INITIAL).count();
    }

    /** Where the two differ, for people; some blocks of them. */
    String differences(VolumeImage other) {
        StringBuilder found = new StringBuilder();
        int count = 0;
        for (int block = 0; block < values.length; block++) {
            if (values[block] != other.values[block] && count++ < 5) {
                found.append(
                        " block %d: %d, %d;".formatted(block, values[block], other.values[block]));
            }
        }
        return count + " blocks differ:" + found;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof VolumeImage image && Arrays.equals(values, image.values);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(values);
    }
}
