package io.mirach.server.chunk;

import io.mirach.raft.CommittedEntry;
import io.mirach.raft.EntryPlace;
import io.mirach.raft.LogPosition;
import io.mirach.server.store.ChunkStores;
import io.mirach.server.store.StoreConfig;
import io.mirach.server.store.StoreConfigs;
import io.mirach.server.store.StoreMemory;
import io.mirach.server.store.StoreTampering;
import io.mirach.server.store.copy.ChangeJournal;
import io.mirach.server.store.copy.StateExport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/** A replica with its log, driven by a test: it can crash and replay. */
public final class Replica implements AutoCloseable {
    static final UUID GROUP = new UUID(7, 7);
    static final UUID DIR = new UUID(8, 8);

    /** A digest that the log ordered; the test closes the state. */
    record Ordered(long id, StateExport state) {}

    private record Entry(LogPosition position, List<byte[]> commands) {}

    final Path dir;
    final RecordedDamage damage = new RecordedDamage();
    final List<Ordered> digestsOrdered = new ArrayList<>();
    final AtomicLong usableBytes = new AtomicLong(Long.MAX_VALUE);
    final AtomicLong journalBytes = new AtomicLong(ChangeJournal.MAX_BYTES);
    public ChunkStateMachine machine;

    /** If not, all blocks become values of RocksDB, as on a file system without hard links. */
    boolean sharesFiles = true;

    /** What happens after the stores have been opened, while the log is verified. */
    Runnable whileLogIsVerified = () -> {};

    private final StoreMemory memory;
    private final List<Entry> log = new ArrayList<>();
    private final LogFolder files;
    private ChunkStores stores;
    private boolean open;

    Replica(Path dir, StoreConfig config) {
        this.dir = dir;
        this.files = new LogFolder(dir.resolve("raft"));
        this.memory = new StoreMemory(config);
        openStores();
    }

    void openStores() {
        stores = StoreConfigs.onDisk(dir, memory, usableBytes::get);
        stores.limitJournals(journalBytes::get);
        machine =
                new ChunkStateMachine(
                        GROUP,
                        stores,
                        damage,
                        (group, order, state) ->
                                digestsOrdered.add(new Ordered(order.id(), state.get())));
        whileLogIsVerified.run();
        machine.opened(files.segments());
        open = true;
    }

    /** Logs and applies an entry; takes ownership of the commands. */
    List<ChunkReply> apply(ByteBuf... commands) {
        return apply(List.of(commands));
    }

    List<ChunkReply> apply(List<ByteBuf> commands) {
        return apply(append(commands));
    }

    private List<ChunkReply> apply(Entry entry) {
        files.purge(machine.durablePosition().index());
        CommittedEntry committed = committed(entry);
        return machine.apply(committed.position(), committed.commands(), committed.place());
    }

    private CommittedEntry committed(Entry entry) {
        Optional<EntryPlace> place = files.put(entry.position(), entry.commands());
        return new CommittedEntry(
                entry.position(), views(entry), () -> place.filter(any -> sharesFiles));
    }

    private Entry append(List<ByteBuf> commands) {
        List<byte[]> copies = new ArrayList<>();
        for (ByteBuf command : commands) {
            copies.add(ByteBufUtil.getBytes(command));
            command.release();
        }
        Entry entry = new Entry(new LogPosition(1 + log.size() / 50, log.size()), copies);
        log.add(entry);
        return entry;
    }

    private static List<ByteBuf> views(Entry entry) {
        // Read-only, as the log gives them.
        return entry.commands().stream()
                .map(bytes -> Unpooled.wrappedBuffer(bytes).asReadOnly())
                .toList();
    }

    /** Applies what another replica has logged and this one has not applied. */
    void follow(Replica leader) {
        follow(leader, Integer.MAX_VALUE);
    }

    /** The same, but so many entries at most. */
    void follow(Replica leader, int entries) {
        files.purge(machine.durablePosition().index());
        machine.applyAll(
                leader.log.stream()
                        .filter(entry -> entry.position().compareTo(machine.appliedPosition()) > 0)
                        .limit(Math.max(0, entries))
                        .map(this::committed)
                        .toList());
    }

    /** Opens again what is on disk and replays the log behind it. */
    void restart() {
        closeStores();
        files.loseNames(dir);
        openStores();
        for (Entry entry : log) {
            if (entry.position().compareTo(machine.durablePosition()) > 0
                    && entry.position().compareTo(machine.appliedPosition()) > 0) {
                apply(entry);
            }
        }
    }

    /** Leaves the store as data from below level 4 is. The next entry begins a journal. */
    void loseJournal() {
        machine.checkpoint();
        closeStores();
        StoreTampering.removeJournal(dir, GROUP);
        openStores();
    }

    void closeStores() {
        if (open) {
            open = false;
            machine.close();
            stores.close();
        }
    }

    ChunkStores stores() {
        return stores;
    }

    @Override
    public void close() {
        closeStores();
        memory.close();
    }
}
