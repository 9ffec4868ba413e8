package io.mirach.client;

import io.mirach.client.routing.ExtentMapper;
import io.mirach.client.routing.ExtentMapper.Part;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Cuts a zeroing of any length into steps, none of which is more work than the largest write.
 *
 * <p>A hole takes a command in a log for each extent, and mkfs discards whole volumes that are
 * empty. So a long range first asks what is allocated, which is as current as a read, and leaves
 * out the extents that are holes already. A write that lands there later was concurrent with the
 * zeroing. For one request; thread-safe.
 */
final class Zeroing {
    /**
     * Work on a range, which has not begun.
     *
     * @param chargedBytes how much it counts where bytes are limited
     * @param run starts it; completes with the next step, or fails, when nothing of it is on its
     *     way any more
     */
    record Step(
            long offsetBytes,
            long endBytes,
            long chargedBytes,
            Supplier<CompletableFuture<Optional<Step>>> run) {}

    // What a part that carries no payload takes of the budget.
    private static final long BARE_PART_BYTES = 512;
    // So few commands cost about as much as the question.
    private static final long MAX_UNASKED_EXTENTS = 8;
    private static final int MAX_RUNS = 4096;

    private final ExtentMapper mapper;
    private final WriteParts writes;
    private final AllocationQuery allocations;
    private final ByteBudget budget;
    private final Journey journey;

    Zeroing(
            ExtentMapper mapper,
            WriteParts writes,
            AllocationQuery allocations,
            ByteBudget budget,
            Journey journey) {
        this.journey = journey;
        this.mapper = mapper;
        this.writes = writes;
        this.allocations = allocations;
        this.budget = budget;
    }

    /** The first step that stores zeroes in a range; none if the range is empty. */
    Optional<Step> store(long offsetBytes, long endBytes) {
        if (offsetBytes == endBytes) {
            return Optional.empty();
        }
        // As much as Turns promises for the request, also where the step ends a little earlier.
        long chargedBytes = Math.min(endBytes - offsetBytes, VolumeSession.MAX_REQUEST_BYTES);
        long limit = offsetBytes + chargedBytes;
        // Between two blocks, so that none is torn.
        long stepEnd = limit == endBytes ? endBytes : limit / Block.BYTES * Block.BYTES;
        PartRun parts =
                new PartRun(
                        offsetBytes,
                        stepEnd,
                        mapper::firstPart,
                        Part::lengthBytes,
                        budget,
                        (part, index) ->
                                writes.write(
                                        part, ZeroBytes.of(part.lengthBytes()), true, journey));
        return step(
                offsetBytes,
                stepEnd,
                chargedBytes,
                () -> parts.start().thenApply(done -> store(stepEnd, endBytes)));
    }

    /** The first step that makes a hole of a range; none if the range is empty. */
    Optional<Step> punch(long offsetBytes, long endBytes) {
        if (endBytes - offsetBytes <= MAX_UNASKED_EXTENTS * mapper.extentBytes()) {
            return punchExtents(offsetBytes, endBytes, mapper::firstExtentPart, Optional::empty);
        }
        BlockRange range = BlockRange.covering(offsetBytes, endBytes - offsetBytes);
        return step(
                offsetBytes,
                endBytes,
                0,
                () ->
                        allocations
                                .ask(range, MAX_RUNS)
                                .thenApply(told -> punchAllocated(offsetBytes, endBytes, told)));
    }

    /** Whole extents, as far as they lie in the range: a node deletes these at the least cost. */
    private Optional<Step> punchAllocated(
            long offsetBytes, long endBytes, VolumeIo.Allocation told) {
        long covered = Math.min(endBytes, told.coveredEndBlock() * Block.BYTES);
        List<BlockRange> runs = told.allocated();
        if (runs.isEmpty()) {
            return punch(covered, endBytes);
        }
        long mask = mapper.extentBytes() - 1;
        NavigableMap<Long, Long> startsByEnd = new TreeMap<>();
        for (BlockRange run : runs) {
            startsByEnd.putIfAbsent(
                    (run.endBlock() * Block.BYTES + mask) & ~mask,
                    (run.firstBlock() * Block.BYTES) & ~mask);
        }
        return punchExtents(
                offsetBytes,
                Math.min(covered, startsByEnd.lastKey()),
                (from, end) ->
                        mapper.firstExtentPart(
                                Math.max(from, startsByEnd.higherEntry(from).getValue()), end),
                () -> punch(covered, endBytes));
    }

    /**
     * Each step has as many parts as are sent concurrently.
     *
     * @param then the step that follows the range
     */
    private Optional<Step> punchExtents(
            long offsetBytes, long endBytes, PartRun.Cutter cutter, Supplier<Optional<Step>> then) {
        if (offsetBytes >= endBytes) {
            return then.get();
        }
        long at = offsetBytes;
        for (int i = 0; i < PartRun.MAX_PARTS_IN_FLIGHT && at < endBytes; i++) {
            at = cutter.firstPart(at, endBytes).endBytes();
        }
        long stepEnd = at;
        PartRun parts =
                new PartRun(
                        offsetBytes,
                        stepEnd,
                        cutter,
                        part -> BARE_PART_BYTES,
                        budget,
                        (part, index) -> writes.zero(part, journey));
        return step(
                offsetBytes,
                stepEnd,
                0,
                () ->
                        parts.start()
                                .thenApply(done -> punchExtents(stepEnd, endBytes, cutter, then)));
    }

    private static Optional<Step> step(
            long offsetBytes,
            long endBytes,
            long chargedBytes,
            Supplier<CompletableFuture<Optional<Step>>> run) {
        return Optional.of(new Step(offsetBytes, endBytes, chargedBytes, run));
    }
}
