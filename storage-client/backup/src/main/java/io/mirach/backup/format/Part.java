package io.mirach.backup.format;

import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.transfer.Difference;
import java.io.IOException;
import java.util.Arrays;

/** One object of a piece: a list of ranges, and the blocks of those that hold data. */
public final class Part {
    static final int MAX_DATA_BYTES = 16 << 20;

    private static final int STEP_BYTES = 4 * Sealed.FRAME_BYTES;
    private static final int ZEROES_STEP_BYTES = 1 << 30;

    private final Sealed sealed;
    private final Ranges ranges;

    /** Fails with BACKUP_DAMAGED unless it is a part of that region. */
    public Part(Sealed sealed, BlockRange region) {
        this.sealed = sealed;
        byte[] list = new byte[Sealed.FRAME_BYTES];
        ranges = new Ranges(Arrays.copyOf(list, sealed.unpack(0, list, 0)));
        long dataBytes = ranges.dataBytes();
        if (!ranges.isSoundWithin(region)
                || dataBytes > MAX_DATA_BYTES
                || sealed.frames()
                        != 1 + (dataBytes + Sealed.FRAME_BYTES - 1) / Sealed.FRAME_BYTES) {
            throw Sealed.damaged(sealed.name(), "lists ranges that it cannot hold");
        }
    }

    public Ranges ranges() {
        return ranges;
    }

    /** Gives data in steps of up to 1 MiB, and zeroes in steps of up to 1 GiB. */
    public void giveTo(Difference.Sink sink) throws IOException, InterruptedException {
        byte[] step = new byte[Math.min(STEP_BYTES, (sealed.frames() - 1) * Sealed.FRAME_BYTES)];
        int dataBytes = (int) ranges.dataBytes();
        int givenBytes = 0;
        for (int i = 0; i < ranges.count(); i++) {
            long end = ranges.get(i).endBlock() * Block.BYTES;
            for (long offset = ranges.get(i).firstBlock() * Block.BYTES; offset < end; ) {
                int length = (int) Math.min(end - offset, ZEROES_STEP_BYTES);
                if (ranges.isData(i)) {
                    int at = givenBytes % STEP_BYTES;
                    if (at == 0) {
                        unpack(givenBytes, step, Math.min(STEP_BYTES, dataBytes - givenBytes));
                    }
                    length = Math.min(length, STEP_BYTES - at);
                    sink.data(offset, step, at, length);
                    givenBytes += length;
                } else {
                    sink.zeroes(offset, length);
                }
                offset += length;
            }
        }
    }

    private void unpack(int fromBytes, byte[] into, int lengthBytes) {
        for (int at = 0; at < lengthBytes; at += Sealed.FRAME_BYTES) {
            int frame = 1 + (fromBytes + at) / Sealed.FRAME_BYTES;
            if (sealed.unpack(frame, into, at) != Math.min(Sealed.FRAME_BYTES, lengthBytes - at)) {
                throw Sealed.damaged(sealed.name(), "has other blocks than it lists");
            }
        }
    }
}
