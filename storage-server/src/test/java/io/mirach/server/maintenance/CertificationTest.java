package io.mirach.server.maintenance;

import static io.mirach.server.TestRecords.replicaSetOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.State;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.ScrubTimes;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class CertificationTest {
    private static final UUID RAFT_GROUP = new UUID(3, 1);
    private static final Replica VOTER = new Replica("node-1", MetaFixtures.dir(1));
    private static final Replica LEARNER = new Replica("node-2", MetaFixtures.dir(2));
    private static final PlacementGroup GROUP =
            new PlacementGroup(
                    new PlacementGroupId(1),
                    RAFT_GROUP,
                    replicaSetOf(1, List.of(VOTER, LEARNER)),
                    VOTER.dataDir(),
                    PlacementGroup.State.ACTIVE,
                    ScrubTimes.NEVER,
                    Optional.empty(),
                    Optional.of(Proofs.NONE.rebuilt(LEARNER.dataDir())),
                    Optional.empty());

    private CompletableFuture<VerificationView> outcome = new CompletableFuture<>();
    private int compared;
    private final Certification certification =
            new Certification(
                    this::compare,
                    new NodeObservations(() -> 0, () -> 3),
                    new ProofLedger(
                            () -> MetaState.EMPTY,
                            () -> true,
                            command -> {
                                throw new AssertionError("logged: " + command);
                            }),
                    () -> 0);

    private CompletableFuture<VerificationView> compare(
            PlacementGroup group, Replica voter, Replica rebuilt, boolean recordsOnly) {
        assertThat(group).isEqualTo(GROUP);
        assertThat(recordsOnly).isTrue();
        assertThat(List.of(voter, rebuilt)).containsExactly(VOTER, LEARNER);
        compared++;
        outcome = new CompletableFuture<>();
        return outcome;
    }

    private static VerificationView.Result result(Replica replica, State state, String detail) {
        return new VerificationView.Result(
                replica.node(), replica.dataDir(), state, 9, 5, 5, 100, "", detail);
    }

    private void end(Verdict verdict, State voter, State learner) {
        outcome.complete(
                new VerificationView(
                        1,
                        7,
                        verdict,
                        true,
                        List.of(result(VOTER, voter, ""), result(LEARNER, learner, "why"))));
    }

    private CompletableFuture<Void> certify() {
        return certification.certify(GROUP, VOTER, LEARNER, true);
    }

    private static MirachException failure(CompletableFuture<Void> outcome) {
        try {
            outcome.join();
            throw new AssertionError("it is certified");
        } catch (CompletionException e) {
            return (MirachException) e.getCause();
        }
    }

    @Test
    void onlyEqualRecordsLetALearnerVoteEarly() {
        CompletableFuture<Void> equal = certify();
        assertThat(equal).isNotDone();
        end(Verdict.EQUAL, State.DONE, State.DONE);
        assertThat(equal).isCompleted();

        CompletableFuture<Void> different = certify();
        end(Verdict.DIFFERENT, State.DIFFERENT, State.DIFFERENT);
        assertThat(failure(different).code()).isEqualTo(ErrorCode.CHECKSUM_MISMATCH);

        CompletableFuture<Void> behind = certify();
        end(Verdict.INCOMPLETE, State.DONE, State.BEHIND);
        assertThat(failure(behind).code()).isEqualTo(ErrorCode.NOT_READY);
        assertThat(failure(behind)).hasMessageContaining("node-2 BEHIND (why)");

        CompletableFuture<Void> unanswered = certify();
        outcome.completeExceptionally(new MirachException(ErrorCode.NOT_LEADER, "moved"));
        assertThat(failure(unanswered).code()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(compared).isEqualTo(4);
    }
}
