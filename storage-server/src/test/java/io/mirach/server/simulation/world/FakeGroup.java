package io.mirach.server.simulation.world;

import io.mirach.raft.CommittedEntry;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.server.chunk.LogFolder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * What Raft promises of one group, without its messages. There is one committed log, and each
 * replica has a prefix of it. A leader commits when it reaches a majority. A deposed leader does
 * not know it at once, and its successor commits a random part of what was under way.
 */
public final class FakeGroup {
    private static final long HEARTBEAT_NANOS = 250 * World.MS;
    private static final long CONFIRMED_NANOS = 800 * World.MS;
    private static final long ELECTION_NANOS = World.SECOND;

    /** A batch of commands, or else a configuration. */
    static final class Entry {
        final List<byte[]> commands = new ArrayList<>();
        Members members;
        LogPosition position;
        List<?> replies;

        List<ByteBuf> buffers() {
            return commands.stream()
                    .map(bytes -> Unpooled.wrappedBuffer(bytes).asReadOnly())
                    .toList();
        }
    }

    /** What one data dir has on its disk. */
    static final class StoredLog {
        // Only the entries for whose place the state machine has asked.
        final LogFolder files;
        long firstIndex;
        long lastIndex = -1;
        long term;
        Members members;
        long membersIndex = -1;
        // Of a rebuilt replica: it votes only by a later configuration.
        long bornAt = -1;
        Optional<String> lostBecause = Optional.empty();

        StoredLog(LogFolder files) {
            this.files = files;
        }

        CommittedEntry committed(Entry entry) {
            return new CommittedEntry(
                    entry.position,
                    entry.buffers(),
                    () -> files.put(entry.position, entry.commands));
        }
    }

    public final UUID id;
    final Map<UUID, StoredLog> logs = new TreeMap<>();
    final Map<UUID, FakeLog<?>> running = new TreeMap<>();
    private final World world;
    private final Network network;
    private final LogPosition base;
    private final List<Entry> committed = new ArrayList<>();
    private final Deque<Entry> pending = new ArrayDeque<>();
    private Set<UUID> heldBack = Set.of();
    private Set<UUID> stalled = Set.of();
    private Members members;
    private long membersIndex = -1;
    private long term;
    private FakeLog<?> leader;
    private long electionNanos;

    FakeGroup(FakeRaft raft, UUID id, Members members, LogPosition base) {
        this.world = raft.world;
        this.network = raft.network;
        this.id = id;
        this.members = members;
        this.base = base;
        this.term = base.term();
        world.after(HEARTBEAT_NANOS, this::tick);
    }

    public Members members() {
        return members;
    }

    public Optional<UUID> leader() {
        return Optional.ofNullable(leader).filter(FakeLog::leads).map(log -> log.host.peerId());
    }

    /** The last entry of the group that this one succeeded. */
    public long baseIndex() {
        return base.index();
    }

    public long lastIndex() {
        return base.index() + committed.size();
    }

    /** The newest entry on a data dir; -1 if its replica is gone or partly copied. */
    public long lastIndexOn(UUID dataDir) {
        FakeLog<?> log = running.get(dataDir);
        return !logs.containsKey(dataDir) || (log != null && log.isMixed())
                ? -1
                : logs.get(dataDir).lastIndex;
    }

    /** Whether the disks that are left could elect a leader. */
    public boolean hasQuorum() {
        return members.voters().stream()
                        .anyMatch(dir -> logs.containsKey(dir) && lastIndexOn(dir) == lastIndex())
                && isMajority(
                        members,
                        dir -> logs.containsKey(dir) && logs.get(dir).lostBecause.isEmpty());
    }

    /** The state machines that are open, by data dir. */
    public Map<UUID, ReplicatedStateMachine<?>> machines() {
        Map<UUID, ReplicatedStateMachine<?>> machines = new TreeMap<>();
        running.forEach((dir, log) -> machines.put(dir, log.machine));
        return machines;
    }

    /** The data dirs that have a log. */
    public List<UUID> holders() {
        return List.copyOf(logs.keySet());
    }

    /** From now on just these followers get no entries, though their nodes are well. */
    public void holdBack(List<UUID> dataDirs) {
        heldBack = Set.copyOf(dataDirs);
    }

    /** From now on just these followers apply nothing, though they take all entries. */
    public void stallApplying(List<UUID> dataDirs) {
        stalled = Set.copyOf(dataDirs);
    }

    boolean appliesLate(UUID dataDir) {
        return stalled.contains(dataDir);
    }

    /** Another replica that has all entries leads at once, as after a hand-over. */
    public void handOver(UUID dataDir) {
        leader.transferLeadership(dataDir);
    }

    /** The next start of a stopped data dir finds its log damaged. */
    public void damageLog(UUID dataDir) {
        Optional.ofNullable(logs.get(dataDir))
                .ifPresent(log -> log.lostBecause = Optional.of("its log is damaged"));
    }

    Entry entry(long index) {
        return committed.get((int) (index - base.index() - 1));
    }

    LogPosition position(long index) {
        return index > base.index() ? entry(index).position : index < 0 ? LogPosition.NONE : base;
    }

    boolean isConfirmed(FakeLog<?> log) {
        return log.equals(leader) && world.now() - log.quorumNanos < CONFIRMED_NANOS;
    }

    /** An entry for the caller to fill. That of a deposed leader is never committed. */
    Entry append(FakeLog<?> by, boolean mayShare) {
        if (!by.equals(leader)) {
            return new Entry();
        }
        if (!mayShare || pending.isEmpty() || pending.getLast().members != null) {
            pending.add(new Entry());
            world.after(network.latencyNanos(), this::replicate);
        }
        return pending.getLast();
    }

    private void tick() {
        replicate();
        askForGates();
        running.values().forEach(log -> log.timeOut(2 * ELECTION_NANOS));
        if (world.now() >= electionNanos) {
            List<FakeLog<?>> able = running.values().stream().filter(this::canWin).toList();
            List<FakeLog<?>> eager = able.stream().filter(log -> !log.standsLast).toList();
            if (!able.isEmpty()) {
                elect(world.oneOf(eager.isEmpty() ? able : eager));
            }
        }
        world.after(HEARTBEAT_NANOS, this::tick);
    }

    private void askForGates() {
        for (FakeLog<?> log : running.values()) {
            if (log.host.disk.isFilled()
                    && leader != null
                    && leader.leads()
                    && !log.equals(leader)
                    && members.voters().contains(log.host.peerId())
                    && reaches(leader, log.host.peerId())) {
                leader.askForGate(log.host);
            }
        }
    }

    boolean reaches(FakeLog<?> from, UUID dataDir) {
        FakeLog<?> to = running.get(dataDir);
        return to != null
                && from.isOpen()
                && to.isOpen()
                && network.connects(from.host.process, to.host.process);
    }

    boolean canWin(FakeLog<?> log) {
        return members.voters().contains(log.host.peerId())
                && log.mayVote()
                && !log.isMixed()
                && log.stored.lastIndex == lastIndex()
                && isMajority(members, dir -> reaches(log, dir));
    }

    private static boolean isMajority(Members of, Predicate<UUID> counts) {
        int count = 0;
        for (UUID voter : of.voters()) {
            count += counts.test(voter) ? 1 : 0;
        }
        return 2 * count > of.voters().size();
    }

    void elect(FakeLog<?> winner) {
        while (!pending.isEmpty() && world.chance(0.5)) {
            pending.removeLast();
        }
        pending.removeIf(entry -> entry.members != null);
        leader = winner;
        term++;
        world.trace(winner.host.process.name() + " leads " + id + " in term " + term);
        winner.lead(term);
        winner.configure(members);
        putOffElection();
    }

    private void putOffElection() {
        leader.quorumNanos = world.now();
        electionNanos = world.now() + world.random().nextLong(ELECTION_NANOS, 2 * ELECTION_NANOS);
    }

    private void replicate() {
        if (leader == null || !leader.leads() || !reaches(leader, leader.host.peerId())) {
            return;
        }
        Map<UUID, FakeLog<?>> reached = new TreeMap<>(running);
        reached.entrySet()
                .removeIf(
                        each ->
                                !each.getValue().equals(leader)
                                        && (!includes(members, each.getKey())
                                                || heldBack.contains(each.getKey())
                                                || !reaches(leader, each.getKey())
                                                || network.strikes()));
        reached.values().forEach(this::send);
        if (isMajority(members, reached::containsKey) && !awaitsLostVoters()) {
            putOffElection();
        }
        while (!pending.isEmpty()
                && isMajority(
                        Objects.requireNonNullElse(pending.element().members, members),
                        dir ->
                                reached.containsKey(dir)
                                        && !reached.get(dir).isMixed()
                                        && reached.get(dir).stored.lastIndex == lastIndex())) {
            commit(pending.remove());
            // A replica never hears of its own removal.
            reached.keySet().removeIf(dir -> !includes(members, dir));
            reached.values().forEach(this::send);
        }
    }

    /** A leader also needs a majority of the configuration that it has appended. */
    private boolean awaitsLostVoters() {
        Entry next = pending.peek();
        return next != null && next.members != null && !isMajority(next.members, logs::containsKey);
    }

    private void commit(Entry entry) {
        entry.position = new LogPosition(term, lastIndex() + 1);
        committed.add(entry);
        if (entry.members != null) {
            members = entry.members;
            membersIndex = lastIndex();
            world.trace(id + " at " + membersIndex + ": " + members);
        }
    }

    private void send(FakeLog<?> to) {
        to.stored.members = members;
        to.stored.membersIndex = membersIndex;
        to.hear(leader, term);
    }

    static boolean includes(Members members, UUID dataDir) {
        return members.voters().contains(dataDir) || members.learners().contains(dataDir);
    }
}
