package io.mirach.server.maintenance;

import static io.mirach.admin.VerificationView.State.DAMAGED;
import static io.mirach.admin.VerificationView.State.DIFFERENT;
import static io.mirach.admin.VerificationView.State.DONE;
import static io.mirach.admin.VerificationView.State.GAVE_UP;
import static io.mirach.admin.VerificationView.State.UNREACHABLE;
import static io.mirach.model.Proof.Cursor.END;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.Result;
import io.mirach.admin.VerificationView.State;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.protocol.Json;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MetaTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class ComparisonTest {
    private static final PlacementGroupId PG = new PlacementGroupId(1);
    private static final UUID NEW = MetaFixtures.dir(3);

    private record Asked(
            List<Replica> replicas,
            long from,
            int blocks,
            Consumer<VerificationView> progress,
            CompletableFuture<Verification.Outcome> outcome) {}

    private MetaState state = MetaFixtures.secured(ClusterLevel.OLDEST_SERVING, false);
    private final ProofLedger ledger = new ProofLedger(() -> state, () -> true, this::log);
    private Asked asked;
    private DigestPiece lastPiece;
    private long nanos;
    private int pieceBlocks = 10;

    private CompletableFuture<MetaReply> log(MetaCommand command) {
        MetaTransition transition = MetaTransition.apply(state, command);
        state = transition.next();
        return CompletableFuture.completedFuture(transition.reply());
    }

    private PlacementGroup group() {
        return state.image().orElseThrow().placementGroups().get(PG);
    }

    private Comparison start(Proof proof) {
        Comparison.Pieces pieces =
                (group, replicas, urgent, piece, progress) -> {
                    lastPiece = piece;
                    asked =
                            new Asked(
                                    replicas,
                                    piece.fromExtent(),
                                    piece.blocks(),
                                    progress,
                                    new CompletableFuture<>());
                    return asked.outcome();
                };
        Comparison run =
                new Comparison(
                        new Comparison.Means(
                                pieces, ledger, pieceBlocks, () -> 0, () -> nanos, Runnable::run),
                        group(),
                        group().replicaSet().replicas(),
                        proof,
                        view -> {});
        run.start();
        return run;
    }

    private Comparison start(Proof.Kind kind) {
        return start(
                new Proof(
                        kind,
                        List.of(MetaFixtures.dir(1), MetaFixtures.dir(2), NEW),
                        7,
                        0,
                        Proof.Cursor.START));
    }

    private void answer(long from, long next, State... states) {
        assertThat(asked.from()).isEqualTo(from);
        assertThat(asked.replicas()).hasSize(states.length);
        List<Result> results = new ArrayList<>();
        for (Replica r : asked.replicas()) {
            results.add(
                    new Result(
                            r.node(),
                            r.dataDir(),
                            states[results.size()],
                            9,
                            10,
                            from == 0 ? 40 : 0,
                            1,
                            "ab",
                            ""));
        }
        VerificationView view =
                new VerificationView(1, 1, Verification.verdict(results), true, results);
        asked.progress().accept(view);
        assertThat(asked.outcome().complete(new Verification.Outcome(view, OptionalLong.of(next))))
                .isTrue();
    }

    private Proof certification() {
        return Proofs.of(group()).certification(NEW).orElseThrow();
    }

    @Test
    void aPieceTellsItsKindAtEachLevel() {
        for (int level : List.of(ClusterLevel.OLDEST_SERVING, ClusterLevel.CONDENSED_DIGESTS)) {
            for (Proof.Kind kind : Proof.Kind.values()) {
                state = MetaFixtures.secured(level, false);
                start(kind);

                assertThat(lastPiece.condenses())
                        .isEqualTo(level >= ClusterLevel.CONDENSED_DIGESTS);
                assertThat(Proof.Kind.values())
                        .filteredOn(each -> Comparison.isOf(each, lastPiece))
                        .containsExactly(kind);
            }
        }
    }

    @Test
    void anotherLeaderGoesOnAtTheCursor() {
        Comparison first = start(Proof.Kind.VERIFICATION);
        answer(0, 5, DONE, DONE, DONE);
        assertThat(first.view().verdict()).isEqualTo(Verdict.INCOMPLETE);
        assertThat(first.view().donePercent()).isEqualTo(25);

        Comparison second = start(Proofs.ofMembers(group(), Proof.Kind.VERIFICATION).orElseThrow());
        answer(5, END, DONE, DONE, DONE);
        assertThat(second.view().verdict()).isEqualTo(Verdict.EQUAL);
        assertThat(second.view().replicas()).allMatch(r -> r.doneBlocks() == 20);
        assertThat(Json.mapper().<JsonNode>valueToTree(group()).has("proofs")).isFalse();
    }

    @Test
    void aScrubReadsOnBehindDamageButItsCursorStays() {
        Comparison run = start(Proof.Kind.SCRUB);
        answer(0, 5, DONE, DONE, DONE);
        answer(5, 8, DONE, DAMAGED, DONE);
        answer(8, 9, DONE, DONE, DONE);
        answer(9, END, DONE, DONE, DONE);
        assertThat(run.view().verdict()).isEqualTo(Verdict.DAMAGED);

        run = start(Proofs.ofMembers(group(), Proof.Kind.SCRUB).orElseThrow());
        answer(5, 8, DONE, DIFFERENT, DONE);
        assertThat(run.outcome)
                .isCompletedWithValueMatching(view -> view.verdict() == Verdict.DIFFERENT);
    }

    @Test
    void aPieceThatIsGivenUpIsShortenedForAWhile() {
        pieceBlocks = 16 * Comparison.MIN_BLOCKS;
        Comparison run = start(Proof.Kind.SCRUB);
        answer(0, 5, DONE, GAVE_UP, DONE);
        for (int from = 0; from < Comparison.SHORT_PIECES; from++) {
            assertThat(asked.blocks()).isEqualTo(pieceBlocks / 4);
            answer(from, from + 1, DONE, DONE, DONE);
        }
        assertThat(asked.blocks()).isEqualTo(pieceBlocks);
        answer(Comparison.SHORT_PIECES, END, DONE, DONE, DONE);
        assertThat(run.view().verdict()).isEqualTo(Verdict.EQUAL);
        assertThat(run.view().replicas()).allMatch(r -> r.doneBlocks() == 330);
    }

    @Test
    void aScrubEndsWhenItsShortestPieceIsGivenUp() {
        pieceBlocks = 2 * Comparison.MIN_BLOCKS;
        Comparison run = start(Proof.Kind.SCRUB);
        answer(0, 5, DONE, GAVE_UP, DONE);
        assertThat(asked.blocks()).isEqualTo(Comparison.MIN_BLOCKS);
        answer(0, 5, DONE, GAVE_UP, DONE);
        assertThat(run.outcome)
                .isCompletedWithValueMatching(view -> view.verdict() == Verdict.INCOMPLETE);
    }

    @Test
    void aVerificationWaitsAMinuteForAReplicaAndGoesOnWithoutIt() {
        Comparison run = start(Proof.Kind.VERIFICATION);
        answer(0, 5, DONE, DONE, DONE);
        answer(5, 8, DONE, DONE, UNREACHABLE);
        nanos += TimeUnit.SECONDS.toNanos(60);
        answer(5, 8, DONE, DONE, UNREACHABLE);
        answer(8, END, DONE, DONE);
        assertThat(run.view().settled()).isTrue();
        assertThat(run.view().verdict()).isEqualTo(Verdict.INCOMPLETE);
    }

    @Test
    void whatWasProvenOfAReplicaIsVoidOnceItIsRebuilt() {
        start(Proof.Kind.SCRUB);
        answer(0, 5, DONE, DONE, DONE);
        ledger.rebuilt(PG, group().raftGroupId(), NEW);
        Comparison run = start(certification());
        answer(0, 5, DONE, DONE, DONE);
        Proof reached = certification();

        ledger.rebuilt(PG, group().raftGroupId(), NEW);
        answer(5, END, DONE, DONE, DONE);
        assertThat(run.outcome).isCompletedExceptionally();
        assertThat(ledger.save(run.group, reached)).isCompletedExceptionally();
        assertThat(Proofs.of(group()).all()).containsExactly(Proof.ofNewReplica(NEW));
    }

    @Test
    void aLearnerVotesByAWholeProofOrEarlyByItsRecords() {
        List<Boolean> compared = new ArrayList<>();
        Certification certifier =
                new Certification(
                        (group, voter, rebuilt, recordsOnly) -> {
                            compared.add(recordsOnly);
                            return new CompletableFuture<>();
                        },
                        new NodeObservations(() -> 0, () -> 3),
                        ledger,
                        () -> 0);
        List<Replica> replicas = group().replicaSet().replicas();
        Function<Boolean, CompletableFuture<Void>> certify =
                early -> certifier.certify(group(), replicas.get(0), replicas.get(2), early);
        assertThat(certify.apply(true)).as("not marked in the map yet").isCompletedExceptionally();
        assertThat(certify.apply(true)).isNotDone();

        start(certification());
        answer(0, END, DONE, DONE, DAMAGED);
        assertThat(certify.apply(false)).isCompletedExceptionally();
        start(certification());
        answer(0, END, DONE, DONE, DONE);
        assertThat(certify.apply(false)).isCompleted();
        assertThat(compared).containsExactly(true);
    }
}
