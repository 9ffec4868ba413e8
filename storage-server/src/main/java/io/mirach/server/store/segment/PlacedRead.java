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
import java.util.function.BiConsumer;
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

    /**
     * Reads and verifies. Blocks.
     *
     * @param damaged is told of each block that is not intact
     */
    public static void now(
            KeptSegments segments,
            List<PlacedBlock> blocks,
            ByteBuf into,
            BiConsumer<PlacedBlock, DamagedBlockException> damaged) {
        PlacedRead read = new PlacedRead(segments, blocks, into);
        read.fetch();
        read.finish(damaged);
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
        finish(
                (block, damage) -> {
                    throw damage;
                });
    }

    private void finish(BiConsumer<PlacedBlock, DamagedBlockException> damaged) {
        for (Run run : runs) {
            boolean whole = run.hasArrived() || readWhole(run);
            for (PlacedBlock each : run.blocks) {
                try {
                    verify(each, whole);
                } catch (DamagedBlockException e) {
                    damaged.accept(each, e);
                }
            }
        }
    }

    private boolean readWhole(Run run) {
        try {
            return segments.read(run.first.place(), run.blocks.size(), into, run.first.index());
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** What has not been read yet is read alone, to name the block that needs repair. */
    private void verify(PlacedBlock block, boolean isRead) {
        try {
            if (!isRead && !segments.read(block.place(), 1, into, block.index())) {
                throw new DamagedBlockException(
                        block.layer(), block.block(), "cannot be read in the log");
            }
        } catch (NoSuchFileException e) {
            throw new SegmentGoneException(block.layer(), block.block());
        }
        if (Checksum.of(into, block.index(), Block.BYTES) != block.place().crc()) {
            throw new DamagedBlockException(block.layer(), block.block(), "fails its checksum");
        }
    }
}
