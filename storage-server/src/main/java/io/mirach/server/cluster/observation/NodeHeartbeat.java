package io.mirach.server.cluster.observation;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.mirach.model.StorageNode;
import io.mirach.model.VolumeId;
import io.mirach.raft.LogPosition;
import io.mirach.raft.ReplicaStatus;
import io.mirach.raft.Salvage;
import io.mirach.server.probation.ProbationReport;
import io.mirach.server.store.space.Room;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/** What a node tells the meta leader every second. Answered with {@link HeartbeatReply}. */
public record NodeHeartbeat(
        StorageNode node,
        List<DirUsage> dirs,
        List<ReplicaReport> replicas,
        List<Backfill> backfills,
        Levels levels,
        Reports reports,
        Run run) {
    public NodeHeartbeat {
        Objects.requireNonNull(node, "node");
        dirs = List.copyOf(dirs);
        replicas = List.copyOf(replicas);
        backfills = List.copyOf(backfills);
    }

    /**
     * What the heartbeats of all releases have.
     *
     * @param levels empty from level 0
     */
    public record Sender(StorageNode node, Optional<Levels> levels) {}

    /**
     * The process that sends this, and what it has found.
     *
     * @param id random, drawn at its start
     * @param awaitsMap whether it serves nothing yet, since its map is from before its start
     * @param disks all its data dirs, whether they serve or not
     * @param maxReplicas of placement groups, that its memory holds
     */
    public record Run(
            long id,
            List<Outvoted> outvoted,
            boolean awaitsMap,
            List<DiskReport> disks,
            int maxReplicas,
            ProbationReport probation) {
        public Run {
            outvoted = List.copyOf(outvoted);
            disks = List.copyOf(disks);
        }
    }

    /** A replica whose group went on without entries that it knew to be committed. */
    public record Outvoted(UUID dataDir, UUID raftGroupId, String reason) {}

    public NodeHeartbeat with(Run own) {
        return new NodeHeartbeat(node, dirs, replicas, backfills, levels, reports, own);
    }

    public List<DiskReport> disks() {
        return run.disks();
    }

    public NodeHeartbeat withDisks(List<DiskReport> disks) {
        return with(
                new Run(
                        run.id(),
                        run.outvoted(),
                        run.awaitsMap(),
                        disks,
                        run.maxReplicas(),
                        run.probation()));
    }

    public List<Outvoted> outvoted() {
        return run.outvoted();
    }

    /**
     * Replicas are most of a heartbeat. They are left out while they stay as the leader knows them.
     *
     * @param stamp names what the node says of its replicas
     */
    public record Reports(long stamp, boolean leftOut) {}

    /**
     * With the replicas that were left out; empty if they are not those of the heartbeat before.
     */
    public Optional<NodeHeartbeat> completedBy(Optional<NodeHeartbeat> before) {
        if (!isShort()) {
            return Optional.of(this);
        }
        return before.filter(last -> last.stamp() == stamp())
                .map(
                        last ->
                                new NodeHeartbeat(
                                        node,
                                        dirs,
                                        last.replicas,
                                        backfills,
                                        levels,
                                        reports,
                                        run));
    }

    boolean isShort() {
        return reports.leftOut();
    }

    public long stamp() {
        return reports.stamp();
    }

    /**
     * @param newest the highest level that the node's release can work at
     * @param noted the level that all its data dirs ask of a release
     */
    public record Levels(int newest, int noted) {}

    /**
     * Room and speed of a data dir.
     *
     * @param capacityBytes of its file system
     * @param usedBytes taken by Mirach's own files
     * @param logBytes of these, the logs of Raft
     * @param availableBytes free on its file system
     * @param room whether that is enough; low only while writes are refused
     * @param syncMs how long an fsync of a Raft log takes of late, or for how long an entry has
     *     been applied, if that is longer; 0 if there was none, or it is less
     * @param reservedBytes of its file system, neither used nor available
     * @param trouble empty if there is none
     */
    public record DirUsage(
            UUID dataDir,
            String path,
            long capacityBytes,
            long usedBytes,
            OptionalLong logBytes,
            long availableBytes,
            Room room,
            long syncMs,
            OptionalLong reservedBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<DirTrouble> trouble) {
        public DirUsage {
            Objects.requireNonNull(dataDir, "dataDir");
            Objects.requireNonNull(path, "path");
            logBytes = Objects.requireNonNullElse(logBytes, OptionalLong.empty());
            Objects.requireNonNull(room, "room");
        }
    }

    /**
     * A replica that a data dir holds.
     *
     * @param lostBecause of a lost replica
     * @param unmergedBytes what is still to be copied or dropped in the group until nothing is left
     *     of its deleted snapshots; told by its leader, else 0
     * @param liveBytes what the group stores; told by its leader once that has counted
     * @param lastEntry of a running replica's log
     * @param salvage of a lost replica that a recovery can use
     */
    public record ReplicaReport(
            UUID dataDir,
            ReplicaStatus status,
            Optional<String> lostBecause,
            Damage damage,
            long unmergedBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) OptionalLong liveBytes,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<LogPosition> lastEntry,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Salvage> salvage) {
        public ReplicaReport {
            Objects.requireNonNull(dataDir, "dataDir");
            Objects.requireNonNull(status, "status");
            Objects.requireNonNull(lostBecause, "lostBecause");
            Objects.requireNonNull(damage, "damage");
        }

        /** A replica that is at work. */
        public static ReplicaReport of(UUID dataDir, ReplicaStatus status) {
            return new ReplicaReport(
                    dataDir,
                    status,
                    Optional.empty(),
                    Damage.NONE,
                    0,
                    OptionalLong.empty(),
                    Optional.empty(),
                    Optional.empty());
        }

        /** A replica that was set aside. */
        public static ReplicaReport lost(UUID dataDir, UUID groupId, String because) {
            return new ReplicaReport(
                    dataDir,
                    ReplicaStatus.lost(groupId),
                    Optional.of(because),
                    Damage.NONE,
                    0,
                    OptionalLong.empty(),
                    Optional.empty(),
                    Optional.empty());
        }

        public ReplicaReport with(Damage newDamage) {
            return new ReplicaReport(
                    dataDir,
                    status,
                    lostBecause,
                    newDamage,
                    unmergedBytes,
                    liveBytes,
                    lastEntry,
                    salvage);
        }

        public ReplicaReport withUnmerged(long bytes) {
            return new ReplicaReport(
                    dataDir, status, lostBecause, damage, bytes, liveBytes, lastEntry, salvage);
        }

        public ReplicaReport withLive(OptionalLong bytes) {
            return new ReplicaReport(
                    dataDir, status, lostBecause, damage, unmergedBytes, bytes, lastEntry, salvage);
        }

        public ReplicaReport withLastEntry(LogPosition last) {
            return new ReplicaReport(
                    dataDir,
                    status,
                    lostBecause,
                    damage,
                    unmergedBytes,
                    liveBytes,
                    Optional.of(last),
                    salvage);
        }

        public ReplicaReport withSalvage(Optional<Salvage> found) {
            return new ReplicaReport(
                    dataDir,
                    status,
                    lostBecause,
                    damage,
                    unmergedBytes,
                    liveBytes,
                    lastEntry,
                    found);
        }
    }

    /**
     * What is damaged in a replica.
     *
     * @param blocks not intact and not repaired yet, as far as they are known
     * @param repaired blocks repaired since the node started
     * @param beyondRepair why the replica is to be made anew
     * @param lost what no replica can repair; not counted in {@code blocks}
     */
    public record Damage(
            int blocks,
            long repaired,
            Optional<String> beyondRepair,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
                    List<Lost> lost) {
        public static final Damage NONE = new Damage(0, 0, Optional.empty(), List.of());

        public Damage {
            Objects.requireNonNull(beyondRepair, "beyondRepair");
            lost = List.copyOf(lost);
        }

        /** The lost blocks of one volume and its snapshots, as far as they are known. */
        public record Lost(VolumeId volume, int blocks, long firstBlock) {}

        /** The same, and to be made anew; the node's own reason counts. */
        public Damage beyondRepair(String why) {
            return new Damage(blocks, repaired, beyondRepair.or(() -> Optional.of(why)), lost);
        }

        /** 0 only if nothing is left to repair. */
        public int weight() {
            return blocks + (beyondRepair.isPresent() ? 1 : 0);
        }
    }

    /**
     * A replica that is being brought up from its leader's state.
     *
     * @param round which round is under way; 0 while it waits for its turn
     * @param doneBlocks of this round
     * @param totalBlocks of this round
     * @param mixed whether it is partly overwritten
     * @param problem why its last attempt failed; during a round, why it cannot finish
     */
    public record Backfill(
            UUID dataDir,
            UUID raftGroupId,
            int round,
            long doneBlocks,
            long totalBlocks,
            long bytesPerSecond,
            Optional<Boolean> mixed,
            Optional<String> problem) {
        public Backfill {
            Objects.requireNonNull(dataDir, "dataDir");
            Objects.requireNonNull(raftGroupId, "raftGroupId");
        }
    }
}
