package io.mirach.server.store.segment;

import io.mirach.model.Block;
import io.mirach.raft.LogSegment;
import io.mirach.server.store.direct.DirectFile;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.BlockValue;
import io.mirach.server.store.format.LoggedBlock;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets one group's store refer to blocks where its Raft log has them, instead of writing them to
 * the disk once more. Such a segment of the log gets a further name that is the store's, so it
 * stays when the log drops it, until {@link SegmentCleaner} finds that no block needs it any more.
 * Thread-safe.
 */
public final class KeptSegments {
    private static final Logger LOG = LoggerFactory.getLogger(KeptSegments.class);
    private static final long NONE = -1;
    // What Ratis closes a segment at.
    static final int SEGMENT_BYTES = 8 << 20;

    private final SegmentFiles files;
    private final String family;
    private final AtomicLong count = new AtomicLong();
    private final LiveBlocks liveBlocks = new LiveBlocks();
    private final AtomicBoolean unsynced = new AtomicBoolean();
    // Entries are applied in order, so one segment at a time counts. Confined to the committer.
    private long asked = NONE;
    private boolean kept;
    private boolean toldOfFailure;
    private volatile LogSegment newest;
    private volatile long highest = NONE;
    private final Set<Long> filling = ConcurrentHashMap.newKeySet();
    private final Set<Long> going = ConcurrentHashMap.newKeySet();
    // Both written under this.
    private volatile long nextCopied = CopiedSegment.FIRST_NUMBER;
    private boolean hasDurableFolder;

    public KeptSegments(SegmentFiles files, String family) {
        this.files = files;
        this.family = family;
        try {
            List<Long> known = files.segments(family);
            count.set(known.size());
            for (long segment : known) {
                if (CopiedSegment.isCopied(segment)) {
                    nextCopied = Math.max(nextCopied, segment + 1);
                } else {
                    highest = Math.max(highest, segment);
                }
            }
            // Who had this store open before may have closed it without a checkpoint.
            unsynced.set(!known.isEmpty());
        } catch (IOException e) {
            throw new StoreException("cannot list the segments of " + family, e);
        }
    }

    long count() {
        return count.get();
    }

    /** How much they take on the disk, about. */
    long bytes() {
        return count.get() * SEGMENT_BYTES;
    }

    public LiveBlocks liveBlocks() {
        return liveBlocks;
    }

    /** No block that is committed by now lies in another segment. */
    public LongPredicate soFar() {
        long ofLog = highest;
        long endOfCopied = nextCopied;
        return segment ->
                CopiedSegment.isCopied(segment) ? segment < endOfCopied : segment <= ofLog;
    }

    /**
     * Whether a segment is about to be deleted and forgotten. A log that began anew may use its
     * number meanwhile; that segment is not kept.
     */
    void setGoing(long segment, boolean isGoing) {
        if (isGoing) {
            going.add(segment);
        } else {
            going.remove(segment);
        }
    }

    /** Whether blocks in this segment may be referred to. For the committer. */
    public boolean keep(LogSegment segment) {
        if (segment.number() != asked) {
            newest = segment;
            asked = segment.number();
            highest = Math.max(highest, asked);
            kept = keepNew(segment);
        }
        return kept;
    }

    /** The log begins anew, and may use a number again for another file. For the committer. */
    public void forgetLog() {
        asked = NONE;
    }

    /**
     * Begins a segment for a copy, or for the cleaner.
     *
     * @param isKnown whether records name a segment; after a crash they may outlast its file
     * @param paced see {@link CopiedSegment}
     */
    public synchronized CopiedSegment create(LongPredicate isKnown, boolean paced) {
        while (isKnown.test(nextCopied)) {
            nextCopied++;
        }
        long number = nextCopied++;
        Path path = files.path(family, number);
        filling.add(number);
        try {
            if (!hasDurableFolder) {
                Files.createDirectories(path.getParent());
                files.sync(family);
                hasDurableFolder = true;
            }
            CopiedSegment segment =
                    new CopiedSegment(number, path, paced, () -> filling.remove(number));
            count.incrementAndGet();
            liveBlocks.add(number, 0);
            return segment;
        } catch (IOException e) {
            filling.remove(number);
            throw new StoreException("cannot create " + path, e);
        }
    }

    /** Whether its writer may yet have the store refer to this segment. */
    boolean isFilling(long segment) {
        return filling.contains(segment);
    }

    private boolean keepNew(LogSegment segment) {
        try {
            boolean isNew = !files.exists(family, segment.number());
            if (files.keep(family, segment)) {
                count.addAndGet(isNew ? 1 : 0);
                liveBlocks.add(segment.number(), 0);
                unsynced.set(true);
                // Only now: either the cleaner finds the file, or its mark is found here.
                return !going.contains(segment.number());
            }
        } catch (IOException e) {
            if (!toldOfFailure) {
                LOG.warn(
                        "The log of {} and its store cannot share files, so blocks are"
                                + " written twice: {}",
                        family,
                        e.toString());
                toldOfFailure = true;
            }
        }
        return false;
    }

    /**
     * Makes durable what is kept. Until then the log may not drop a segment: after a crash it is
     * kept again from there.
     */
    public void sync() {
        if (unsynced.getAndSet(false)) {
            try {
                files.sync(family);
            } catch (IOException e) {
                unsynced.set(true);
                throw new StoreException("cannot keep segments of the log of " + family, e);
            }
        }
    }

    /**
     * Lets some go. Blocks.
     *
     * @param recycles whether the log may keep some as spares, which frees no space
     */
    void delete(List<Long> segments, boolean recycles) throws IOException {
        // The log can write only over its own.
        Map<Boolean, List<Long>> copied =
                segments.stream().collect(Collectors.partitioningBy(CopiedSegment::isCopied));
        files.delete(
                family,
                copied.get(false),
                recycles ? newest : null,
                gone -> count.addAndGet(-gone));
        files.delete(family, copied.get(true), null, gone -> count.addAndGet(-gone));
    }

    /** See {@link SegmentFiles#direct}. */
    DirectFile direct(long segment) {
        return files.direct(family, segment);
    }

    /** See {@link SegmentFiles#directIfOpen}. */
    DirectFile directIfOpen(long segment) {
        return files.directIfOpen(family, segment);
    }

    /**
     * Reads blocks that lie one behind the other, unverified.
     *
     * @return false if they are not all there
     * @throws NoSuchFileException if the segment is not
     */
    public boolean read(LoggedBlock first, int blockCount, ByteBuf into, int index)
            throws NoSuchFileException {
        return files.read(
                family,
                first.segment(),
                first.offset(),
                into.nioBuffer(index, blockCount * Block.BYTES));
    }

    /**
     * What is held of a block that has a value of its own or a place in the log.
     *
     * @param own empty if it has none
     * @param place null if it has none
     * @return its value; empty if there is nothing, or both: nobody can tell which of them counts
     * @throws NoSuchFileException if the segment is not there
     */
    public byte[] value(byte[] own, LoggedBlock place) throws NoSuchFileException {
        if (place == null) {
            return own;
        }
        return own.length == 0 ? value(place) : new byte[0];
    }

    /**
     * The value that a block would have if it lay in RocksDB.
     *
     * @return empty if the block is not there
     * @throws NoSuchFileException if the segment is not
     */
    private byte[] value(LoggedBlock logged) throws NoSuchFileException {
        ByteBuffer whole = ByteBuffer.allocate(BlockValue.BYTES);
        whole.put(BlockValue.BLOCK).putInt(logged.crc());
        return files.read(family, logged.segment(), logged.offset(), whole)
                ? whole.array()
                : new byte[0];
    }
}
