package io.mirach.raft.ratis;

import io.mirach.raft.LogPosition;
import io.mirach.raft.MembersRefusedException;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaLostException;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.Salvage;
import io.mirach.raft.StateDamagedException;
import io.mirach.raft.ratis.disk.Rebirth;
import io.mirach.raft.ratis.disk.ReplicaFiles;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;

/**
 * The replicas that one host has open in Ratis, and how they come and go. What changes them blocks,
 * and is confined to the start and then to the thread that manages groups; the rest is thread-safe.
 */
final class RatisGroups {
    private final ReplicaFiles replicas;
    private final RaftHost.StateMachines stateMachines;
    private final Supplier<Instant> clock;
    private final GroupHost host;
    private final Map<UUID, RatisGroup<?>> groups = new ConcurrentHashMap<>();
    private final Map<UUID, RaftGroupMembers> initialMembers = new ConcurrentHashMap<>();
    // Opened for the check, until Ratis asks for them.
    private final Map<UUID, ReplicatedStateMachine<?>> opened = new ConcurrentHashMap<>();
    private final ClientId clientId = ClientId.randomId();
    private final AtomicLong callIds = new AtomicLong();
    private RaftServer server;

    RatisGroups(
            ReplicaFiles replicas,
            RaftHost.StateMachines stateMachines,
            Supplier<Instant> clock,
            GroupHost host) {
        this.replicas = replicas;
        this.stateMachines = stateMachines;
        this.clock = clock;
        this.host = host;
    }

    Optional<RatisGroup<?>> find(UUID id) {
        return Optional.ofNullable(groups.get(id));
    }

    Collection<RatisGroup<?>> all() {
        return groups.values();
    }

    /** Replicas that are on disk and must not be used, with the reasons. */
    Map<UUID, String> lost() {
        return replicas.lost();
    }

    Optional<Salvage> salvage(UUID id) {
        return replicas.salvage(id);
    }

    /** The members to begin with, if the group is being created. */
    Optional<RaftGroupMembers> initialMembers(UUID id) {
        return Optional.ofNullable(initialMembers.get(id));
    }

    // ---- The start ----

    /** Ratis opens whatever it finds, so what is lost is set aside before. Returns the rest. */
    Set<UUID> checkReplicas(Peer self) throws IOException {
        succession(self).finishAll();
        succession(self).assessLost();
        for (UUID id : replicas.found()) {
            try {
                openIfSound(id);
            } catch (StateDamagedException e) {
                replicas.lose(id, e.getMessage(), clock.get());
            }
        }
        return Set.copyOf(opened.keySet());
    }

    /** Called by Ratis when a group is created or found on disk. */
    StateMachine open(RaftGroupId groupId) {
        UUID id = groupId.getUuid();
        RatisGroup<?> group = newGroup(id, opened.remove(id));
        groups.put(id, group);
        host.leases().add(group);
        return group.stateMachine();
    }

    private <R> RatisGroup<R> newGroup(UUID id, ReplicatedStateMachine<R> stateMachine) {
        return new RatisGroup<>(id, stateMachine, stateMachines.times(id), host);
    }

    /** Ratis has started, with the groups that it found. */
    void serve(RaftServer started) {
        server = started;
        groups.values().forEach(RatisGroup::beginServing);
        groups.values().forEach(RatisGroup::tendElections);
    }

    // ---- Coming and going ----

    /** See {@link RaftHost#createGroup}. */
    void create(RaftGroupMembers members) throws IOException {
        UUID id = members.groupId();
        RatisGroup<?> existing = groups.get(id);
        if (existing != null && existing.hasMembers()) {
            return;
        }
        if (existing != null) {
            // A creation that was cut off before the members were written: nothing has happened in
            // it yet, and it starts again with them.
            close(id, false);
        }
        if (replicas.lost().containsKey(id) || !openIfSound(id)) {
            // It may have acknowledged what it no longer has: under its old vote it never returns.
            throw new ReplicaLostException(id, replicas.lost().get(id));
        }
        initialMembers.put(id, members);
        try {
            add(id, MemberChanges.peers(members.peers(), RaftPeerRole.FOLLOWER));
        } finally {
            initialMembers.remove(id);
        }
    }

    /** See {@link RaftHost#createLearner}. */
    void createLearner(RaftGroupMembers members, Peer self, LogPosition without)
            throws IOException {
        UUID id = members.groupId();
        RatisGroup<?> existing = groups.get(id);
        if (existing != null) {
            if (existing.votingRight().isLearning()) {
                return;
            }
            if (existing.votingRight().isVoterSince(without.index())) {
                throw new IllegalStateException("the replica of " + id + " here has its vote");
            }
            // What was left of a former member. It knows nothing that the others do not.
            close(id, true);
        }
        List<RaftPeer> peers =
                new ArrayList<>(MemberChanges.peers(members.peers(), RaftPeerRole.FOLLOWER));
        peers.addAll(MemberChanges.peers(List.of(self), RaftPeerRole.LISTENER));
        ReplicatedStateMachine<?> machine = stateMachines.open(id);
        opened.put(id, machine);
        LogPosition state = machine.durablePosition();
        try {
            replicas.create(
                    id,
                    InitialMembers.entry(members, Optional.of(self), without),
                    Math.max(without.term(), state.term()),
                    new Rebirth(without.index(), state.index()));
        } catch (IOException | RuntimeException e) {
            closeUnused(id);
            throw e;
        }
        add(id, peers);
    }

    /** See {@link RaftHost#succeed}. */
    void succeed(UUID from, UUID to, Peer self) throws IOException {
        if (groups.containsKey(to)) {
            return;
        }
        if (groups.containsKey(from)) {
            close(from, false);
        }
        succession(self).make(from, to, clock.get());
        if (!openIfSound(to)) {
            throw new ReplicaLostException(to, replicas.lost().get(to));
        }
        add(to, MemberChanges.peers(List.of(self), RaftPeerRole.FOLLOWER));
    }

    private Succession succession(Peer self) {
        return new Succession(replicas, stateMachines, self);
    }

    /** See {@link RaftHost#removeGroup}. */
    void remove(UUID id, long configuration) throws IOException {
        RatisGroup<?> group = groups.get(id);
        if (group != null && group.votingRight().isBeyond(configuration)) {
            throw new MembersRefusedException(
                    MembersRefusedException.Reason.NOT_ALLOWED,
                    group.status().members(),
                    "the replica here is of a later configuration than " + configuration);
        }
        close(id, true);
    }

    /** Quarantines a replica whose group has gone on with another history. */
    void outvote(RatisGroup<?> group) throws IOException {
        UUID id = group.groupId();
        if (group.equals(groups.get(id))) {
            long committed = group.history().read().committed();
            close(id, false);
            replicas.outvote(id, committed, clock.get());
        }
    }

    /** See {@link RaftHost#outvotedGroups}. */
    Map<UUID, String> outvoted() {
        return replicas.outvoted();
    }

    /** See {@link RaftHost#discardOutvoted}. */
    void discardOutvoted(UUID id) throws IOException {
        replicas.discardOutvoted(id);
    }

    /** Opens a group's state machine for Ratis, unless the replica proves to be lost. */
    private boolean openIfSound(UUID id) throws IOException {
        ReplicatedStateMachine<?> machine = stateMachines.open(id);
        opened.put(id, machine);
        if (replicas.isSound(id, machine, clock.get())) {
            return true;
        }
        closeUnused(id);
        return false;
    }

    private void closeUnused(UUID id) {
        ReplicatedStateMachine<?> unused = opened.remove(id);
        if (unused != null) {
            unused.close();
        }
    }

    /** Has Ratis open a group, with what is on disk of it. */
    private void add(UUID id, List<RaftPeer> peers) throws IOException {
        RaftGroup group = RaftGroup.valueOf(PeerIds.raftGroupId(id), peers);
        try {
            // format=false recovers what an earlier, cut off creation has left, and formats only a
            // directory that is empty.
            check(
                    server.groupManagement(
                            GroupManagementRequest.newAdd(
                                    clientId,
                                    server.getId(),
                                    callIds.incrementAndGet(),
                                    group,
                                    false)));
            groups.get(id).beginServing();
            groups.get(id).tendElections();
        } catch (IOException | RuntimeException e) {
            closeUnused(id);
            RatisGroup<?> half = groups.remove(id);
            if (half != null) {
                half.beginClose();
                half.endClose();
            }
            throw e;
        }
    }

    private void close(UUID id, boolean deleteLog) throws IOException {
        RatisGroup<?> group = groups.get(id);
        if (group == null) {
            if (deleteLog) {
                replicas.remove(id);
            }
            return;
        }
        group.beginClose();
        check(
                server.groupManagement(
                        GroupManagementRequest.newRemove(
                                clientId,
                                server.getId(),
                                callIds.incrementAndGet(),
                                PeerIds.raftGroupId(id),
                                false,
                                false)));
        group.endClose();
        if (deleteLog) {
            replicas.remove(id);
        }
        groups.remove(id, group);
    }

    private static void check(RaftClientReply reply) throws IOException {
        if (!reply.isSuccess()) {
            throw reply.getException() == null
                    ? new IOException("Ratis refused without a reason")
                    : reply.getException();
        }
    }

    // ---- The end ----

    /** Nothing is accepted any more; what Ratis has will still be completed by it. Idempotent. */
    void beginClose() {
        groups.values().forEach(RatisGroup::beginClose);
    }

    /** Ratis is closed. */
    void endClose() {
        beginClose(); // One may have come meanwhile.
        groups.values().forEach(RatisGroup::endClose);
        opened.values().forEach(ReplicatedStateMachine::close);
    }
}
