package io.mirach.client;

import io.mirach.client.routing.ExtentMapper;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Makes holes. Each extent takes a command in a log, and mkfs discards whole volumes that are
 * empty. So a long range first asks what is allocated, which is as current as a read, and leaves
 * out the extents that are holes already. Thread-safe.
 */
final class Zeroing {
    // What a part that carries no payload takes of the budget.
    private static final long BARE_PART_BYTES = 512;
    // So few commands cost about as much as the question.
    private static final long MAX_UNASKED_EXTENTS = 8;
    private static final int MAX_RUNS = 4096;

    private final ExtentMapper mapper;
    private final WriteParts writes;
    private final AllocationQuery allocations;
    private final ByteBudget budget;

    Zeroing(
            ExtentMapper mapper,
            WriteParts writes,
            AllocationQuery allocations,
            ByteBudget budget) {
        this.mapper = mapper;
        this.writes = writes;
        this.allocations = allocations;
        this.budget = budget;
    }

    /** Completes, or fails, when nothing of it is on its way any more. */
    CompletableFuture<Void> run(long offsetBytes, long endBytes) {
        if (endBytes - offsetBytes <= MAX_UNASKED_EXTENTS * mapper.extentBytes()) {
            return send(offsetBytes, endBytes, mapper::firstExtentPart);
        }
        return allocations
                .ask(BlockRange.covering(offsetBytes, endBytes - offsetBytes), MAX_RUNS)
                .thenCompose(
                        told -> {
                            long covered = Math.min(endBytes, told.coveredEndBlock() * Block.BYTES);
                            return sendAllocated(offsetBytes, covered, told.allocated())
                                    .thenCompose(done -> run(covered, endBytes));
                        });
    }

    /** Whole extents, as far as they lie in the range: a node deletes these at the least cost. */
    private CompletableFuture<Void> sendAllocated(
            long offsetBytes, long endBytes, List<BlockRange> runs) {
        if (runs.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        long mask = mapper.extentBytes() - 1;
        NavigableMap<Long, Long> startsByEnd = new TreeMap<>();
        for (BlockRange run : runs) {
            startsByEnd.putIfAbsent(
                    (run.endBlock() * Block.BYTES + mask) & ~mask,
                    (run.firstBlock() * Block.BYTES) & ~mask);
        }
        return send(
                offsetBytes,
                Math.min(endBytes, startsByEnd.lastKey()),
                (from, end) ->
                        mapper.firstExtentPart(
                                Math.max(from, startsByEnd.higherEntry(from).getValue()), end));
    }

    private CompletableFuture<Void> send(long offsetBytes, long endBytes, PartRun.Cutter cutter) {
        return new PartRun(
                        offsetBytes,
                        endBytes,
                        cutter,
                        part -> BARE_PART_BYTES,
                        budget,
                        (part, index) -> writes.zero(part))
                .start();
    }
}
