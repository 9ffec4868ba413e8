package io.mirach.server.node.dir;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.RaftHost;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.chunk.service.DirTraffic;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.probation.OwnDir;
import io.mirach.server.probation.Ranks;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A data dir as probation sees it. Thread-safe. */
final class ProbedDisk implements OwnDir {
    private final HostedDir dir;
    private final HostedGroups groups;
    private final Supplier<Optional<DirTraffic>> traffic;
    private final ReadProbe probe;

    ProbedDisk(HostedDir dir, HostedGroups groups, Supplier<Optional<DirTraffic>> traffic) {
        this.dir = dir;
        this.groups = groups;
        this.traffic = traffic;
        this.probe =
                new ReadProbe(
                        NodeDir.uncachedRead(dir.path()),
                        Disk.thread("mirach-read-probe"),
                        Scheduler::nanoTime);
    }

    @Override
    public UUID id() {
        return dir.id();
    }

    @Override
    public RaftHost host() {
        return dir.host();
    }

    @Override
    public CompletableFuture<List<ReplicaStatus>> replicas() {
        return groups.lookAt(dir)
                .thenApply(all -> all.stream().map(NodeHeartbeat.ReplicaReport::status).toList());
    }

    @Override
    public Duration probeReads() {
        return probe.next();
    }

    @Override
    public Duration pendingRead() {
        Duration ofClient = traffic.get().map(DirTraffic::pendingRead).orElse(Duration.ZERO);
        return Collections.max(List.of(ofClient, probe.pending()));
    }

    @Override
    public long servedBytes() {
        return traffic.get().map(DirTraffic::bytes).orElse(0L);
    }

    @Override
    public void rank(Ranks ranks) {
        groups.rank(dir, ranks);
    }
}
