package io.mirach.server.maintenance;

import io.mirach.admin.VerificationView;
import io.mirach.model.Block;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Compares replicas for certifications, scrubs and {@code pg verify}, on the meta leader: in
 * pieces, from where the map says. Thread-safe; never blocks.
 */
public final class Comparisons {
    /** The system property by which tests have small groups compared in many pieces. */
    public static final String PIECE_BLOCKS_PROPERTY = "mirach.proof.piece-blocks";

    private static final int PIECE_BLOCKS = (1 << 30) / Block.BYTES;
    private static final int KEPT_PER_GROUP = 4;

    private final Verification verification;
    private final ProofLedger ledger;
    private final LongSupplier nowMs;
    private final Comparison.Means means;
    private final AtomicInteger running = new AtomicInteger();
    // Guarded by this; the newest first.
    private final Map<PlacementGroupId, Deque<Comparison>> verifications = new HashMap<>();

    public Comparisons(Verification verification, ProofLedger ledger, LongSupplier nowMs) {
        this.verification = verification;
        this.ledger = ledger;
        this.nowMs = nowMs;
        this.means =
                new Comparison.Means(
                        verification::piece,
                        ledger,
                        Math.max(1, Integer.getInteger(PIECE_BLOCKS_PROPERTY, PIECE_BLOCKS)),
                        // All nodes and gateways hear of a cursor: about one a second in the
                        // cluster.
                        () -> TimeUnit.SECONDS.toNanos(running.get() - 1L),
                        Scheduler::nanoTime,
                        Scheduler.delayed(1, TimeUnit.SECONDS));
    }

    /**
     * Has all members verified, unless that is under way. Completes with its id, once they have
     * begun.
     */
    public synchronized CompletableFuture<Long> verify(PlacementGroup group) {
        Comparison run =
                verifications(group).stream()
                        .filter(each -> !each.view().settled() && ledger.isCurrent(each.group))
                        .findFirst()
                        .orElseGet(
                                () ->
                                        startVerifying(
                                                group,
                                                fromStart(
                                                        group,
                                                        Proof.Kind.VERIFICATION,
                                                        Verification.drawId())));
        return run.begun.thenApply(begun -> run.proof.order());
    }

    /**
     * How far a verification is. One that broke off, here or on a former leader, goes on. Never
     * fails.
     */
    public synchronized CompletableFuture<VerificationView> look(PlacementGroup group, long id) {
        return verifications(group).stream()
                .filter(run -> run.proof.order() == id)
                .findFirst()
                .or(
                        () ->
                                Proofs.ofMembers(group, Proof.Kind.VERIFICATION)
                                        .filter(proof -> proof.order() == id)
                                        .map(proof -> startVerifying(group, proof)))
                .map(run -> CompletableFuture.completedFuture(run.view()))
                .orElseGet(() -> verification.look(group, id));
    }

    private Deque<Comparison> verifications(PlacementGroup group) {
        Deque<Comparison> known =
                verifications.computeIfAbsent(group.id(), id -> new ArrayDeque<>());
        known.removeIf(run -> run.outcome.isCompletedExceptionally());
        return known;
    }

    private Comparison startVerifying(PlacementGroup group, Proof proof) {
        Deque<Comparison> known = verifications(group);
        if (known.size() == KEPT_PER_GROUP) {
            known.removeLast();
        }
        known.push(start(group, group.replicaSet().replicas(), proof, view -> {}));
        return known.element();
    }

    /**
     * Compares all members at leisure; one scrub of a group at a time.
     *
     * @param progress told now and then, on any thread
     */
    public CompletableFuture<VerificationView> scrub(
            PlacementGroup group, Consumer<VerificationView> progress) {
        Proof proof =
                Proofs.ofMembers(group, Proof.Kind.SCRUB)
                        .orElseGet(
                                () ->
                                        fromStart(
                                                group,
                                                Proof.Kind.SCRUB,
                                                group.scrub().orderedAtMs()));
        return start(group, group.replicaSet().replicas(), proof, progress).outcome;
    }

    /** See {@link Certification.Comparing}. */
    public CompletableFuture<VerificationView> certify(
            PlacementGroup group, Replica voter, Replica rebuilt, boolean recordsOnly) {
        List<Replica> both = List.of(voter, rebuilt);
        if (recordsOnly) {
            return verification
                    .piece(group, both, true, DigestPiece.RECORDS, view -> {})
                    .thenApply(
                            found -> {
                                ledger.requireCurrent(group);
                                return found.view();
                            });
        }
        Proof proof = Proofs.of(group).certification(rebuilt.dataDir()).orElseThrow();
        return start(group, both, proof, view -> {}).outcome;
    }

    private Proof fromStart(PlacementGroup group, Proof.Kind kind, long order) {
        List<UUID> members = group.replicaSet().replicas().stream().map(Replica::dataDir).toList();
        return new Proof(kind, members, order, nowMs.getAsLong(), Proof.Cursor.START);
    }

    private Comparison start(
            PlacementGroup group,
            List<Replica> replicas,
            Proof proof,
            Consumer<VerificationView> progress) {
        Comparison run = new Comparison(means, group, replicas, proof, progress);
        running.incrementAndGet();
        run.outcome.whenComplete((view, failure) -> running.decrementAndGet());
        run.start();
        return run;
    }
}
