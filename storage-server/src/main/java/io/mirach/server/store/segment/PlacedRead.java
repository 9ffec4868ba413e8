package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.SegmentGoneException;
import io.netty.buffer.ByteBuf;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads blocks from their segments into one buffer, and verifies them. Confined to one thread. */
public final class PlacedRead {
    private static final int MAX_RUN_BLOCKS = ReadBatch.MAX_BYTES / Block.BYTES;

    /** Blocks that lie one behind the other, in the segment and in the buffer. */
    private record Run(List<PlacedBlock> blocks, ReadBatch.@Nullable Piece piece) {}

    private final KeptSegments segments;
    private final ByteBuf into;
    private final List<Run> runs = new ArrayList<>();

    /**
     * Adds the blocks to a batch, which is to run before {@link #finish}.
     *
     * @param into borrowed until then
     */
    public PlacedRead(
            KeptSegments segments, List<PlacedBlock> blocks, ByteBuf into, ReadBatch batch) {
        this.segments = segments;
        this.into = into;
        for (int from = 0; from < blocks.size(); ) {
            PlacedBlock first = blocks.get(from);
            int count = 1;
            while (count < Math.min(MAX_RUN_BLOCKS, blocks.size() - from)
                    && first.place().isFollowedBy(blocks.get(from + count).place(), count)
                    && blocks.get(from + count).index() == first.index() + count * Block.BYTES) {
                count++;
            }
            runs.add(
                    new Run(
                            blocks.subList(from, from + count),
                            segments.ask(first.place(), count, into, first.index(), batch)));
            from += count;
        }
    }

    /** The same with a batch of its own, to the end. */
    public static void now(KeptSegments segments, List<PlacedBlock> blocks, ByteBuf into) {
        ReadBatch batch = new ReadBatch();
        PlacedRead read = new PlacedRead(segments, blocks, into, batch);
        batch.run();
        read.finish();
    }

    /**
     * Reads what the batch did not bring.
     *
     * @throws DamagedBlockException of the first block that is not intact
     */
    public void finish() {
        for (Run run : runs) {
            boolean whole =
                    (run.piece != null && run.piece.isRead())
                            || read(run.blocks.get(0), run.blocks.size());
            for (PlacedBlock each : run.blocks) {
                // One by one, to name the block that needs repair.
                if (!whole && !read(each, 1)) {
                    throw new DamagedBlockException(
                            each.layer(), each.block(), "cannot be read in the log");
                }
                if (Checksum.of(into, each.index(), Block.BYTES) != each.place().crc()) {
                    throw new DamagedBlockException(
                            each.layer(), each.block(), "fails its checksum");
                }
            }
        }
    }

    private boolean read(PlacedBlock first, int count) {
        try {
            return segments.read(first.place(), count, into, first.index());
        } catch (NoSuchFileException e) {
            throw new SegmentGoneException(first.layer(), first.block());
        }
    }
}
