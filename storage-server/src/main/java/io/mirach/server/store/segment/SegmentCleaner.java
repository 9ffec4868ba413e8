package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.server.store.failure.DamagedBlockException;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.SpaceReclaimer;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.rocksdb.Snapshot;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets kept segments go ({@link KeptSegments}), the emptiest first. Blocks that still lie in them
 * are moved. A segment is deleted only when
 *
 * <ul>
 *   <li>the log has dropped it: so every entry in it is applied, durably, and none will refer to it
 *       again;
 *   <li>no merge has passed one of its blocks to another layer while it was emptied;
 *   <li>what took the place of its blocks is flushed: a crash does not bring them back;
 *   <li>no export shows a state that still had them.
 * </ul>
 *
 * Thread-safe; works on the reclaimer's thread, after each checkpoint.
 */
public final class SegmentCleaner {
    /** By one {@link #cleanSome}; at most one segment more. */
    public static final long MOVED_BYTES_PER_ROUND = 16 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SegmentCleaner.class);
    private static final int SEGMENT_BLOCKS = KeptSegments.SEGMENT_BYTES / Block.BYTES;
    // As much as is written between two checkpoints: so it keeps pace up to LITTLE.
    private static final long MOVED_BYTES_PER_CHECKPOINT = 256 << 20;
    // Of the live bytes. With less garbage, only empty segments go after a checkpoint.
    private static final int GARBAGE_PART = 3;
    // On top: about what the log holds, and what waits for a flush. No move would free that.
    private static final long UNCLEANABLE_BYTES = 768 << 20;
    // Of a segment. What lives beyond it is not worth its move.
    private static final double LITTLE = 0.5;
    private static final double LITTLE_WHEN_SCARCE = 0.7;
    private static final double LITTLE_WHEN_LOW = 0.8;
    private static final long FLUSH_SLACK_BYTES = 4 << 20;
    private static final long MANY_WRITES = 256;
    private static final int SPARED_PASSES = 16;
    private static final long NONE = -1;

    /** What the cleaner needs of its store. */
    public interface Mover {
        /**
         * Stores blocks elsewhere, but for those that are something else by then.
         *
         * @param blocks a segment's worth at most
         * @throws DamagedBlockException if one is not intact
         */
        void move(List<PlacedBlock> blocks);

        /** Runs a short task while no batch is under way. */
        <T> T betweenBatches(Supplier<T> task);
    }

    private final ColumnFamily family;
    private final SegmentFiles files;
    private final KeptSegments segments;
    private final LoggedStripes stripes;
    private final LiveBlocks liveBlocks;
    private final SegmentContents contents;
    private final Mover mover;
    private final SpaceReclaimer reclaimer;
    private final FreeSpace freeSpace;
    private final AtomicBoolean queued = new AtomicBoolean();
    // Without blocks, each since a sequence of writes; they go with the next flush.
    private final Map<Long, Long> dead = new ConcurrentHashMap<>();
    private final Object deleting = new Object();
    private volatile long lookedAtSequence;
    // The oldest segment that was passed by because the log had it, too.
    private volatile long inLog = NONE;
    // Both confined to the reclaimer. Segments that could not be emptied wait for some passes: a
    // damaged block holds its segment until a scrub has it repaired.
    private final Set<Long> spared = new HashSet<>();
    private long passes;

    public SegmentCleaner(
            ColumnFamily family,
            SegmentFiles files,
            KeptSegments segments,
            LoggedStripes stripes,
            Mover mover,
            SpaceReclaimer reclaimer,
            FreeSpace freeSpace) {
        this.family = family;
        this.files = files;
        this.segments = segments;
        this.stripes = stripes;
        this.liveBlocks = segments.liveBlocks();
        this.contents = new SegmentContents(family, stripes);
        this.mover = mover;
        this.reclaimer = reclaimer;
        this.freeSpace = freeSpace;
    }

    /** Runs a flush, and deletes the segments that were without blocks before it. Blocks. */
    public <T> T aroundFlush(Supplier<T> flush) {
        Map<Long, Long> deadBefore = Map.copyOf(dead);
        T result = flush.get();
        // A checkpoint and the reclaimer may have the same list, and a number may be used again.
        synchronized (deleting) {
            delete(
                    deadBefore.entrySet().stream()
                            .filter(each -> each.getValue().equals(dead.get(each.getKey())))
                            .filter(each -> !family.isHeld(each.getKey(), each.getValue()))
                            .map(Map.Entry::getKey)
                            .toList());
        }
        return result;
    }

    private void delete(List<Long> unused) {
        try {
            segments.delete(unused);
            unused.forEach(this::forget);
        } catch (IOException e) {
            LOG.warn("Segments {} of {} cannot be deleted yet", unused, family.name(), e);
        }
    }

    private void forget(long segment) {
        contents.forget(segment);
        liveBlocks.forget(segment);
        dead.remove(segment);
        segments.setGoing(segment, false);
    }

    /** Whether blocks have lain in a segment, and it was not deleted since. */
    public boolean isKnown(long segment) {
        return contents.firstFrom(segment).equals(OptionalLong.of(segment));
    }

    /** Has as many segments emptied as the goal asks for, in the background. */
    public void cleanSoon() {
        if (segments.bytes() > 0 && queued.compareAndSet(false, true)) {
            reclaimer.submit(
                    family.name(),
                    () -> {
                        queued.set(false);
                        try {
                            new Pass(false).run(MOVED_BYTES_PER_CHECKPOINT);
                        } catch (StoreException e) {
                            if (!family.isClosing()) {
                                throw e;
                            }
                        }
                    });
        }
    }

    /** What the segments may take before blocks are moved for space. */
    static long goalBytes(long liveBytes) {
        return liveBytes + Math.min(liveBytes, liveBytes / GARBAGE_PART + UNCLEANABLE_BYTES);
    }

    /** See {@link KeptSegments#bytes}. */
    public long bytes() {
        return segments.bytes();
    }

    /** Whether {@link #cleanSome} may let more go than the last time. */
    public boolean mayClean() {
        return !dead.isEmpty()
                || segments.bytes() > 0 && family.sequence() - lookedAtSequence > MANY_WRITES
                || hasLeftLog();
    }

    /** The log drops segments after a checkpoint, which may be the last for long. */
    private boolean hasLeftLog() {
        long segment = inLog;
        try {
            return segment != NONE && !files.isInLog(family.name(), segment);
        } catch (IOException e) {
            return true; // It is gone, and others may have left.
        }
    }

    /**
     * Lets go what it can, whatever the goal: while room is scarce all of it, else until it has
     * moved much. Blocks; on the reclaimer's thread.
     *
     * @return whether there is more
     */
    public boolean cleanSome() {
        boolean more = segments.bytes() > 0;
        while (more && !family.isClosing()) {
            lookedAtSequence = family.sequence();
            inLog = NONE;
            more = new Pass(true).run(MOVED_BYTES_PER_ROUND);
            // What is moved takes room until the segments go, so they go in between.
            if (!dead.isEmpty() && !family.isClosing()) {
                aroundFlush(
                        () -> {
                            family.flush();
                            return null;
                        });
            }
            if (!freeSpace.isScarce()) {
                return more;
            }
        }
        return false;
    }

    /** Counts the blocks of all segments, also of those that are only a file or only records. */
    private void count() {
        try {
            files.segments(family.name()).stream()
                    .sorted()
                    .forEach(each -> liveBlocks.add(each, 0));
        } catch (IOException e) {
            LOG.warn("The segments of {} cannot be listed", family.name(), e);
        }
        OptionalLong known = contents.firstFrom(0);
        for (; known.isPresent(); known = contents.firstFrom(known.getAsLong() + 1)) {
            liveBlocks.add(known.getAsLong(), 0);
        }
        Snapshot snapshot =
                mover.betweenBatches(
                        () -> {
                            liveBlocks.reset();
                            // It reads no block, so it holds no segment.
                            return family.hold(() -> segment -> false);
                        });
        try {
            contents.count(snapshot, liveBlocks);
        } catch (RuntimeException e) {
            liveBlocks.doubt();
            throw e;
        } finally {
            family.release(snapshot);
        }
    }

    /** Goes through the segments once, the emptiest first. On the reclaimer's thread. */
    private final class Pass {
        private final boolean thorough;
        private final double little =
                freeSpace.isLow()
                        ? LITTLE_WHEN_LOW
                        : freeSpace.isScarce() ? LITTLE_WHEN_SCARCE : LITTLE;
        // Those whose blocks will share one new segment, and these blocks.
        private final List<Long> emptying = new ArrayList<>();
        private final List<PlacedBlock> blocks = new ArrayList<>();
        private long movedBytes;

        Pass(boolean thorough) {
            this.thorough = thorough || freeSpace.isScarce();
        }

        /** Returns whether it ended for having moved so much. */
        boolean run(long maxBytes) {
            if (liveBlocks.isDoubted()) {
                count();
            }
            if (++passes % SPARED_PASSES == 0) {
                spared.clear();
            }
            for (long segment : liveBlocks.emptiest((int) (little * SEGMENT_BLOCKS))) {
                if (family.isClosing() || movedBytes >= maxBytes) {
                    return !family.isClosing();
                }
                if (liveBlocks.count(segment) > 0 && !thorough && isWithinGoal()) {
                    break;
                }
                try {
                    lookAt(segment);
                } catch (NoSuchFileException e) {
                    forgetIfGone(segment);
                } catch (IOException e) {
                    LOG.warn("Segment {} of {} cannot be looked at", segment, family.name(), e);
                    spared.add(segment);
                }
            }
            move();
            return false;
        }

        /** A crash may come between its deletion and that of what is known of it. */
        private void forgetIfGone(long segment) {
            segments.setGoing(segment, true);
            if (files.exists(family.name(), segment)) {
                segments.setGoing(segment, false);
            } else {
                forget(segment);
            }
        }

        private boolean isWithinGoal() {
            long going = (long) (dead.size() + emptying.size()) * KeptSegments.SEGMENT_BYTES;
            return segments.bytes() - going <= goalBytes(liveBlocks.total() * Block.BYTES);
        }

        private void lookAt(long segment) throws IOException {
            if (dead.containsKey(segment)
                    || spared.contains(segment)
                    || segments.isFilling(segment)) {
                return;
            }
            if (files.isInLog(family.name(), segment)) {
                inLog = inLog == NONE ? segment : Math.min(inLog, segment);
                return;
            }
            long bytes = files.bytes(family.name(), segment);
            long maxBlocks = Math.min((long) (little * bytes), affordableBytes()) / Block.BYTES;
            if (liveBlocks.count(segment) > maxBlocks) {
                return;
            }
            stripes.watch(segment);
            List<PlacedBlock> live = contents.live(segment);
            if (live.isEmpty()) {
                emptied(segment);
            } else if (live.size() <= maxBlocks) {
                if (blocks.size() + live.size()
                        > Math.min(SEGMENT_BLOCKS, affordableBytes() / Block.BYTES)) {
                    move();
                }
                emptying.add(segment);
                blocks.addAll(live);
            }
        }

        private void emptied(long segment) {
            if (mover.betweenBatches(() -> stripes.endWatch(segment))) {
                segments.setGoing(segment, true);
                dead.put(segment, family.sequence());
            }
        }

        private long affordableBytes() {
            return Math.max(0, freeSpace.usableBytes() - FLUSH_SLACK_BYTES) / 2;
        }

        private void move() {
            while (!blocks.isEmpty()) {
                try {
                    mover.move(blocks);
                    movedBytes += (long) blocks.size() * Block.BYTES;
                    blocks.clear();
                } catch (DamagedBlockException e) {
                    leaveOut(e);
                } catch (StoreException e) {
                    spared.addAll(emptying);
                    throw e;
                }
            }
            emptying.forEach(this::emptied);
            emptying.clear();
        }

        private void leaveOut(DamagedBlockException e) {
            PlacedBlock block =
                    blocks.stream()
                            .filter(each -> each.layer().equals(e.layer()))
                            .filter(each -> each.block() == e.block())
                            .findFirst()
                            .orElseThrow();
            long segment = block.place().segment();
            LOG.warn("Segment {} of {} stays for now: {}", segment, family.name(), e.getMessage());
            spared.add(segment);
            emptying.remove(Long.valueOf(segment));
            blocks.removeIf(each -> each.place().segment() == segment);
        }
    }
}
