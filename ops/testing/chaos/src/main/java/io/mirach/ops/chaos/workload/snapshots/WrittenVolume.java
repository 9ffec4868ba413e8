package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.ops.chaos.history.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What was written to a volume since it held an image, and when; judges whether another image is
 * what the volume held at one moment. Each block has one writer, who waits for each write. Times
 * are ticks, which count begins and ends in the order in which they were told. Thread-safe.
 */
final class WrittenVolume {
    private final int number;
    private final VolumeImage base;
    // All guarded by this. By block, in the order of writing.
    private final List<List<Write>> writes = new ArrayList<>();
    private long lastTick;

    /**
     * @param number unique in a run
     * @param base what it held before
     */
    WrittenVolume(int number, VolumeImage base) {
        this.number = number;
        this.base = base;
        for (int block = 0; block < base.blocks(); block++) {
            writes.add(new ArrayList<>());
        }
    }

    /** A write that was begun. Guarded by the volume. */
    static final class Write {
        private final int block;
        private final long value;
        private final long startTick;
        // By when it had taken effect.
        private long endTick = Operation.NEVER;

        private Write(int block, long value, long startTick) {
            this.block = block;
            this.value = value;
            this.startTick = startTick;
        }

        int block() {
            return block;
        }

        long value() {
            return value;
        }
    }

    int blocks() {
        return base.blocks();
    }

    /** Names a block of this volume among all that are written in a run. */
    long register(int block) {
        return (long) number * base.blocks() + block;
    }

    long base(int block) {
        return base.value(block);
    }

    /** Now. */
    synchronized long tick() {
        return ++lastTick;
    }

    /** Before it is sent. */
    synchronized Write begin(int block, long value) {
        Write write = new Write(block, value, ++lastTick);
        writes.get(block).add(write);
        return write;
    }

    /** It was acknowledged, or found. */
    synchronized void done(Write write) {
        write.endTick = Math.min(write.endTick, ++lastTick);
    }

    /**
     * It never takes effect.
     *
     * @return whether that can be: no image had it
     */
    synchronized boolean undone(Write write) {
        writes.get(write.block).remove(write);
        return write.endTick == Operation.NEVER;
    }

    /** What a block holds, unless a write of it is under way. */
    synchronized long value(int block) {
        List<Write> all = writes.get(block);
        return all.isEmpty() ? base.value(block) : all.get(all.size() - 1).value;
    }

    /** What it holds while no write is under way. */
    synchronized VolumeImage image() {
        long[] values = new long[base.blocks()];
        for (int block = 0; block < values.length; block++) {
            values[block] = value(block);
        }
        return VolumeImage.of(values);
    }

    /**
     * Why an image is not what the volume held at some moment between two ticks; empty if it may
     * be. A moment has every write that had ended before it, and none that began after it: so with
     * a write, everything that was acknowledged before that one was sent.
     */
    synchronized Optional<String> whyNoMoment(VolumeImage image, long fromTick, long toTick) {
        long after = fromTick;
        String begun = "it was asked for";
        long before = toTick;
        String ended = "it was there";
        for (int block = 0; block < image.blocks(); block++) {
            List<Write> all = writes.get(block);
            int newest = indexOf(all, image.value(block));
            if (newest < 0 && image.value(block) != base.value(block)) {
                return Optional.of(
                        "block %d holds %d, which was not written there"
                                .formatted(block, image.value(block)));
            }
            if (newest >= 0 && all.get(newest).startTick > after) {
                after = all.get(newest).startTick;
                begun = "value %d of block %d was sent".formatted(image.value(block), block);
            }
            if (newest + 1 < all.size() && all.get(newest + 1).endTick < before) {
                Write missing = all.get(newest + 1);
                before = missing.endTick;
                ended = "value %d of block %d was acknowledged".formatted(missing.value, block);
            }
        }
        if (after >= before) {
            return Optional.of(
                    "it is of a moment after "
                            + begun
                            + ", and before "
                            + ended
                            + ", which was earlier");
        }
        hadTakenEffect(image, toTick);
        return Optional.empty();
    }

    private void hadTakenEffect(VolumeImage image, long tick) {
        for (int block = 0; block < image.blocks(); block++) {
            List<Write> all = writes.get(block);
            int newest = indexOf(all, image.value(block));
            if (newest >= 0) {
                Write write = all.get(newest);
                write.endTick = Math.min(write.endTick, tick);
            }
        }
    }

    /** -1 if there is none. */
    private static int indexOf(List<Write> all, long value) {
        int index = all.size() - 1;
        while (index >= 0 && all.get(index).value != value) {
            index--;
        }
        return index;
    }
}
