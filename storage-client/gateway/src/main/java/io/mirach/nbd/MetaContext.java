package io.mirach.nbd;

import io.mirach.client.VolumeIo;
import io.mirach.model.BlockRange;
import io.mirach.nbd.ExportDescription.DirtyBitmap;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A metadata context: something that BLOCK_STATUS tells of the blocks of an export. */
sealed interface MetaContext {
    /** Blocks that are in the same state. */
    record Run(BlockRange blocks, int state) {}

    /**
     * What one context says of a range.
     *
     * @param coveredEndBlock it holds for blocks below this one
     * @param runs ascending and disjoint
     */
    record Status(long coveredEndBlock, int stateElsewhere, List<Run> runs) {
        static Status of(
                long coveredEndBlock, int stateElsewhere, List<BlockRange> blocks, int state) {
            List<Run> runs = blocks.stream().map(range -> new Run(range, state)).toList();
            return new Status(coveredEndBlock, stateElsewhere, runs);
        }
    }

    /** As clients select it. */
    String name();

    CompletableFuture<Status> ask(VolumeIo volume, long offsetBytes, long lengthBytes, int maxRuns);

    /** {@code base:allocation}: which blocks are holes. */
    record Allocation() implements MetaContext {
        static final String NAME = "base:allocation";

        @Override
        public String name() {
            return NAME;
        }

        @Override
        public CompletableFuture<Status> ask(
                VolumeIo volume, long offsetBytes, long lengthBytes, int maxRuns) {
            return volume.allocation(offsetBytes, lengthBytes, maxRuns)
                    .thenApply(
                            told ->
                                    Status.of(
                                            told.coveredEndBlock(),
                                            NbdProtocol.STATE_HOLE | NbdProtocol.STATE_ZERO,
                                            told.allocated(),
                                            0));
        }
    }

    /**
     * {@code qemu:dirty-bitmap:SNAPSHOT}: which blocks may differ from a snapshot. The form is
     * QEMU's (docs/interop/nbd.txt), so that backup programs made for it work here.
     */
    record Dirty(DirtyBitmap bitmap) implements MetaContext {
        static final String PREFIX = "qemu:dirty-bitmap:";

        @Override
        public String name() {
            return PREFIX + bitmap.name();
        }

        @Override
        public CompletableFuture<Status> ask(
                VolumeIo volume, long offsetBytes, long lengthBytes, int maxRuns) {
            return volume.changes(bitmap.snapshotId(), offsetBytes, lengthBytes, maxRuns)
                    .thenApply(
                            told ->
                                    Status.of(
                                            told.coveredEndBlock(),
                                            0,
                                            told.changed(),
                                            NbdProtocol.STATE_DIRTY));
        }
    }

    /**
     * {@code qemu:allocation-depth}: 0 for a hole, {@link #OWN} for what was written since the
     * newest snapshot below, {@link #INHERITED} for what comes from there.
     */
    record Depth() implements MetaContext {
        static final String NAME = "qemu:allocation-depth";
        private static final int OWN = 1;
        private static final int INHERITED = 2;

        @Override
        public String name() {
            return NAME;
        }

        @Override
        public CompletableFuture<Status> ask(
                VolumeIo volume, long offsetBytes, long lengthBytes, int maxRuns) {
            // Each run of one may part a run of the other.
            int runsOfEach = Math.max(1, maxRuns / 4);
            return volume.allocation(offsetBytes, lengthBytes, runsOfEach)
                    .thenCombine(
                            volume.ownBlocks(offsetBytes, lengthBytes, runsOfEach),
                            Depth::combined);
        }

        private static Status combined(VolumeIo.Allocation allocation, VolumeIo.Changes own) {
            List<Run> runs = new ArrayList<>();
            Iterator<BlockRange> written = own.changed().iterator();
            BlockRange next = written.hasNext() ? written.next() : null;
            for (BlockRange allocated : allocation.allocated()) {
                long position = allocated.firstBlock();
                while (position < allocated.endBlock()) {
                    while (next != null && next.endBlock() <= position) {
                        next = written.hasNext() ? written.next() : null;
                    }
                    boolean isOwn = next != null && next.firstBlock() <= position;
                    long end = allocated.endBlock();
                    if (next != null) {
                        end = Math.min(end, isOwn ? next.endBlock() : next.firstBlock());
                    }
                    runs.add(
                            new Run(
                                    new BlockRange(position, end - position),
                                    isOwn ? OWN : INHERITED));
                    position = end;
                }
            }
            return new Status(
                    Math.min(allocation.coveredEndBlock(), own.coveredEndBlock()), 0, runs);
        }
    }

    /** Everything that an export has to tell, in the order shown. */
    static List<MetaContext> of(ExportDescription export) {
        List<MetaContext> contexts = new ArrayList<>();
        contexts.add(new Allocation());
        contexts.add(new Depth());
        export.bitmaps().forEach(bitmap -> contexts.add(new Dirty(bitmap)));
        return contexts;
    }
}
