package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.data.WriteIdentity;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * The writes that a leader has acknowledged and not applied yet. They are committed, and certain to
 * be accepted: writes change no table, and only writes lie between them and the applied state. A
 * read of their blocks must wait until they are applied. Thread-safe; never blocks.
 */
@NullMarked
final class AnsweredWrites {
    /** Further writes are acknowledged when they are applied, so a stalled store stops them. */
    static final int MAX_BLOCKS = 64;

    private record Answered(long index, WriteIdentity identity, long firstBlock, int blocks) {}

    private final Supplier<GroupTables> tables;
    private final WindowCache windows;
    // All below is guarded by this.
    private final ArrayDeque<Answered> writes = new ArrayDeque<>();
    private int blocks;
    private long appliedIndex;
    // Of the last of them; -1 if there is none. Readers look at it without the lock.
    private volatile long newestIndex = -1;

    /**
     * @param tables as of the newest entry that is applied
     */
    AnsweredWrites(Supplier<GroupTables> tables, WindowCache windows, long appliedIndex) {
        this.tables = tables;
        this.windows = windows;
        this.appliedIndex = appliedIndex;
    }

    /** Adds all commands of a committed entry, or none if that would take a guess. */
    synchronized boolean add(long index, List<ChunkCommand> commands) {
        if (index != Math.max(appliedIndex, newestIndex) + 1) {
            return false;
        }
        for (ChunkCommand command : commands) {
            if (!(command instanceof ChunkCommand.Write write) || !add(index, write)) {
                while (!writes.isEmpty() && writes.getLast().index == index) {
                    blocks -= writes.removeLast().blocks;
                }
                return false;
            }
        }
        newestIndex = writes.isEmpty() ? -1 : writes.getLast().index;
        return true;
    }

    private boolean add(long index, ChunkCommand.Write write) {
        int count = write.data().readableBytes() / Block.BYTES;
        if (!DecodedEntry.isOfWholeBlocks(write)
                || blocks + count > MAX_BLOCKS
                || !isAccepted(write)) {
            return false;
        }
        writes.add(
                new Answered(index, write.identity(), Block.indexOf(write.offsetBytes()), count));
        blocks += count;
        return true;
    }

    /** A duplicate is accepted too, unless its writer has reported the answer as received. */
    private boolean isAccepted(ChunkCommand.Write write) {
        WriteIdentity identity = write.identity();
        for (Answered earlier : writes) {
            if (identity.sequence() < earlier.identity.lowestUnacknowledged()
                    && WindowCache.isSameWindow(identity, earlier.identity)) {
                return false;
            }
        }
        GroupTables now = tables.get();
        return windows.isKnownToReach(identity)
                && EntryTarget.checkWriter(now, identity) == ErrorCode.OK
                && EntryTarget.checkPlace(
                                now, identity, write.offsetBytes(), write.data().readableBytes())
                        == ErrorCode.OK;
    }

    /** Stops the replica if apply refuses what was acknowledged. */
    void verify(long index, List<ChunkReply> replies) {
        if (index <= newestIndex
                && replies.stream().anyMatch(reply -> reply.code() != ErrorCode.OK)) {
            throw new IllegalStateException(
                    "entry " + index + " was acknowledged, but gives " + replies);
        }
    }

    synchronized long appliedIndex() {
        return appliedIndex;
    }

    /** Readers find everything up to this entry. */
    synchronized void applied(long index) {
        appliedIndex = index;
        while (!writes.isEmpty() && writes.getFirst().index <= index) {
            blocks -= writes.removeFirst().blocks;
        }
        if (writes.isEmpty()) {
            newestIndex = -1;
        }
    }

    /** The newest entry that writes into a range, of whatever volume; -1 if there is none. */
    long newestIn(long firstBlock, long blockCount) {
        long newest = -1;
        if (newestIndex >= 0) {
            synchronized (this) {
                for (Answered write : writes) {
                    if (write.firstBlock - firstBlock < blockCount
                            && firstBlock < write.firstBlock + write.blocks) {
                        newest = write.index;
                    }
                }
            }
        }
        return newest;
    }
}
