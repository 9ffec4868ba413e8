package io.mirach.raft.ratis.disk;

import io.mirach.raft.Budget;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.jspecify.annotations.Nullable;

/**
 * The newest entries of one log, in memory that the node's logs share. All others are read from
 * their files. An entry stays until it is written; until it is applied, unless memory is short; and
 * on a leader a while longer, for followers that lag. Thread-safe; never waits for a disk.
 */
public final class EntryCache implements AutoCloseable {
    // Two windows of a follower.
    private static final long MAX_APPLIED_BYTES = 16 << 20;
    // The objects around an entry's content.
    private static final int OVERHEAD_BYTES = 512;
    // Ratis tells a segment nothing about its log but the storage.
    private static final Map<RaftStorage, EntryCache> LOGS = new ConcurrentHashMap<>();

    /** The owner of the log. Of its methods, only {@link #has} takes a lock. */
    public interface Replica {
        boolean leads();

        /** The files hold every entry up to this index. */
        long flushed();

        long applied();

        boolean has(TermIndex entry);

        /** Lets go of an entry that is still to be applied. */
        void forget(TermIndex entry);
    }

    private final Budget budget;
    private volatile @Nullable Replica replica;
    // All below is guarded by this.
    private final Budget.Account account;
    private final Map<Long, LogEntryProto> entries = new LinkedHashMap<>();
    private long lastIndex = -1;
    private boolean idle;
    private boolean closed;

    public EntryCache(Budget budget) {
        this.budget = budget;
        this.account = budget.open();
    }

    /** That of a log. A log without one, as while it closes, gets one that keeps everything. */
    public static EntryCache of(RaftStorage storage) {
        EntryCache cache = LOGS.get(storage);
        return cache != null ? cache : new EntryCache(new Budget(Long.MAX_VALUE));
    }

    /** To be called before the log is opened. */
    public synchronized void attach(RaftStorage storage, Replica owner) {
        if (!closed) {
            replica = owner;
            LOGS.put(storage, this);
        }
    }

    /** Takes the log's new last entry. */
    public synchronized void add(LogEntryProto entry) {
        lastIndex = entry.getIndex();
        entries.put(lastIndex, entry);
        account.add(bytes(entry));
        idle = false;
        trim();
    }

    public synchronized @Nullable LogEntryProto get(TermIndex position) {
        LogEntryProto entry = entries.get(position.getIndex());
        return entry != null && entry.getTerm() == position.getTerm() ? entry : null;
    }

    /** Whether the entry was purged or cut. Waits for the log's lock. */
    public boolean hasLeftTheLog(TermIndex position) {
        Replica owner = replica;
        return owner != null && !owner.has(position);
    }

    /** These entries leave the log; others may take their indexes. */
    public synchronized void cut(long from, long through) {
        for (long index = from; index <= through && !entries.isEmpty(); index++) {
            LogEntryProto entry = entries.remove(index);
            if (entry != null) {
                account.add(-bytes(entry));
            }
        }
        lastIndex = Math.min(lastIndex, from - 1);
    }

    /** Whether a follower must refuse entries. That ends once its disk has written what it has. */
    public synchronized boolean isFull() {
        if (replica == null || !account.isOverdrawn()) {
            return false;
        }
        trim();
        return account.isOverdrawn() && lastIndex > replica.flushed();
    }

    /** To be called several times a second, so that an idle log gives its memory back. */
    public synchronized void tend() {
        trim();
        idle = true;
    }

    private void trim() {
        if (replica == null || entries.isEmpty()) {
            return;
        }
        long written = replica.flushed();
        long applied = replica.applied();
        boolean leads = replica.leads();
        for (Iterator<LogEntryProto> oldest = entries.values().iterator(); oldest.hasNext(); ) {
            LogEntryProto entry = oldest.next();
            boolean isApplied = entry.getIndex() <= applied;
            if (entry.getIndex() > written || keeps(isApplied, leads)) {
                return;
            }
            oldest.remove();
            account.add(-bytes(entry));
            // Also if it counts as applied: a backfill skips entries.
            replica.forget(TermIndex.valueOf(entry));
        }
    }

    private boolean keeps(boolean isApplied, boolean leads) {
        if (closed) {
            return false;
        }
        if (!isApplied) {
            // A leader's proposer holds them anyway.
            return leads || !account.isOverdrawn();
        }
        return leads
                && account.bytes() <= MAX_APPLIED_BYTES
                && budget.usedBytes() <= budget.maxBytes() / (idle ? 4 : 2);
    }

    private static long bytes(LogEntryProto entry) {
        return entry.getSerializedSize() + OVERHEAD_BYTES;
    }

    /** Gives its part of the budget back. The log stays readable. Idempotent. */
    @Override
    public synchronized void close() {
        closed = true;
        LOGS.values().remove(this);
        trim();
        account.close();
    }
}
