package io.mirach.server.simulation.world;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.BackfillListener;
import io.mirach.raft.RaftHost;
import io.mirach.raft.RaftHostConfig;
import io.mirach.raft.ReadLease;
import io.mirach.raft.ReplicatedStateMachine;
import io.netty.buffer.ByteBuf;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** All replicated logs of a world. They outlast the processes that serve them. */
public final class FakeRaft {
    /** Hears of each entry once, when the first replica has applied it. */
    public interface Observer {
        void applied(ReplicatedStateMachine<?> machine, List<ByteBuf> commands, List<?> replies);

        /** A leader proposes this, though it knows of a follower without any free space. */
        default void proposedPastExhaustedDisk(
                ReplicatedStateMachine<?> machine, ByteBuf command) {}
    }

    private static final long SILENCE_SECONDS = 3;

    final World world;
    final Network network;
    final Observer observer;
    final Map<UUID, FakeGroup> groups = new LinkedHashMap<>();
    private final Map<UUID, FakeHost> hosts = new HashMap<>();

    public FakeRaft(World world, Network network, Observer observer) {
        this.world = world;
        this.network = network;
        this.observer = observer;
    }

    /** Starts the host of a data dir in the caller's process. */
    public RaftHost start(
            RaftHostConfig config,
            SimulatedDisk disk,
            RaftHost.StateMachines machines,
            ReadLease.Channel leases,
            RaftHost.FailureListener failures,
            BackfillListener backfills) {
        FakeHost host = new FakeHost(this, config, disk, machines, leases, failures, backfills);
        hosts.put(config.peerId(), host);
        return host;
    }

    CompletableFuture<byte[]> exchange(FakeHost from, UUID peer, byte[] message) {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        FakeHost to = hosts.get(peer);
        if (to != null && to.isOpen() && network.connects(from.process, to.process)) {
            world.after(
                    network.latencyNanos(from.process, to.process),
                    () -> to.thread.offer(() -> answer(from, to, message, answer)));
        }
        return Scheduler.orTimeout(answer, SILENCE_SECONDS, TimeUnit.SECONDS);
    }

    private void answer(
            FakeHost from, FakeHost to, byte[] message, CompletableFuture<byte[]> answer) {
        try {
            to.exchanges
                    .map(handler -> handler.apply(message))
                    .ifPresent(
                            bytes ->
                                    world.after(
                                            network.latencyNanos(),
                                            () -> from.thread.offer(() -> answer.complete(bytes))));
        } catch (MirachException closed) {
            // It times out.
        }
    }

    public Optional<FakeGroup> group(UUID id) {
        return Optional.ofNullable(groups.get(id));
    }

    /** Loses all logs of a data dir. If it is being served, its host reports the failure. */
    public void loseDisk(UUID dataDir) {
        Optional.ofNullable(hosts.remove(dataDir)).ifPresent(FakeHost::fail);
        groups.values().forEach(group -> group.logs.remove(dataDir));
    }
}
