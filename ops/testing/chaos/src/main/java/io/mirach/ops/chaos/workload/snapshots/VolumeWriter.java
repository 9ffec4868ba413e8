package io.mirach.ops.chaos.workload.snapshots;

import io.mirach.ops.chaos.cluster.BlockDevice;
import io.mirach.ops.chaos.history.History;
import io.mirach.ops.chaos.history.Operation;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.RegisterValue;
import io.netty.buffer.Unpooled;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;

/**
 * Writes some blocks of a volume, one after the other, and reads any. Several may be at work on one
 * volume: what one of them sends after another one's write was acknowledged comes after it in every
 * snapshot. Confined to one thread.
 */
final class VolumeWriter {
    private static final int FLUSH_EVERY = 8;

    private final String name;
    private final WrittenVolume volume;
    private final int share;
    private final int shares;
    private final History history;
    private final Random random;
    // Sent and not acknowledged: it takes effect before the volume is used anew, or never.
    private Optional<WrittenVolume.Write> pending = Optional.empty();
    private Optional<History.Call> pendingCall = Optional.empty();

    /**
     * @param share of {@code shares}: it writes each block whose number leaves this remainder
     */
    VolumeWriter(
            String name,
            WrittenVolume volume,
            int share,
            int shares,
            History history,
            Random random) {
        this.name = name;
        this.volume = volume;
        this.share = share;
        this.shares = shares;
        this.history = history;
        this.random = random;
    }

    /**
     * After the volume was gone: compares all that this one wrote with what is there. Fails with
     * {@link PromiseBrokenException} if it is something else.
     */
    void recover(VolumeImage found) {
        pending.ifPresent(write -> settle(write, found.value(write.block())));
        pending = Optional.empty();
        pendingCall = Optional.empty();
        for (int block = share; block < volume.blocks(); block += shares) {
            if (found.value(block) != volume.value(block)) {
                throw broken(
                        "block %d holds %d, and written was %d"
                                .formatted(block, found.value(block), volume.value(block)));
            }
        }
    }

    private void settle(WrittenVolume.Write write, long found) {
        if (found == write.value()) {
            volume.done(write);
            pendingCall.ifPresent(History.Call::acknowledged);
        } else {
            if (!volume.undone(write)) {
                throw broken(
                        "block %d holds %d, and a snapshot had %d, which is newer"
                                .formatted(write.block(), found, write.value()));
            }
            pendingCall.ifPresent(History.Call::refused);
        }
    }

    private PromiseBrokenException broken(String what) {
        return new PromiseBrokenException(name + " found that " + what);
    }

    /** If it fails, there must be a recovery first. */
    void write(BlockDevice disk) throws InterruptedException {
        int block = share + shares * random.nextInt((volume.blocks() - share - 1) / shares + 1);
        History.Call call = history.beginWrite(name, 0, volume.register(block));
        WrittenVolume.Write write = volume.begin(block, call.value());
        pending = Optional.of(write);
        pendingCall = Optional.of(call);
        disk.write(block, RegisterValue.encode(block, call.value()).array(), random.nextBoolean());
        volume.done(write);
        call.acknowledged();
        pending = Optional.empty();
        pendingCall = Optional.empty();
        if (random.nextInt(FLUSH_EVERY) == 0) {
            disk.flush();
        }
    }

    /** Some block, perhaps another one's. */
    void read(BlockDevice disk) throws InterruptedException {
        int block = random.nextInt(volume.blocks());
        History.Call call = history.beginRead(name, 0, volume.register(block));
        OptionalLong value = RegisterValue.decode(block, Unpooled.wrappedBuffer(disk.read(block)));
        // What was there in the beginning was written elsewhere.
        call.returned(
                value.isPresent() && value.getAsLong() == volume.base(block)
                        ? OptionalLong.of(Operation.INITIAL)
                        : value);
    }
}
