package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.CommittedEntry;
import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.raft.LogSegment;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.RoleChange;
import io.mirach.raft.StateDamagedException;
import io.mirach.server.store.ChunkBatch;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.copy.BlockCopy;
import io.mirach.server.store.copy.CopyReceiver;
import io.mirach.server.store.copy.CopySource;
import io.mirach.server.store.copy.StateExport;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.LayerRecord;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * A placement group's replica: applies its log to a {@link ChunkStore}. All commands of an entry,
 * and the entry's position, become one batch of the store, so that an entry takes effect as a whole
 * and exactly once.
 */
public final class ChunkStateMachine implements ReplicatedStateMachine<ChunkReply> {
    private static final int EXTENTS_KEPT = 4096;
    private static final int WINDOWS_KEPT = 2048;

    private final UUID groupId;
    private final ChunkStores stores;
    private final DamageListener damageListener;
    private final DigestListener digestListener;
    private final RecordPrefetch prefetch =
            new RecordPrefetch(
                    (layer, block, perExtent) -> store().warm(layer, block, perExtent),
                    (layer, block) -> store().stripes().isRemembered(layer, block),
                    Scheduler::nanoTime);
    private final ChunkStore store;
    private final GivenPermits permits =
            new GivenPermits(this::tables, () -> appliedPosition().index());
    private final AtomicLong committedIndex = new AtomicLong(-1);
    // What readers check against: the newest entry that is applied.
    private volatile GroupTables tables;
    // The tables of an entry that cuts a clone's tie or takes slots away, while it is committed;
    // else null.
    private volatile GroupTables cutting;
    private volatile AnsweredWrites answered;
    // Confined to whoever applies.
    private BlockWriter blocks;
    private WindowCache windows;
    private TableChanges changes;
    private LayerChanges layers;
    private SlotChanges slots;
    // Held by whoever applies, also a repair.
    private final Object applyLock = new Object();
    // Copies from replicas that are ahead. Under applyLock.
    private final AwaitedRepairs awaited = new AwaitedRepairs();
    // An entry could not be applied, and what is cached has a part of it. Under applyLock.
    private boolean stopped;
    // By the entry under way.
    private final List<DigestOrder> digestsOrdered = new ArrayList<>();

    /** The replica of {@code groupId} in these stores. */
    public ChunkStateMachine(
            UUID groupId,
            ChunkStores stores,
            DamageListener damageListener,
            DigestListener digestListener) {
        this.groupId = groupId;
        this.stores = stores;
        this.damageListener = damageListener;
        this.digestListener = digestListener;
        this.store = stores.chunkStore(groupId);
        try {
            store.whenBlockDamaged(
                    e -> damageListener.damaged(groupId, e.layer(), e.block(), e.getMessage()));
            store.whenUnreadable(why -> damageListener.recordsDamaged(groupId, why));
            load();
            show(store.appliedPosition().index());
        } catch (RuntimeException e) {
            // What is open cannot be dropped, and the replica not be rebuilt.
            store.close();
            throw e;
        }
    }

    /** Begins all caches anew. */
    private void load() {
        tables = GroupTables.of(store.tables());
        windows = new WindowCache(store, store.cacheCapacity(WINDOWS_KEPT));
        answered = new AnsweredWrites(this::tables, windows, store.appliedPosition().index());
        ExtentCache extents = new ExtentCache(store, store.cacheCapacity(EXTENTS_KEPT));
        blocks = new BlockWriter(groupId, store, extents, damageListener);
        changes = new TableChanges(blocks, new TailCut(store, blocks), windows, tables);
        BlockMover mover = new BlockMover(blocks, extents);
        layers = new LayerChanges(changes, blocks, mover);
        slots = new SlotChanges(changes, blocks, mover, windows);
    }

    public UUID groupId() {
        return groupId;
    }

    /** Who is to be told of this replica's damage. */
    public DamageListener damageListener() {
        return damageListener;
    }

    @Override
    public LogPosition durablePosition() {
        return store.durablePosition();
    }

    @Override
    public LogPosition appliedPosition() {
        return store.appliedPosition();
    }

    @Override
    public void opened(List<LogSegment> segments) {
        synchronized (applyLock) {
            store.opened(segments);
        }
    }

    @Override
    public void appended(Supplier<List<ByteBuf>> commands) {
        prefetch.appended(commands, tables);
    }

    /** From now on, these threads fetch the records that appended entries will need. */
    public void prefetchOn(Executor readers) {
        prefetch.use(readers);
    }

    @Override
    public Optional<List<ChunkReply>> foresee(long index, List<ByteBuf> commands) {
        if (!answered.add(index, DecodedEntry.decode(commands))) {
            return Optional.empty();
        }
        committedIndex.accumulateAndGet(index, Math::max);
        return Optional.of(Collections.nCopies(commands.size(), ChunkReply.of(ErrorCode.OK)));
    }

    /**
     * The newest entry that is applied or foreseen, and so at least each that was answered. For any
     * thread.
     */
    public long committedIndex() {
        return committedIndex.get();
    }

    @Override
    public void roleChanged(RoleChange change) {
        if (change.leads()) {
            permits.elected();
        }
    }

    public GivenPermits permits() {
        return permits;
    }

    /**
     * The entry that has to be applied before a read of these blocks, since a write of it is
     * acknowledged; -1 if there is none. For any thread.
     */
    public long awaitedBy(long firstBlock, long blockCount) {
        return answered.newestIn(firstBlock, blockCount);
    }

    @Override
    public List<ChunkReply> apply(LogPosition position, List<ByteBuf> commands) {
        return apply(position, commands, Optional::empty);
    }

    @Override
    public List<ChunkReply> apply(
            LogPosition position, List<ByteBuf> commands, Supplier<Optional<EntryPlace>> place) {
        return applyTogether(
                List.of(DecodedEntry.of(new CommittedEntry(position, commands, place))));
    }

    @Override
    public void applyAll(List<CommittedEntry> entries) {
        List<DecodedEntry> all = entries.stream().map(DecodedEntry::of).toList();
        synchronized (applyLock) {
            for (int from = 0, end; from < all.size(); from = end) {
                // A repair waits for the state of one certain entry.
                end = awaited.isEmpty() ? DecodedEntry.endOfBatch(all, from) : from + 1;
                applyTogether(all.subList(from, end));
            }
        }
    }

    private List<ChunkReply> applyTogether(List<DecodedEntry> entries) {
        synchronized (applyLock) {
            try {
                return applyNext(entries);
            } catch (StoreException e) {
                throw e.isUnreadable() ? damaged(e) : e;
            } finally {
                cutting = null;
            }
        }
    }

    /** Records that an entry needs cannot be read. What the others do now is not known here. */
    private StateDamagedException damaged(StoreException unreadable) {
        stopped = true;
        store.endCompactions();
        return new StateDamagedException("records cannot be read", unreadable);
    }

    private List<ChunkReply> applyNext(List<DecodedEntry> entries) {
        LogPosition position = entries.get(0).logged().position();
        requireNext(position);
        List<ChunkReply> replies = new ArrayList<>();
        try (ChunkBatch batch = store.begin()) {
            for (DecodedEntry each : entries) {
                CommittedEntry logged = each.logged();
                position = logged.position();
                blocks.begin(batch, position.index());
                changes.begin(batch);
                layers.begin(batch, position.index());
                slots.begin(batch, position.index());
                var places = new DataPlace.Finder(store, logged.place(), logged.commands());
                int first = replies.size();
                new EntryTarget(places, blocks, windows, changes, layers, slots, digestsOrdered)
                        .apply(each.commands(), replies);
                answered.verify(position.index(), replies.subList(first, replies.size()));
                batch.endEntry(position.index());
            }
            blocks.end();
            windows.flushTo(batch);
            if (layers.hasCutATie() || slots.hasTakenAway()) {
                cutting = changes.tables();
            }
            batch.commit(position);
        }
        // After the commit: a reader that passes the new checks finds the new blocks.
        tables = changes.tables();
        show(position.index());
        if (!digestsOrdered.isEmpty()) {
            // After the commit too: wherever in its entry the order is, the whole entry counts.
            digestsOrdered.forEach(order -> digestListener.ordered(groupId, order, store::export));
            digestsOrdered.clear();
        }
        if (!awaited.isEmpty()) {
            repairAwaited();
        }
        return replies;
    }

    /** Readers find everything up to this entry. */
    private void show(long index) {
        answered.applied(index);
        committedIndex.accumulateAndGet(index, Math::max);
    }

    @Override
    public void skip(LogPosition position) {
        synchronized (applyLock) {
            requireNext(position);
            try (ChunkBatch batch = store.begin()) {
                batch.commit(position);
            }
            show(position.index());
        }
    }

    /**
     * Makes a block what another replica has, if it is certain that both have it as of the same
     * entry; waits for the entries that the copy shows and this replica has not applied. Changes
     * nothing of the group's state. For any thread; blocks on the disk. The outcome completes on
     * the apply thread or at once; cancel it to wait no longer.
     */
    public CompletableFuture<Repair> repair(BlockCopy copy) {
        CompletableFuture<Repair> outcome = new CompletableFuture<>();
        synchronized (applyLock) {
            awaited.add(copy, outcome);
            repairAwaited();
        }
        return outcome;
    }

    private void repairAwaited() {
        if (!stopped && !isMixed()) {
            awaited.repair(store, tables, blocks);
        }
    }

    /** Whether the group has a layer, as of the newest entry applied; for any thread. */
    public boolean hasLayer(LayerId layer) {
        return tables.layer(layer).isPresent();
    }

    /** Whose a layer is, as of the newest entry applied; empty if it is gone. For any thread. */
    public Optional<VolumeId> volumeOf(LayerId layer) {
        return tables.layer(layer).map(LayerRecord::volume);
    }

    /** See {@link ChunkStore#holdGarbageCollection}; for any thread. */
    public void holdGarbageCollection(boolean hold) {
        store.holdGarbageCollection(hold);
    }

    /** See {@link ChunkStore#dropReplaced}; for any thread. */
    public void dropReplaced(LayerId layer, long block) {
        store.dropReplaced(layer, block);
    }

    /** See {@link ChunkStore#copy}; for any thread. */
    public Optional<BlockCopy> copy(LayerId layer, long block) {
        return store.copy(layer, block);
    }

    /** Whether a copy in place has begun and is not installed. Never blocks. */
    public boolean isMixed() {
        return store.inPlace().isMixed();
    }

    /** Asks the leader for the next round of a copy in place. Changes nothing. */
    public byte[] copyRequest() {
        return store.inPlace().request();
    }

    /** Opens a round for another replica, see {@link CopySource}; for any thread. */
    public CopySource giveCopy(byte[] request, long lastRoundBytes) {
        return store.inPlace().give(request, lastRoundBytes);
    }

    /**
     * Durably marks this replica as mixed, and begins a round, see {@link CopyReceiver}. After the
     * last one, {@link #imported} has its position.
     */
    public CopyReceiver receiveCopy(byte[] opening, int pageBytes, Executor syncs) {
        CopyReceiver receiver;
        synchronized (applyLock) {
            receiver = store.inPlace().receive(opening, pageBytes, syncs);
        }
        store.checkpoint();
        return receiver;
    }

    /** Makes a mixed state usable for a recovery. Blocks may be missing from it. */
    public void abandonCopy() {
        synchronized (applyLock) {
            if (isMixed()) {
                GroupTables stored = GroupTables.of(store.tables());
                store.inPlace().abandon(layer -> stored.layer(layer).map(stored::blocksPerExtent));
                install();
            }
        }
    }

    @Override
    public LogPosition logBase() {
        return store.inPlace().base().orElseGet(() -> stores.importedAt(groupId));
    }

    @Override
    public Optional<LogPosition> imported() {
        return isMixed() ? store.inPlace().finished() : Optional.empty();
    }

    @Override
    public void install() {
        synchronized (applyLock) {
            load();
            store.inPlace().install();
            show(store.appliedPosition().index());
            repairAwaited();
        }
    }

    @Override
    public LogPosition checkpoint() {
        return store.checkpoint();
    }

    @Override
    public long bytesSinceCheckpoint() {
        return store.bytesSinceCheckpoint();
    }

    @Override
    public void close() {
        store.close();
    }

    /** Begins to count what each volume stores here; for any thread. */
    public StoredCount countStored() {
        return new StoredCount(store, tables);
    }

    /** The same for some volumes. */
    public StoredCount countStored(StoredCount.Scope scope) {
        return new StoredCount(store, tables, scope);
    }

    /** The state as it is now, to be hashed; for any thread. */
    public StateExport export() {
        return store.export();
    }

    /** An entry whose changes the store and {@link #tables} both show; for any thread. */
    public long visibleIndex() {
        return answered.appliedIndex();
    }

    public GroupTables tables() {
        return tables;
    }

    /**
     * What a reader compares its chain with once it has read. The store shows an entry before
     * {@link #tables} does, and zeroes that follow a cut in that entry do not hide the former
     * parent.
     */
    GroupTables tablesAfterRead() {
        GroupTables coming = cutting;
        return coming == null ? tables : coming;
    }

    public ChunkStore store() {
        return store;
    }

    private void requireNext(LogPosition position) {
        if (isMixed()) {
            throw new IllegalStateException("a mixed replica cannot apply " + position);
        }
        if (stopped) {
            throw new StateDamagedException("an entry before " + position + " is missing", null);
        }
        if (position.compareTo(appliedPosition()) <= 0) {
            throw new IllegalStateException(
                    "entry at " + position + " is applied already: " + appliedPosition());
        }
    }
}
