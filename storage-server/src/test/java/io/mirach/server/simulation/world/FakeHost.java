package io.mirach.server.simulation.world;

import io.mirach.raft.BackfillListener;
import io.mirach.raft.CommittedEntry;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReadLease;
import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicaLostException;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.Salvage;
import io.mirach.raft.StateDamagedException;
import io.mirach.server.chunk.LogFolder;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** The replicas of one data dir, during one life of its node. */
final class FakeHost implements RaftHost {
    private static final List<Integer> SEGMENT_BYTES = List.of(16 << 10, 32 << 10, 128 << 10);

    final FakeRaft raft;
    final RaftHostConfig config;
    final SimulatedDisk disk;
    final ReadLease.Channel leases;
    final SimulatedProcess process;
    final BackfillListener backfills;
    private final UUID id;
    private final RaftHost.StateMachines machines;
    private final RaftHost.FailureListener failures;
    final SimulatedThread thread;
    Optional<UnaryOperator<byte[]>> exchanges = Optional.empty();
    private final Map<UUID, FakeLog<?>> logs = new TreeMap<>();
    private boolean abandoned;

    FakeHost(
            FakeRaft raft,
            RaftHostConfig config,
            SimulatedDisk disk,
            RaftHost.StateMachines machines,
            ReadLease.Channel leases,
            RaftHost.FailureListener failures,
            BackfillListener backfills) {
        this.raft = raft;
        this.config = config;
        this.disk = disk;
        this.leases = leases;
        this.id = config.peerId();
        this.machines = machines;
        this.failures = failures;
        this.backfills = backfills;
        this.process = raft.world.current().process();
        this.thread = process.newThread();
        for (FakeGroup group : raft.groups.values()) {
            FakeGroup.StoredLog stored = group.logs.get(id);
            if (stored != null && stored.lostBecause.isEmpty()) {
                try {
                    open(group);
                } catch (StateDamagedException e) {
                    stored.lostBecause = Optional.of(e.getMessage());
                }
            }
        }
    }

    boolean isOpen() {
        return !abandoned && !process.hasCrashed();
    }

    void fail() {
        abandoned = true;
        thread.execute(
                () ->
                        failures.failed(
                                "The log could not be written",
                                new IOException("Input/output error")));
    }

    private void open(FakeGroup group) {
        FakeLog<?> log = new FakeLog<>(this, group, machines.open(group.id));
        logs.put(group.id, log);
        group.running.put(id, log);
    }

    private void create(FakeGroup group, Members members, LogPosition bornAt) {
        Optional<String> lostBecause = Optional.ofNullable(lostGroups().get(group.id));
        deleteLog(group);
        FakeGroup.StoredLog stored =
                new FakeGroup.StoredLog(
                        new LogFolder(
                                config.storageDir().resolve("log-" + group.id),
                                raft.world.oneOf(SEGMENT_BYTES)));
        stored.members = members;
        stored.membersIndex = bornAt.index();
        stored.bornAt = bornAt.index();
        stored.term = bornAt.term();
        group.logs.put(id, stored);
        // As with Ratis, a lost replica stays so if its state cannot be opened.
        stored.lostBecause = lostBecause;
        open(group);
        stored.lostBecause = Optional.empty();
    }

    private void deleteLog(FakeGroup group) {
        Optional.ofNullable(group.logs.remove(id)).ifPresent(log -> log.files.clear());
    }

    private void stop(UUID groupId) {
        Optional.ofNullable(logs.remove(groupId)).ifPresent(FakeLog::close);
    }

    /** Applies an entry, and checks that all replicas and replays answer alike. */
    <R> List<R> apply(
            ReplicatedStateMachine<R> machine, FakeGroup.StoredLog log, FakeGroup.Entry entry) {
        CommittedEntry committed = log.committed(entry);
        List<ByteBuf> commands = committed.commands();
        List<R> replies = List.of();
        if (commands.isEmpty()) {
            machine.skip(entry.position);
        } else {
            replies = machine.apply(entry.position, commands, committed.place());
        }
        compare(machine, entry, commands, replies);
        return replies;
    }

    /** The observer hears of empty entries too: a recovered group may log nothing else. */
    private void compare(
            ReplicatedStateMachine<?> machine,
            FakeGroup.Entry entry,
            List<ByteBuf> commands,
            List<?> replies) {
        if (entry.replies == null) {
            entry.replies = replies;
            raft.observer.applied(machine, commands, replies);
        }
        raft.world.check(
                replies.equals(entry.replies),
                () ->
                        process.name()
                                + " answers "
                                + entry.position
                                + " with "
                                + replies
                                + ", and another replica with "
                                + entry.replies);
    }

    static Set<UUID> ids(List<Peer> peers) {
        return peers.stream().map(Peer::id).collect(Collectors.toSet());
    }

    private CompletableFuture<Void> manage(Runnable change) {
        return CompletableFuture.runAsync(
                () -> {
                    if (!isOpen()) {
                        throw new RefusedException(
                                RefusedException.Reason.NO_SUCH_GROUP, Optional.empty());
                    }
                    change.run();
                },
                thread);
    }

    @Override
    public CompletableFuture<Void> createGroup(RaftGroupMembers first) {
        return manage(
                () -> {
                    UUID groupId = first.groupId();
                    if (lostGroups().containsKey(groupId)) {
                        throw new ReplicaLostException(groupId, lostGroups().get(groupId));
                    }
                    if (!logs.containsKey(groupId)) {
                        Members members = new Members(ids(first.peers()), Set.of(), false);
                        create(
                                raft.groups.computeIfAbsent(
                                        groupId,
                                        any ->
                                                new FakeGroup(
                                                        raft, groupId, members, LogPosition.NONE)),
                                members,
                                LogPosition.NONE);
                    }
                });
    }

    @Override
    public CompletableFuture<Void> createLearner(
            RaftGroupMembers voters, Peer self, LogPosition without) {
        return manage(
                () -> {
                    FakeLog<?> existing = logs.get(voters.groupId());
                    if (existing != null && !existing.mayVote()) {
                        return;
                    }
                    if (existing != null && existing.votesBeyond(without.index())) {
                        throw new IllegalStateException("the replica here has its vote");
                    }
                    stop(voters.groupId());
                    create(
                            raft.groups.get(voters.groupId()),
                            new Members(ids(voters.peers()), Set.of(id), false),
                            without);
                });
    }

    @Override
    public CompletableFuture<Void> succeed(UUID from, UUID to, Peer self) {
        return manage(
                () -> {
                    if (logs.containsKey(to)) {
                        return;
                    }
                    if (!logs.containsKey(from) || raft.groups.containsKey(to)) {
                        throw new ReplicaLostException(from, "it is not here");
                    }
                    FakeGroup.StoredLog retired = logs.get(from).stored;
                    retired.lostBecause = Optional.of("it goes on as " + to);
                    stop(from);
                    LogPosition base;
                    try (ReplicatedStateMachine<?> machine = machines.open(from)) {
                        machine.opened(retired.files.segments());
                        machine.abandonCopy();
                        for (long index = machine.appliedPosition().index() + 1;
                                index <= retired.lastIndex;
                                index++) {
                            apply(machine, retired, raft.groups.get(from).entry(index));
                        }
                        base = machine.checkpoint();
                    }
                    machines.handOver(from, to);
                    Members alone = new Members(Set.of(id), Set.of(), false);
                    raft.groups.put(to, new FakeGroup(raft, to, alone, base));
                    create(raft.groups.get(to), alone, LogPosition.NONE);
                });
    }

    @Override
    public CompletableFuture<Void> removeGroup(UUID groupId, long configuration) {
        return manage(
                () -> {
                    FakeLog<?> log = logs.get(groupId);
                    if (log != null && log.stored.membersIndex > configuration) {
                        throw new MembersRefusedException(
                                MembersRefusedException.Reason.NOT_ALLOWED,
                                log.stored.members,
                                "the replica is of a later configuration");
                    }
                    stop(groupId);
                    raft.group(groupId).ifPresent(this::deleteLog);
                });
    }

    @Override
    public UUID peerId() {
        return id;
    }

    @Override
    public Set<UUID> groups() {
        return new TreeSet<>(logs.keySet());
    }

    @Override
    public Map<UUID, String> lostGroups() {
        Map<UUID, String> lost = new TreeMap<>();
        for (FakeGroup group : raft.groups.values()) {
            Optional.ofNullable(group.logs.get(id))
                    .flatMap(log -> log.lostBecause)
                    .ifPresent(why -> lost.put(group.id, why));
        }
        return lost;
    }

    @Override
    @SuppressWarnings("unchecked") // The caller knows its state machine.
    public <R> Optional<ReplicatedLog<R>> log(UUID groupId) {
        return Optional.ofNullable((ReplicatedLog<R>) logs.get(groupId));
    }

    @Override
    public Optional<CopyControl> copyControl(UUID groupId) {
        return Optional.ofNullable(logs.get(groupId));
    }

    @Override
    public void standLast(UUID groupId, Duration headStart) {
        Optional.ofNullable(logs.get(groupId))
                .ifPresent(log -> log.standsLast = !headStart.isZero());
    }

    @Override
    public CompletableFuture<byte[]> exchange(UUID peer, byte[] message) {
        return raft.exchange(this, peer, message);
    }

    @Override
    public void answerExchanges(UnaryOperator<byte[]> answer) {
        exchanges = Optional.of(answer);
    }

    @Override
    public void shortenLogs() {
        logs.values().forEach(FakeLog::shorten);
    }

    @Override
    public void abandon(Throwable cause) {
        abandoned = true;
    }

    @Override
    public void close() {
        abandoned = true;
        groups().forEach(this::stop);
    }

    // The rest concerns quarantine, sockets, timings and leases, which these logs do not have.

    @Override
    public Optional<Salvage> salvage(UUID groupId) {
        return Optional.empty();
    }

    @Override
    public Map<UUID, String> outvotedGroups() {
        return Map.of();
    }

    @Override
    public CompletableFuture<Void> discardOutvoted(UUID groupId) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void reach(Peer peer) {}

    @Override
    public Duration syncTime() {
        return Duration.ZERO;
    }

    @Override
    public Duration applyTime(UUID exceptGroupId) {
        return Duration.ZERO;
    }

    @Override
    public Duration pendingSyncTime() {
        return Duration.ZERO;
    }

    @Override
    public ReadLease readLease() {
        return new ReadLease() {
            @Override
            public Set<UUID> confirm(UUID from, List<Claim> claims) {
                return Set.of();
            }

            @Override
            public void noLeasesHold() {}
        };
    }
}
