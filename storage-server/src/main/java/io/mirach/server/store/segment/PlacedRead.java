package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.protocol.Checksum;
import io.mirach.server.store.direct.DirectFile;
import io.mirach.server.store.direct.ReadBatch;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.SegmentGoneException;
import io.netty.buffer.ByteBuf;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads blocks from their segments into one buffer, and verifies them. For one thread at a time.
 */
public final class PlacedRead {
    private static final int MAX_RUN_BLOCKS = ReadBatch.MAX_BYTES / Block.BYTES;

    /** Blocks that lie one behind the other, in the segment and in the buffer. */
    private static final class Run {
        private final List<PlacedBlock> blocks;
        private final PlacedBlock first;
        private @Nullable DirectFile file;
        private ReadBatch.@Nullable Piece piece;

        Run(List<PlacedBlock> blocks) {
            this.blocks = blocks;
            this.first = blocks.get(0);
        }

        boolean hasArrived() {
            return piece != null && piece.isRead();
        }
    }

    private final KeptSegments segments;
    private final ByteBuf into;
    private final List<Run> runs = new ArrayList<>();

    /**
     * @param into borrowed until {@link #finish}
     */
    public PlacedRead(KeptSegments segments, List<PlacedBlock> blocks, ByteBuf into) {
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
            runs.add(new Run(blocks.subList(from, from + count)));
            from += count;
        }
    }

    /** Reads and verifies. Blocks. */
    public static void now(KeptSegments segments, List<PlacedBlock> blocks, ByteBuf into) {
        PlacedRead read = new PlacedRead(segments, blocks, into);
        read.fetch();
        read.finish();
    }

    /**
     * Asks for what has not arrived, in a batch of its own. Blocks.
     *
     * @return how many disk reads that took
     */
    public int fetch() {
        ReadBatch batch = new ReadBatch();
        openFiles();
        addTo(batch);
        return batch.run();
    }

    /** Opens the segments that are still needed. Blocks. */
    public void openFiles() {
        for (Run run : runs) {
            run.file = run.hasArrived() ? null : segments.direct(run.first.place().segment());
        }
    }

    /** The same for an event loop; false unless all are open and take its reads. */
    public boolean findOpenFiles() {
        for (Run run : runs) {
            run.file = segments.directIfOpen(run.first.place().segment());
            if (run.file == null || !run.file.takesReadsOnLoop()) {
                return false;
            }
        }
        return true;
    }

    /** Asks for the blocks in those files. They must have ended before any further call. */
    public void addTo(ReadBatch batch) {
        for (Run run : runs) {
            if (run.file != null) {
                int bytes = run.blocks.size() * Block.BYTES;
                run.piece =
                        batch.add(
                                run.file,
                                run.first.place().offset(),
                                into.nioBuffer(run.first.index(), bytes));
            }
        }
    }

    /** Whether {@link #finish} needs no disk. */
    public boolean hasArrived() {
        for (Run run : runs) {
            if (!run.hasArrived()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Reads what the batch did not bring.
     *
     * @throws DamagedBlockException of the first block that is not intact
     */
    public void finish() {
        for (Run run : runs) {
            boolean whole = run.hasArrived() || read(run.first, run.blocks.size());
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
