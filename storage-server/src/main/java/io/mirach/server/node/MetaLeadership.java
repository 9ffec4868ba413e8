package io.mirach.server.node;

import io.mirach.model.ClusterImage;
import io.mirach.raft.RoleChange;
import io.mirach.server.admin.health.LostWrites;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.SealTerms;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.maintenance.Certification;
import io.mirach.server.maintenance.MissedDeletions;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.Retirement;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.move.MoveDriver;
import io.mirach.server.move.MoveNotes;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.GroupStep;
import io.mirach.server.placement.PlacementDriver;
import io.mirach.server.placement.SlotPlan;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeAgenda;
import io.mirach.server.placement.WaitingSteps;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a node knows and plans while it leads the meta group. None of it is logged: each leader
 * begins anew. Thread-safe, but for {@link #plan}.
 */
final class MetaLeadership implements Outlook {
    // Below the reconciler's tick, so that each tick repeats what has failed.
    private static final long AGAIN_MS = 500;
    // A plan for the groups looks at all of them. While there is nothing to do, a cluster with more
    // than so many plans less often than each second.
    private static final int GROUPS_PER_SECOND = 300;
    // The same while no replica has news, so that only time can bring work.
    private static final int QUIET_GROUPS_PER_SECOND = 50;

    private final NodeObservations observations;
    private final AttachmentTerms terms;
    private final Certification certification;
    private final Scrubs scrubs;
    private final MissedDeletions missedDeletions;
    private final MoveDriver moves;
    private final long replaceAfterMs;
    private final long trashKeepMs;
    private final SealTerms sealTerms;
    private final ClusterClock clock;
    private volatile long term = -1;

    // Confined to the reconciler's thread.
    private long plannedTerm = -1;
    private VolumeAgenda agenda;
    private long repeatedAtMs;
    private SlotMoves movesPlanned = SlotMoves.NONE;
    private Optional<ClusterImage> groupsPlannedBy = Optional.empty();
    private long groupsPlannedAtMs;
    private long replicaChangesPlanned;
    private boolean groupsSettled;

    MetaLeadership(
            NodeObservations observations,
            AttachmentTerms terms,
            Certification certification,
            Scrubs scrubs,
            MissedDeletions missedDeletions,
            MoveDriver moves,
            SealTerms sealTerms,
            NodeConfig config,
            ClusterClock clock) {
        this.observations = observations;
        this.terms = terms;
        this.certification = certification;
        this.scrubs = scrubs;
        this.missedDeletions = missedDeletions;
        this.moves = moves;
        this.sealTerms = sealTerms;
        this.clock = clock;
        this.agenda = newAgenda();
        this.replaceAfterMs = config.replication().replaceAfter().toMillis();
        this.trashKeepMs = config.trashKeep().toMillis();
    }

    /** Begins anew if this node leads from now on; returns whether it does. */
    synchronized boolean roleChanged(RoleChange change) {
        if (!change.leads() || change.term() == term) {
            return false;
        }
        term = change.term();
        observations.begin();
        scrubs.begin();
        missedDeletions.begin();
        terms.begin();
        sealTerms.begin();
        return true;
    }

    /**
     * What is to be done; on the reconciler's thread, at least once per second while this leads.
     */
    List<Step> plan(MetaState state) {
        ClusterImage image = state.image().orElseThrow();
        Optional<MetaRecovery> recovery = state.recovery();
        boolean keepsAll = recovery.filter(MetaRecovery::awaitsCheck).isPresent();
        boolean knowsVolumes = recovery.map(MetaRecovery::stockTaken).orElse(true);
        if (plannedTerm != term) {
            plannedTerm = term;
            agenda = newAgenda();
            groupsPlannedBy = Optional.empty();
        }
        terms.observe(image);
        AgreedTime time = clock.time();
        long nowMs = time.nowMs();
        agenda.letExpire(time.expires() && !keepsAll);
        moves.tend(state);
        boolean movesChanged = !state.moves().equals(movesPlanned);
        if (movesChanged) {
            movesPlanned = state.moves();
            groupsPlannedBy = Optional.empty();
        }
        boolean again = movesChanged || Math.abs(nowMs - repeatedAtMs) >= AGAIN_MS;
        List<Step> steps = new ArrayList<>(planGroups(state, nowMs, knowsVolumes));
        if (!knowsVolumes) {
            // Orders by a map that is behind would delete what it has missed.
            return steps;
        }
        steps.addAll(agenda.plan(image, time.toSchedule(), again));
        if (again) {
            repeatedAtMs = nowMs;
            observations.disks().forgetRemoved(image);
            steps.addAll(sealTerms.overdue(image));
        }
        steps.removeIf(step -> WaitingSteps.waits(step, image, state.moves()));
        return steps;
    }

    private VolumeAgenda newAgenda() {
        return new VolumeAgenda(image -> observations.disks().snapshotBudget(image));
    }

    private List<Step> planGroups(MetaState state, long nowMs, boolean knowsVolumes) {
        ClusterImage image = state.image().orElseThrow();
        if (groupsPlannedBy.filter(image::hasTopologyOf).isPresent()
                && Math.abs(nowMs - groupsPlannedAtMs) < groupsRestMs(image)) {
            return List.of();
        }
        groupsPlannedBy = Optional.of(image.topology());
        groupsPlannedAtMs = nowMs;
        replicaChangesPlanned = observations.replicaChanges();
        ClusterSight sight = sight(image);
        certification.tend(image, sight);
        scrubs.tend(image, sight);
        if (knowsVolumes) {
            missedDeletions.tend(image, sight);
        }
        RecoveryHold hold = RecoveryHold.of(state);
        agenda.keep(
                hold.withOutages(image, sight.leaders().keySet())
                        .with(new LostWrites(image, observations).placementGroups()));
        List<Step> steps = new ArrayList<>(PlacementDriver.plan(image, sight));
        steps.removeIf(
                step ->
                        step instanceof GroupStep.RemoveReplica removal
                                && hold.keepsReplicas(
                                        image,
                                        removal.group().placementGroup(),
                                        removal.group().raftGroupId()));
        Retirement retirement = state.moves().retirement();
        steps.removeIf(
                step ->
                        step instanceof GroupStep.AddGroups more
                                && retirement.pools().contains(more.pool().name()));
        steps.addAll(SlotPlan.removals(sight, retirement));
        boolean slotsMove = knowsVolumes && moves.plan(state, sight);
        groupsSettled = steps.isEmpty() && !slotsMove;
        return steps;
    }

    private long groupsRestMs(ClusterImage image) {
        int perSecond =
                observations.replicaChanges() == replicaChangesPlanned
                        ? QUIET_GROUPS_PER_SECOND
                        : GROUPS_PER_SECOND;
        return Math.max(
                AGAIN_MS, groupsSettled ? 1000L * image.placementGroups().size() / perSecond : 0);
    }

    /** What is seen of the other nodes. */
    @Override
    public ClusterSight sight(ClusterImage image) {
        return observations.sight(image, replaceAfterMs, clock.millis());
    }

    @Override
    public MoveNotes moveNotes() {
        return moves.notes();
    }

    @Override
    public long replaceAfterMs() {
        return replaceAfterMs;
    }

    @Override
    public long trashKeepMs() {
        return trashKeepMs;
    }
}
