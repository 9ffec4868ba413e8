package io.mirach.raft.ratis;

import io.mirach.raft.BackfillListener;
import io.mirach.raft.CopyControl;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Peer;
import io.mirach.raft.RaftGroupMembers;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicatedLog;
import io.mirach.raft.Salvage;
import io.mirach.raft.ratis.disk.AbandonedLogs;
import io.mirach.raft.ratis.disk.ReplicaFiles;
import io.mirach.raft.ratis.lease.LeaseKeeper;
import io.mirach.raft.ratis.lease.LeaseTimer;
import io.mirach.raft.ratis.peer.PeerTransportFactory;
import io.mirach.raft.ratis.peer.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.LifeCycle;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@link RaftHost} on Apache Ratis: one {@code RaftServer} per data dir, over a transport of our
 * own.
 */
public final class RatisHost implements RaftHost {
    private static final Logger LOG = LoggerFactory.getLogger(RatisHost.class);
    // How often the life of the server and its groups is looked at.
    private static final long WATCH_INTERVAL_NANOS = 200_000_000L;
    private static final int WATCHES_PER_SECOND = 5;

    private final RaftHostConfig config;
    private final FailureListener failureListener;
    private final BackfillListener backfillListener;
    private final LeaseTimer timer;
    private final LeaseKeeper leases;
    private final HostThreads threads;
    private final RatisGroups groups;
    private final Histories histories;
    private final Recollections recollections;
    private final VoteGuard guard;
    private final AtomicBoolean failed = new AtomicBoolean();
    private final AtomicBoolean closed = new AtomicBoolean();
    private volatile RaftServer server;
    private long watches; // Confined to the timer.
    private volatile boolean abandoned;

    private RatisHost(
            RaftHostConfig config,
            ReplicaFiles replicas,
            StateMachines stateMachines,
            ReadLease.Channel leaseChannel,
            FailureListener failureListener,
            BackfillListener backfillListener)
            throws IOException {
        this.config = config;
        this.failureListener = failureListener;
        this.backfillListener = backfillListener;
        String shortId = config.peerId().toString().substring(0, 8);
        this.timer = LeaseTimer.system("mirach-lease-" + shortId);
        this.leases =
                new LeaseKeeper(
                        config.peerId(),
                        leaseChannel,
                        timer,
                        config.readLease(),
                        config.readLeaseInterval());
        this.threads = HostThreads.of(shortId);
        this.groups = new RatisGroups(replicas, stateMachines, this::now, new ServedHere());
        this.recollections = new Recollections(config, groups, timer::nanoTime);
        this.guard =
                new VoteGuard(
                        config.storageDir(),
                        this::failed,
                        new GuardedReplicas(groups, recollections, timer, config));
        this.histories = new Histories(groups, timer::nanoTime, this::outvoted);
    }

    Recollections recollections() {
        return recollections;
    }

    private Instant now() {
        return Instant.now();
    }

    /**
     * Deletes the files that a start would delete, and makes purges durable. No host may have the
     * directory open.
     */
    public static void deleteSpareFiles(Path storageDir) throws IOException {
        ReplicaFiles.open(storageDir).syncPurges();
    }

    /** The same without anybody who backfills. */
    public static RaftHost start(
            RaftHostConfig config,
            StateMachines stateMachines,
            ReadLease.Channel leaseChannel,
            FailureListener failureListener)
            throws IOException {
        return start(config, stateMachines, leaseChannel, failureListener, BackfillListener.NONE);
    }

    /**
     * Starts a host with the groups that are on its disk. Blocks until they are open.
     *
     * @param stateMachines opens the state machine of each group, on a thread that may block
     * @param leaseChannel how this host asks its peers to confirm that it leads
     * @param failureListener told once if the host or a group stops by itself
     * @param backfillListener told of replicas that the log cannot bring up to date
     * @throws IOException if the address is taken or a group on disk cannot be opened; nothing is
     *     left running then
     */
    public static RaftHost start(
            RaftHostConfig config,
            StateMachines stateMachines,
            ReadLease.Channel leaseChannel,
            FailureListener failureListener,
            BackfillListener backfillListener)
            throws IOException {
        // Ratis would end the process if the address is taken. That is the caller's to decide.
        ExitUtils.disableSystemExit();
        AbandonedLogs.remove(config.storageDir());
        RatisHost host = null;
        try {
            host =
                    new RatisHost(
                            config,
                            ReplicaFiles.open(config.storageDir()),
                            stateMachines,
                            leaseChannel,
                            failureListener,
                            backfillListener);
            host.startServer();
            return host;
        } catch (Throwable t) {
            if (host != null) {
                host.close();
            }
            Throwable cause = JavaUtils.unwrapCompletionException(t);
            throw new IOException(
                    "Raft on " + config.address() + " did not start: " + cause.getMessage(), t);
        }
    }

    private void startServer() throws IOException {
        CacheEviction.requireOwnSegments();
        config.memory().hostOpened(config.peerId());
        RaftProperties properties = RatisSettings.of(config);
        recollections.found(groups.checkReplicas(new Peer(config.peerId(), config.address())));
        server =
                RaftServer.newBuilder()
                        .setServerId(PeerIds.raftPeerId(config.peerId()))
                        .setProperties(properties)
                        .setParameters(
                                PeerTransportFactory.parameters(
                                        RatisSettings.peers(config, guard, histories)))
                        .setStateMachineRegistry(
                                id -> {
                                    StateMachine opened = groups.open(id);
                                    RatisSettings.writeBuffer(properties, config);
                                    return opened;
                                })
                        .setOption(RaftStorage.StartupOption.RECOVER)
                        .build();
        server.start();
        groups.serve(server);
        leases.start();
        histories.start(threads.histories());
        recollections.start(threads.histories());
        timer.schedule(this::watch, WATCH_INTERVAL_NANOS);
    }

    // ---- RaftHost ----

    @Override
    public UUID peerId() {
        return config.peerId();
    }

    @Override
    public Set<UUID> groups() {
        return groups.all().stream()
                .filter(RatisGroup::isServed)
                .map(RatisGroup::groupId)
                .collect(Collectors.toCollection(HashSet::new));
    }

    @Override
    public Map<UUID, String> lostGroups() {
        return groups.lost();
    }

    @Override
    public Optional<Salvage> salvage(UUID groupId) {
        return groups.salvage(groupId);
    }

    @Override
    @SuppressWarnings("unchecked") // The contract leaves the reply type to the caller.
    public <R> Optional<ReplicatedLog<R>> log(UUID groupId) {
        return groups.find(groupId)
                .filter(RatisGroup::isServed)
                .map(group -> (RatisGroup<R>) group);
    }

    @Override
    public Optional<CopyControl> copyControl(UUID groupId) {
        return groups.find(groupId)
                .filter(RatisGroup::isServed)
                .map(group -> new MixedReplica(group, guard));
    }

    @Override
    public void reach(Peer peer) {
        if (!peer.id().equals(config.peerId())) {
            PeerTransportFactory.reach(server, peer.id(), peer.address());
        }
    }

    @Override
    public CompletableFuture<Void> createGroup(RaftGroupMembers members) {
        if (members.peers().stream().noneMatch(peer -> peer.id().equals(config.peerId()))) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException(
                            config.peerId() + " is no member of " + members.groupId()));
        }
        return manage(() -> groups.create(members));
    }

    @Override
    public CompletableFuture<Void> createLearner(
            RaftGroupMembers members, Peer self, LogPosition without) {
        if (!self.id().equals(config.peerId())
                || members.peers().stream().anyMatch(peer -> peer.id().equals(self.id()))) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException(self + " is to learn from " + members));
        }
        return manage(() -> groups.createLearner(members, self, without));
    }

    @Override
    public CompletableFuture<Void> succeed(UUID from, UUID to, Peer self) {
        if (!self.id().equals(config.peerId())) {
            return CompletableFuture.failedFuture(
                    new IllegalArgumentException(self + " is not this data dir"));
        }
        return manage(() -> groups.succeed(from, to, self));
    }

    @Override
    public CompletableFuture<Void> removeGroup(UUID groupId, long configuration) {
        return manage(() -> groups.remove(groupId, configuration));
    }

    private void outvoted(RatisGroup<?> group) {
        manage(() -> groups.outvote(group))
                .whenComplete(
                        (done, failure) -> {
                            if (failure != null) {
                                failed(
                                        "The outvoted replica of "
                                                + group.groupId()
                                                + " could not be quarantined",
                                        failure);
                            }
                        });
    }

    @Override
    public Map<UUID, String> outvotedGroups() {
        return groups.outvoted();
    }

    @Override
    public CompletableFuture<Void> discardOutvoted(UUID groupId) {
        return manage(() -> groups.discardOutvoted(groupId));
    }

    private interface GroupTask {
        void run() throws IOException;
    }

    private CompletableFuture<Void> manage(GroupTask task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        try {
            threads.management()
                    .execute(
                            () -> {
                                try {
                                    if (abandoned) {
                                        throw new IOException("the disk was given up");
                                    }
                                    task.run();
                                    done.complete(null);
                                } catch (Throwable t) {
                                    done.completeExceptionally(t);
                                }
                            });
        } catch (RejectedExecutionException e) {
            done.completeExceptionally(new IOException("the Raft host is closed", e));
        }
        return done;
    }

    @Override
    public void keepCounters(BooleanSupplier allowed) {
        recollections.keepCounters(allowed);
    }

    @Override
    public void standLast(UUID groupId, Duration headStart) {
        groups.find(groupId).ifPresent(group -> group.votingRight().standLast(headStart));
    }

    @Override
    public CompletableFuture<byte[]> exchange(UUID peer, byte[] message) {
        return PeerTransportFactory.exchanges(server).ask(peer, message);
    }

    @Override
    public void answerExchanges(UnaryOperator<byte[]> answer) {
        PeerTransportFactory.exchanges(server).answerBy(answer);
    }

    @Override
    public void shortenLogs() {
        groups.all().forEach(RatisGroup::shortenLog);
    }

    @Override
    public Duration syncTime() {
        return SyncTimes.of(serverId()).recent();
    }

    @Override
    public Duration applyTime(UUID exceptGroupId) {
        Duration longest = Duration.ZERO;
        for (RatisGroup<?> group : groups.all()) {
            Duration applying = group.stateMachine().applying();
            if (applying.compareTo(longest) > 0 && !group.groupId().equals(exceptGroupId)) {
                longest = applying;
            }
        }
        return longest;
    }

    @Override
    public Duration pendingSyncTime() {
        return SyncTimes.of(serverId()).pending();
    }

    private String serverId() {
        return PeerIds.raftPeerId(config.peerId()).toString();
    }

    @Override
    public ReadLease readLease() {
        return leases;
    }

    // ---- The end ----

    private void watch() {
        if (closed.get()) {
            return;
        }
        LifeCycle.State state = server.getLifeCycleState();
        if (state.isClosingOrClosed() || state == LifeCycle.State.EXCEPTION) {
            failed("The Raft server stopped by itself: " + state, new IllegalStateException());
        }
        boolean tellsOfMixed = watches++ % WATCHES_PER_SECOND == 0;
        for (RatisGroup<?> group : groups.all()) {
            group.tendElections();
            if (tellsOfMixed && group.stateMachine().isMixed()) {
                backfillListener.replicaNeedsBackfill(group.groupId(), LogPosition.NONE);
            }
            group.entries().tend();
            if (group.stoppedByItself()) {
                failed(
                        "Group " + group.groupId() + " stopped by itself",
                        new IllegalStateException());
            }
        }
        timer.schedule(this::watch, WATCH_INTERVAL_NANOS);
    }

    private void failed(String what, Throwable cause) {
        if (closed.get() || !failed.compareAndSet(false, true)) {
            return;
        }
        LOG.error("{}: this data dir cannot go on", what, cause);
        failureListener.failed(what, cause);
    }

    @Override
    public void abandon(Throwable cause) {
        abandoned = true;
        failed.set(true);
        AbandonedLogs.add(config.storageDir());
        PeerTransportFactory.silence(server);
        groups.all().forEach(group -> group.abandon(cause));
        config.memory().hostClosed(config.peerId());
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        groups.beginClose();
        config.memory().hostClosed(config.peerId());
        threads.management().shutdown();
        threads.histories().shutdown();
        if (server != null) {
            try {
                server.close();
            } catch (IOException e) {
                LOG.warn("The Raft server did not close cleanly", e);
            }
        }
        groups.endClose();
        threads.checkpoints().shutdown();
        leases.close();
        timer.close();
        SyncTimes.forget(serverId());
        threads.awaitEnd();
    }

    /** What groups see of their host. */
    private final class ServedHere implements GroupHost {
        private final EntryRounds rounds =
                new EntryRounds(new LoopWorker(() -> PeerTransportFactory.sendingLoop(server)));

        @Override
        public EntryRounds rounds() {
            return rounds;
        }

        @Override
        public RaftHostConfig config() {
            return config;
        }

        @Override
        public LeaseKeeper leases() {
            return leases;
        }

        @Override
        public long nanoTime() {
            return timer.nanoTime();
        }

        @Override
        public Executor checkpoints() {
            return threads.checkpoints();
        }

        @Override
        public Optional<RaftGroupMembers> initialMembers(UUID groupId) {
            return groups.initialMembers(groupId);
        }

        @Override
        public void lacksEntries(UUID groupId, LogPosition firstAvailable) {
            backfillListener.replicaNeedsBackfill(groupId, firstAvailable);
        }

        @Override
        public void followerLacksEntries(UUID groupId, UUID follower) {
            backfillListener.followerNeedsBackfill(groupId, follower);
        }

        @Override
        public void failed(String what, Throwable cause) {
            RatisHost.this.failed(what, cause);
        }
    }
}
