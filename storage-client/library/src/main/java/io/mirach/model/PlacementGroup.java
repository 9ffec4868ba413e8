package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * The identity of one Raft group that holds blocks.
 *
 * @param raftGroupId the Raft group's UUID, drawn at creation, and anew when the group is recovered
 * @param preferredLeader the data dir that should lead, so that leaders are spread
 * @param scrub when its replicas were last proven to be well
 * @param recovery the last time that it was recovered with possible loss
 * @param proofs its comparisons under way; from level 4 on
 * @param pool empty for the default pool
 */
public record PlacementGroup(
        PlacementGroupId id,
        UUID raftGroupId,
        ReplicaSet replicaSet,
        UUID preferredLeader,
        State state,
        ScrubTimes scrub,
        Optional<GroupRecovery> recovery,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Proofs> proofs,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> pool) {
    /** Where a placement group is in its life. */
    public enum State {
        /** Logged, not yet created on every member. */
        CREATING,
        ACTIVE,
        /** Logged as recovered from one replica, which has not taken over yet: nobody serves it. */
        RECOVERING
    }

    public PlacementGroup {
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(raftGroupId, "raftGroupId");
        Objects.requireNonNull(replicaSet, "replicaSet");
        Objects.requireNonNull(preferredLeader, "preferredLeader");
        Objects.requireNonNull(state, "state");
        // Written before there were scrubs.
        scrub = Objects.requireNonNullElse(scrub, ScrubTimes.NEVER);
        recovery = Objects.requireNonNullElse(recovery, Optional.empty());
        proofs = Objects.requireNonNullElse(proofs, Optional.empty());
        pool = pool.filter(name -> !name.equals(Pool.DEFAULT));
    }

    public String poolName() {
        return pool.orElse(Pool.DEFAULT);
    }

    public PlacementGroup with(ReplicaSet other) {
        return new PlacementGroup(
                id, raftGroupId, other, preferredLeader, state, scrub, recovery, proofs, pool);
    }

    public PlacementGroup ledBy(UUID preferred) {
        return new PlacementGroup(
                id, raftGroupId, replicaSet, preferred, state, scrub, recovery, proofs, pool);
    }

    public PlacementGroup in(State next) {
        return new PlacementGroup(
                id, raftGroupId, replicaSet, preferredLeader, next, scrub, recovery, proofs, pool);
    }

    public PlacementGroup with(ScrubTimes times) {
        return new PlacementGroup(
                id, raftGroupId, replicaSet, preferredLeader, state, times, recovery, proofs, pool);
    }

    public PlacementGroup with(GroupRecovery changed) {
        return new PlacementGroup(
                id,
                raftGroupId,
                replicaSet,
                preferredLeader,
                state,
                scrub,
                Optional.of(changed),
                proofs,
                pool);
    }

    public PlacementGroup withProofs(UnaryOperator<Proofs> change) {
        return new PlacementGroup(
                id,
                raftGroupId,
                replicaSet,
                preferredLeader,
                state,
                scrub,
                recovery,
                Optional.of(change.apply(Proofs.of(this)))
                        .filter(next -> !next.equals(Proofs.NONE)),
                pool);
    }

    /** Goes on as another Raft group, which its survivor leads, once it has taken over. */
    public PlacementGroup recovering(UUID newRaftGroupId, ReplicaSet set, GroupRecovery from) {
        return new PlacementGroup(
                id,
                newRaftGroupId,
                set,
                from.survivor().dataDir(),
                State.RECOVERING,
                // What was proven of it was proven of another state.
                ScrubTimes.NEVER,
                Optional.of(from),
                Optional.empty(),
                pool);
    }

    /** The Raft group that has its blocks: until a survivor has taken over, the one before. */
    public UUID holdingRaftGroup() {
        return recovery.filter(r -> state == State.RECOVERING)
                .map(GroupRecovery::source)
                .orElse(raftGroupId);
    }
}
