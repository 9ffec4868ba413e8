package io.mirach.transfer;

import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.protocol.FutureFailure;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Runs of blocks, ascending and disjoint, fetched as they are needed. Confined to one thread. */
public interface Runs {
    /** Null after the last one. */
    @Nullable BlockRange next() throws InterruptedException;

    /**
     * What may differ between two versions of a volume, within a range and the size of {@code to}.
     *
     * @param from empty: nothing but zeroes
     */
    static Runs changed(Optional<OpenSnapshot> from, VolumeIo to, BlockRange within) {
        long end = Math.min(within.endBlock(), Block.indexOf(to.sizeBytes()));
        return new Runs() {
            private static final int PAGE_RUNS = 4_096;

            private Iterator<BlockRange> page = Collections.emptyIterator();
            private long pageStart;
            private long pageEnd = within.firstBlock();

            @Override
            public @Nullable BlockRange next() throws InterruptedException {
                while (page.hasNext() || pageEnd < end) {
                    if (!page.hasNext()) {
                        ask();
                        continue;
                    }
                    BlockRange run = page.next();
                    long first = Math.max(run.firstBlock(), pageStart);
                    long count = Math.min(run.endBlock(), pageEnd) - first;
                    if (count > 0) {
                        return new BlockRange(first, count);
                    }
                }
                return null;
            }

            private void ask() throws InterruptedException {
                pageStart = pageEnd;
                long offset = pageStart * Block.BYTES;
                long length = (end - pageStart) * Block.BYTES;
                if (from.isPresent()) {
                    VolumeIo.Changes told =
                            FutureFailure.await(
                                    to.differences(from.get().id(), offset, length, PAGE_RUNS));
                    page = told.changed().iterator();
                    pageEnd = Math.min(end, told.coveredEndBlock());
                } else {
                    VolumeIo.Allocation told =
                            FutureFailure.await(to.allocation(offset, length, PAGE_RUNS));
                    page = told.allocated().iterator();
                    pageEnd = Math.min(end, told.coveredEndBlock());
                }
            }
        };
    }

    static Runs allocated(VolumeIo version, BlockRange within) {
        return changed(Optional.empty(), version, within);
    }

    /** The blocks that are in either. */
    static Runs union(Runs one, Runs other) throws InterruptedException {
        BlockRange firstOfOne = one.next();
        BlockRange firstOfOther = other.next();
        return new Runs() {
            private @Nullable BlockRange left = firstOfOne;
            private @Nullable BlockRange right = firstOfOther;

            @Override
            public @Nullable BlockRange next() throws InterruptedException {
                long first =
                        Math.min(
                                left == null ? Long.MAX_VALUE : left.firstBlock(),
                                right == null ? Long.MAX_VALUE : right.firstBlock());
                long end = first;
                while (true) {
                    if (left != null && left.firstBlock() <= end) {
                        end = Math.max(end, left.endBlock());
                        left = one.next();
                    } else if (right != null && right.firstBlock() <= end) {
                        end = Math.max(end, right.endBlock());
                        right = other.next();
                    } else {
                        return end == first ? null : new BlockRange(first, end - first);
                    }
                }
            }
        };
    }
}
