package io.mirach.protocol.data;

import io.mirach.model.BlockRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Allocated runs of the asked range, or those that were changed, ascending and disjoint.
 *
 * @param coveredEndBlock the answer holds for blocks below it; less than the asked end if there
 *     were too many runs
 */
public record BlockStatusReply(long coveredEndBlock, List<BlockRange> allocated) {
    /** The most runs in one reply: 1 MiB of them. */
    public static final int MAX_RUNS = 1 << 16;

    public BlockStatusReply {
        allocated = List.copyOf(allocated);
    }

    /**
     * The answers of all placement groups that hold a part of a range as one: the runs joined where
     * they touch, up to where every answer holds and no more than {@code maxRuns} of them.
     */
    public static BlockStatusReply merge(
            BlockRange range, int maxRuns, List<BlockStatusReply> replies) {
        long coveredEnd = range.endBlock();
        List<BlockRange> runs = new ArrayList<>();
        for (BlockStatusReply reply : replies) {
            coveredEnd = Math.min(coveredEnd, reply.coveredEndBlock());
            runs.addAll(reply.allocated());
        }
        runs.sort(Comparator.comparingLong(BlockRange::firstBlock));
        List<BlockRange> merged = new ArrayList<>();
        for (BlockRange run : runs) {
            long first = Math.max(run.firstBlock(), range.firstBlock());
            long end = Math.min(run.endBlock(), coveredEnd);
            if (first >= end) {
                continue;
            }
            int last = merged.size() - 1;
            if (last >= 0 && merged.get(last).endBlock() >= first) {
                long start = merged.get(last).firstBlock();
                long joinedEnd = Math.max(end, merged.get(last).endBlock());
                merged.set(last, new BlockRange(start, joinedEnd - start));
            } else if (merged.size() == maxRuns) {
                // What lies behind the last run is in none up to here.
                coveredEnd = first;
                break;
            } else {
                merged.add(new BlockRange(first, end - first));
            }
        }
        return new BlockStatusReply(coveredEnd, merged);
    }
}
