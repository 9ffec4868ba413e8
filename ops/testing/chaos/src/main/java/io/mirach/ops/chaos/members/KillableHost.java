package io.mirach.ops.chaos.members;

import io.mirach.raft.LogSpace;
import io.mirach.raft.LoopbackPorts;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.RaftMemory;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.ReplicatedStateMachine;
import io.mirach.raft.ratis.RatisHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A data dir of this process whose host can be killed: from one moment to the next nobody hears
 * from it, and what it had not written to its log is gone. Started and killed by one thread, used
 * by any.
 */
final class KillableHost {
    private static final Duration ELECTION_MIN = Duration.ofMillis(300);
    private static final Duration ELECTION_MAX = Duration.ofMillis(600);
    private static final Duration LEASE = Duration.ofMillis(300);
    private static final Duration LEASE_INTERVAL = Duration.ofMillis(60);

    /** A group's replica here. */
    record Replica(ReplicatedLog<Long> log, NumberLedger ledger) {}

    private final Peer peer;
    private final int port;
    private final Path directory;
    private final ReadLease.Channel leases;
    private volatile Optional<Life> life = Optional.empty();

    /** Some that can reach each other, not started yet, each with a folder of its own. */
    static List<KillableHost> some(int count, Path folder) {
        List<KillableHost> hosts = new ArrayList<>();
        ReadLease.Channel leases = (from, to, claims) -> ask(hosts, from, to, claims);
        for (int i = 0; i < count; i++) {
            hosts.add(
                    new KillableHost(
                            UUID.randomUUID(), folder.resolve(Integer.toString(i)), leases));
        }
        return List.copyOf(hosts);
    }

    private static CompletableFuture<Set<UUID>> ask(
            List<KillableHost> hosts, UUID from, UUID to, List<ReadLease.Claim> claims) {

        Optional<RaftHost> asking = find(hosts, from);
        Optional<RaftHost> asked = find(hosts, to);
        return asking.isPresent() && asked.isPresent()
                ? CompletableFuture.completedFuture(asked.get().readLease().confirm(from, claims))
                : CompletableFuture.failedFuture(new IOException("it is dead"));
    }

    private static Optional<RaftHost> find(List<KillableHost> hosts, UUID id) {
        return hosts.stream()
                .filter(host -> host.peer().id().equals(id))
                .findFirst()
                .flatMap(KillableHost::host);
    }

    private KillableHost(UUID id, Path directory, ReadLease.Channel leases) {
        this.port = LoopbackPorts.findFree(1);
        this.peer = new Peer(id, "127.0.0.1:" + port);
        this.directory = directory;
        this.leases = leases;
    }

    /** From a start to the next kill. */
    private static final class Life implements RaftHost.StateMachines, RaftHost.FailureListener {
        private final Links links = new Links();
        private final Map<UUID, NumberLedger> ledgers = new ConcurrentHashMap<>();
        private volatile Optional<String> failure = Optional.empty();
        private volatile Optional<RaftHost> host = Optional.empty();

        @Override
        public ReplicatedStateMachine<?> open(UUID group) {
            NumberLedger ledger = new NumberLedger();
            ledgers.put(group, ledger);
            return ledger;
        }

        @Override
        public void failed(String what, Throwable cause) {
            failure = Optional.of(what + ": " + cause);
        }
    }

    Peer peer() {
        return peer;
    }

    void start() {
        Life next = new Life();
        RaftHostConfig defaults = RaftHostConfig.defaults(peer.id(), directory, peer.address());
        RaftHostConfig config =
                new RaftHostConfig(
                        peer.id(),
                        directory,
                        peer.address(),
                        ELECTION_MIN,
                        ELECTION_MAX,
                        LEASE,
                        LEASE_INTERVAL,
                        defaults.maxEntryBytes(),
                        defaults.maxEntriesInFlight(),
                        defaults.maxQueuedBytes(),
                        defaults.checkpointBytes(),
                        defaults.logRetentionBytes(),
                        next.links,
                        RaftMemory.OF_PROCESS,
                        LogSpace.UNLIMITED);
        try {
            Files.createDirectories(directory);
            next.host = Optional.of(RatisHost.start(config, next, leases, next));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        life = Optional.of(next);
    }

    /** Nothing that this host asks of the other is heard from now on, until it is killed. */
    void loseTo(KillableHost other) {
        life.orElseThrow().links.loseTo(other.port);
    }

    /** Returns when its files are closed; the others hear nothing from it when this is called. */
    void kill() {
        Optional<Life> ending = life;
        life = Optional.empty();
        ending.ifPresent(
                dying -> {
                    dying.links.cut();
                    dying.host.orElseThrow().close();
                });
    }

    /** The host while it runs. */
    Optional<RaftHost> host() {
        return life.flatMap(now -> now.host);
    }

    /** Why it stopped by itself; empty if it did not. */
    Optional<String> failure() {
        return life.flatMap(now -> now.failure);
    }

    Optional<Replica> replica(UUID group) {
        return life.flatMap(
                now ->
                        now.host
                                .orElseThrow()
                                .<Long>log(group)
                                .map(log -> new Replica(log, now.ledgers.get(group))));
    }

    Optional<ReplicaStatus> status(UUID group) {
        return replica(group).map(replica -> replica.log().status());
    }

    @Override
    public String toString() {
        return "host-" + directory.getFileName();
    }
}
