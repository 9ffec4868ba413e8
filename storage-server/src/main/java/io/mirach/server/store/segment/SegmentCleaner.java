package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.ChunkKeys;
import io.mirach.server.store.format.LoggedBlock;
import io.mirach.server.store.format.LoggedRun;
import io.mirach.server.store.format.LoggedStripe;
import io.mirach.server.store.rocks.ColumnFamily;
import io.mirach.server.store.rocks.RecordScan;
import io.mirach.server.store.space.FreeSpace;
import io.mirach.server.store.space.SpaceReclaimer;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets segments of the Raft log go that the store keeps ({@link KeptSegments}) once no block lies
 * in them any more. Where only few still do, they are moved into RocksDB. A segment is deleted only
 * when
 *
 * <ul>
 *   <li>the log has dropped it: so every entry in it is applied, durably, and none will refer to it
 *       again;
 *   <li>what took the place of its blocks is flushed: a crash does not bring them back;
 *   <li>no export shows a state that still had them.
 * </ul>
 *
 * Thread-safe; looks on the reclaimer's thread, a few segments after each checkpoint.
 */
public final class SegmentCleaner {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentCleaner.class);
    // Twice as many as come with a checkpoint.
    private static final int SEGMENTS_PER_ROUND = 32;

    /** So much, and at most one segment more. */
    public static final long MOVED_BYTES_PER_ROUND = 16 << 20;

    private static final int BLOCKS_AT_ONCE = 64;
    // Of a segment. What lives beyond it is not worth its move.
    private static final double LITTLE = 0.5;
    private static final double LITTLE_WHEN_SCARCE = 0.7;
    private static final double LITTLE_WHEN_LOW = 0.8;
    private static final long FLUSH_SLACK_BYTES = 4 << 20;
    private static final long MANY_WRITES = 256;
    private static final long NONE = -1;

    /** Stores blocks in RocksDB, but for those that are something else by then. */
    public interface Mover {
        void move(List<Moved> blocks);
    }

    /**
     * A block that is to lie in RocksDB.
     *
     * @param place where it lies in the log
     */
    public record Moved(LayerId layer, long block, LoggedBlock place, byte[] value) {}

    /** A block that lies in a segment. */
    private record Live(LayerId layer, long block, LoggedBlock place) {}

    private final ColumnFamily family;
    private final SegmentFiles files;
    private final KeptSegments segments;
    private final LoggedStripes stripes;
    private final Mover mover;
    private final SpaceReclaimer reclaimer;
    private final FreeSpace freeSpace;
    private final AtomicBoolean queued = new AtomicBoolean();
    // Without blocks, each since a sequence of writes; they go with the next flush.
    private final Map<Long, Long> dead = new ConcurrentHashMap<>();
    private volatile long lookedAtSequence;
    // The oldest segment that was passed by because the log had it, too.
    private volatile long inLog = NONE;
    // Both confined to the reclaimer's thread: where the next look after a checkpoint begins, and
    // one at all segments goes on.
    private long next;
    private long nextOfAll = NONE;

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
        this.mover = mover;
        this.reclaimer = reclaimer;
        this.freeSpace = freeSpace;
    }

    /** Runs a flush, and deletes the segments that were without blocks before it. Blocks. */
    public <T> T aroundFlush(Supplier<T> flush) {
        Map<Long, Long> deadBefore = Map.copyOf(dead);
        T result = flush.get();
        delete(
                deadBefore.entrySet().stream()
                        .filter(each -> !isHeld(each.getKey(), each.getValue()))
                        .map(Map.Entry::getKey)
                        .toList());
        return result;
    }

    private boolean isHeld(long segment, long deadSince) {
        // The number of a copied segment says nothing of its age.
        return family.isHeld(CopiedSegment.isCopied(segment) ? NONE : segment, deadSince);
    }

    private void delete(List<Long> unused) {
        try {
            segments.delete(unused);
            unused.forEach(this::forget);
            unused.forEach(dead::remove);
            unused.forEach(stripes.liveBlocks()::forget);
        } catch (IOException e) {
            LOG.warn("Segments {} of {} cannot be deleted yet", unused, family.name(), e);
        }
    }

    private void forget(long segment) {
        family.writeAfter(
                (db, handle) -> {
                    WriteBatch batch = new WriteBatch();
                    batch.deleteRange(
                            handle,
                            ChunkKeys.loggedRun(segment, 0),
                            ChunkKeys.loggedRun(segment + 1, 0));
                    return batch;
                });
    }

    /** Has some segments looked at, in the background. */
    public void cleanSoon() {
        if (segments.bytes() > 0 && queued.compareAndSet(false, true)) {
            reclaimer.submit(
                    family.name(),
                    () -> {
                        queued.set(false);
                        whileOpen(this::look);
                    });
        }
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

    /** From the first segment on, {@link #cleanSome} looks at all. On the reclaimer's thread. */
    public void beginAll() {
        lookedAtSequence = family.sequence();
        inLog = NONE;
        nextOfAll = segments.bytes() > 0 ? 0 : NONE;
    }

    /**
     * Looks at the next of all segments, and lets go what it can: while room is scarce at all of
     * them, else until it has moved much. Blocks; on the reclaimer's thread.
     *
     * @return whether there are more
     */
    public boolean cleanSome() {
        while (nextOfAll != NONE && !family.isClosing()) {
            lookAtSome();
            // What is moved takes room until the segments go, so they go in between.
            if (!dead.isEmpty() && !family.isClosing()) {
                aroundFlush(
                        () -> {
                            family.flush();
                            return null;
                        });
            }
            if (!freeSpace.isScarce()) {
                return nextOfAll != NONE;
            }
        }
        return false;
    }

    private void lookAtSome() {
        long moved = 0;
        while (moved < MOVED_BYTES_PER_ROUND && !family.isClosing()) {
            OptionalLong found = firstFrom(nextOfAll);
            if (found.isEmpty()) {
                nextOfAll = NONE;
                deleteUnused();
                return;
            }
            nextOfAll = found.getAsLong() + 1;
            moved += lookAt(found.getAsLong());
        }
    }

    private void whileOpen(Runnable task) {
        try {
            task.run();
        } catch (StoreException e) {
            if (!family.isClosing()) {
                throw e;
            }
        }
    }

    /**
     * Looks at the segments that seem to be without blocks, then at the next of all, until it has
     * moved much, or has looked at all.
     */
    private void look() {
        long begin = next;
        int emptied = 0;
        long moved = 0;
        for (long segment : stripes.liveBlocks().emptied()) {
            if (emptied < SEGMENTS_PER_ROUND && !dead.containsKey(segment)) {
                moved += lookAt(segment);
                // Those that the log still has do not count: there may be many, for long.
                emptied += dead.containsKey(segment) ? 1 : 0;
            }
        }
        boolean wrapped = false;
        for (int i = emptied;
                i < SEGMENTS_PER_ROUND && moved < MOVED_BYTES_PER_ROUND && !family.isClosing();
                i++) {
            OptionalLong found = firstFrom(next);
            if (found.isEmpty()) {
                next = 0;
                if (wrapped || begin == 0) {
                    deleteUnused();
                    return;
                }
                wrapped = true;
                continue;
            }
            long segment = found.getAsLong();
            if (wrapped && segment >= begin) {
                return;
            }
            next = segment + 1;
            moved += lookAt(segment);
        }
    }

    /** Deletes segments that were kept for writes which then were refused, or lost by a crash. */
    private void deleteUnused() {
        try {
            List<Long> unused = new ArrayList<>();
            for (long segment : files.segments(family.name())) {
                if (!dead.containsKey(segment) && isUnused(segment)) {
                    unused.add(segment);
                }
            }
            segments.delete(unused);
        } catch (IOException e) {
            LOG.warn("The segments of {} cannot be looked through", family.name(), e);
        }
    }

    private boolean isUnused(long segment) throws IOException {
        try {
            return !segments.isFilling(segment)
                    && !files.isInLog(family.name(), segment)
                    && !isKnown(segment);
        } catch (NoSuchFileException e) {
            return false; // A checkpoint has just deleted it.
        }
    }

    /** Whether blocks have lain in a segment, and it was not deleted since. */
    public boolean isKnown(long segment) {
        return firstFrom(segment).equals(OptionalLong.of(segment));
    }

    /** The first segment from a number on in which blocks have lain. */
    private OptionalLong firstFrom(long segment) {
        return family.call(
                "scan",
                (db, handle) -> {
                    try (Slice end = RecordScan.end();
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.loggedRun(segment, 0));
                        if (RecordScan.isAt(iterator, ChunkKeys.LOGGED_RUN)) {
                            return OptionalLong.of(run(iterator).segment());
                        }
                        iterator.status();
                        return OptionalLong.empty();
                    }
                });
    }

    /** Returns how many bytes were moved. */
    private long lookAt(long segment) {
        try {
            if (dead.containsKey(segment)) {
                return 0;
            }
            if (files.isInLog(family.name(), segment)) {
                inLog = inLog == NONE ? segment : Math.min(inLog, segment);
                return 0;
            }
            double little =
                    freeSpace.isLow()
                            ? LITTLE_WHEN_LOW
                            : freeSpace.isScarce() ? LITTLE_WHEN_SCARCE : LITTLE;
            long bytes = files.bytes(family.name(), segment);
            long maxBlocks = (long) (little * bytes) / Block.BYTES;
            List<Live> live = live(segment, maxBlocks);
            long liveBytes = (long) live.size() * Block.BYTES;
            if (live.size() > maxBlocks
                    || liveBytes > 0
                            && freeSpace.usableBytes() < 2 * liveBytes + FLUSH_SLACK_BYTES) {
                return 0;
            }
            for (int i = 0; i < live.size(); i += BLOCKS_AT_ONCE) {
                if (!move(live.subList(i, Math.min(live.size(), i + BLOCKS_AT_ONCE)))) {
                    // Damaged: who scrubs finds it, and stores a good copy elsewhere.
                    return 0;
                }
            }
            dead.put(segment, family.sequence());
            return liveBytes;
        } catch (NoSuchFileException e) {
            // A crash came between its deletion and that of what is known of it.
            forget(segment);
            return 0;
        } catch (IOException e) {
            LOG.warn("Segment {} of {} cannot be looked at", segment, family.name(), e);
            return 0;
        }
    }

    private static LoggedRun run(RocksIterator iterator) {
        return LoggedRun.decode(iterator.key(), iterator.value());
    }

    private List<LoggedRun> runs(long segment) {
        return family.call(
                "scan",
                (db, handle) -> {
                    List<LoggedRun> runs = new ArrayList<>();
                    try (Slice end = new Slice(ChunkKeys.loggedRun(segment + 1, 0));
                            ReadOptions options = new ReadOptions().setIterateUpperBound(end);
                            RocksIterator iterator = db.newIterator(handle, options)) {
                        iterator.seek(ChunkKeys.loggedRun(segment, 0));
                        for (; iterator.isValid(); iterator.next()) {
                            runs.add(run(iterator));
                        }
                        iterator.status();
                    }
                    return runs;
                });
    }

    /** The blocks that still lie in a segment; not many more than {@code maxBlocks}. */
    private List<Live> live(long segment, long maxBlocks) {
        List<Live> live = new ArrayList<>();
        for (Map.Entry<Long, TreeSet<Long>> each : stripes(segment).entrySet()) {
            LayerId layer = new LayerId(each.getKey());
            TreeSet<Long> numbers = each.getValue();
            // What was written in order is looked at in one go.
            while (!numbers.isEmpty() && live.size() <= maxBlocks) {
                long first = numbers.first();
                long end = first;
                while (numbers.remove(end)) {
                    end++;
                }
                addLive(segment, layer, first, end, live);
            }
        }
        return live;
    }

    /** By layer, the stripes of which blocks have lain in a segment. */
    private Map<Long, TreeSet<Long>> stripes(long segment) {
        Map<Long, TreeSet<Long>> stripes = new TreeMap<>();
        for (LoggedRun run : runs(segment)) {
            long end = LoggedStripe.number(run.endBlock() - 1);
            for (long i = LoggedStripe.number(run.firstBlock()); i <= end; i++) {
                stripes.computeIfAbsent(run.layer(), layer -> new TreeSet<>()).add(i);
            }
        }
        return stripes;
    }

    private void addLive(long segment, LayerId layer, long first, long end, List<Live> live) {
        for (LoggedStripe stripe : stripes.stored(layer.value(), first, end)) {
            stripe.forEach(
                    (block, place) -> {
                        if (place.segment() == segment) {
                            live.add(new Live(layer, block, place));
                        }
                    });
        }
    }

    /** Returns false if one of them is damaged. */
    private boolean move(List<Live> some) throws NoSuchFileException {
        List<Moved> moved = new ArrayList<>();
        for (Live each : some) {
            byte[] value = segments.value(each.place());
            if (!BlockValue.isIntact(value)) {
                return false;
            }
            moved.add(new Moved(each.layer(), each.block(), each.place(), value));
        }
        mover.move(moved);
        return true;
    }
}
