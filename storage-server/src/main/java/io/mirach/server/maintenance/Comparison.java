package io.mirach.server.maintenance;

import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.Result;
import io.mirach.admin.VerificationView.State;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.model.ClusterLevel;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Compares replicas piece by piece, from a cursor on. The cursor in the map passes only pieces that
 * all of them have intact and equal. One piece is under way at a time; {@link #view} is for any
 * thread. Never blocks.
 */
final class Comparison {
    // So long a verification waits for a replica that drops out, as when its node restarts.
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** A piece that a replica gives up is shortened, down to this size: 16 MiB. */
    static final int MIN_BLOCKS = 4096;

    private static final int SHORTER_BY = 4;
    // After so many pieces, a longer one is tried again.
    static final int SHORT_PIECES = 32;

    /** Has one piece compared. */
    interface Pieces {
        /**
         * Completes once the replicas are done or stand still; fails if the order cannot be logged.
         *
         * @param progress told now and then, at least once before it completes
         */
        CompletableFuture<Verification.Outcome> compare(
                PlacementGroup group,
                List<Replica> replicas,
                boolean urgent,
                DigestPiece piece,
                Consumer<VerificationView> progress);
    }

    /**
     * What all comparisons share.
     *
     * @param saveEveryNanos the least time between two cursors of one comparison in the map
     * @param later runs a task after a pause
     */
    record Means(
            Pieces pieces,
            ProofLedger ledger,
            int pieceBlocks,
            LongSupplier saveEveryNanos,
            LongSupplier nanoTime,
            Executor later) {}

    final PlacementGroup group;
    final Proof proof;

    /** Completes once the group has logged a piece. */
    final CompletableFuture<Void> begun = new CompletableFuture<>();

    /** Fails if the comparison broke off; another one may go on from the map. */
    final CompletableFuture<VerificationView> outcome = new CompletableFuture<>();

    private final Means means;
    private final Consumer<VerificationView> progress;
    private final List<Replica> asked;
    // By data dir, over the pieces that are done.
    private final Map<UUID, Result> sums = new LinkedHashMap<>();
    private long nextExtent;
    private int pieceBlocks;
    private int piecesOfThisSize;
    private boolean isInMap;
    private long savedNanos;
    private OptionalLong waitsSinceNanos = OptionalLong.empty();
    private volatile VerificationView view;

    Comparison(
            Means means,
            PlacementGroup group,
            List<Replica> replicas,
            Proof proof,
            Consumer<VerificationView> progress) {
        this.means = means;
        this.group = group;
        this.asked = new ArrayList<>(replicas);
        this.proof = proof;
        this.progress = progress;
        Proof.Cursor at = proof.cursor();
        for (Replica replica : replicas) {
            sums.put(
                    replica.dataDir(),
                    new Result(
                            replica.node(),
                            replica.dataDir(),
                            State.DONE,
                            -1,
                            at.doneBlocks(),
                            at.totalBlocks(),
                            at.bytes(),
                            at.sha256(),
                            ""));
        }
        this.nextExtent = at.nextExtent();
        this.pieceBlocks = means.pieceBlocks();
        this.isInMap = Proofs.of(group).all().contains(proof);
        this.savedNanos = means.nanoTime().getAsLong();
        this.view = shown(sums.values(), false);
    }

    /** Once. */
    void start() {
        // Whoever leads next is asked for a verification by its id.
        boolean announce = proof.kind() == Proof.Kind.VERIFICATION && !isInMap;
        then(announce ? save() : CompletableFuture.completedFuture(null), this::compareNext);
    }

    VerificationView view() {
        return view;
    }

    /** See {@link DigestPiece}. */
    private int series() {
        boolean condenses = means.ledger().level() >= ClusterLevel.CONDENSED_DIGESTS;
        return proof.kind().ordinal() + (condenses ? DigestPiece.CONDENSED : 0);
    }

    /** Whether condensed or not. */
    static boolean isOf(Proof.Kind kind, DigestPiece piece) {
        return piece.series() % DigestPiece.CONDENSED == kind.ordinal();
    }

    private void compareNext() {
        DigestPiece piece = new DigestPiece(series(), nextExtent, pieceBlocks);
        CompletableFuture<Verification.Outcome> found =
                means.pieces()
                        .compare(
                                group,
                                List.copyOf(asked),
                                proof.kind() == Proof.Kind.CERTIFICATION,
                                piece,
                                this::seen)
                        .exceptionally(this::notOrdered);
        then(found, () -> judge(Scheduler.join(found)));
    }

    private void seen(VerificationView piece) {
        Map<UUID, Result> now = new LinkedHashMap<>(sums);
        piece.replicas().forEach(result -> now.merge(result.dataDir(), result, Comparison::plus));
        view = shown(now.values(), false);
        progress.accept(view);
        begun.complete(null);
    }

    private Verification.Outcome notOrdered(Throwable failure) {
        begun.completeExceptionally(failure);
        String why = String.valueOf(FutureFailure.cause(failure).getMessage());
        List<Result> results =
                asked.stream()
                        .map(
                                r ->
                                        new Result(
                                                r.node(),
                                                r.dataDir(),
                                                State.UNREACHABLE,
                                                -1,
                                                0,
                                                0,
                                                0,
                                                "",
                                                why))
                        .toList();
        return new Verification.Outcome(shown(results, true), OptionalLong.empty());
    }

    private void judge(Verification.Outcome found) {
        means.ledger().requireCurrent(group);
        VerificationView piece = found.view();
        if (piece.verdict() != Verdict.DIFFERENT
                && Verification.any(piece.replicas(), State.GAVE_UP)
                && pieceBlocks > MIN_BLOCKS) {
            // A disk that slows its writers lets a state be held only briefly.
            resize(Math.max(MIN_BLOCKS, pieceBlocks / SHORTER_BY));
            compareNext();
            return;
        }
        List<UUID> absent =
                piece.replicas().stream().filter(r -> !hasRead(r)).map(Result::dataDir).toList();
        if (endsAt(piece, !absent.isEmpty())) {
            outcome.complete(piece);
            return;
        }
        if (!absent.isEmpty() && isPatient()) {
            then(CompletableFuture.runAsync(() -> {}, means.later()), this::compareNext);
            return;
        }
        waitsSinceNanos = OptionalLong.empty();
        if (++piecesOfThisSize == SHORT_PIECES) {
            resize((int) Math.min(means.pieceBlocks(), (long) pieceBlocks * SHORTER_BY));
        }
        asked.removeIf(replica -> absent.contains(replica.dataDir()));
        piece.replicas().forEach(result -> sums.merge(result.dataDir(), result, Comparison::plus));
        boolean equal = Verification.verdict(List.copyOf(sums.values())) == Verdict.EQUAL;
        nextExtent =
                equal
                        ? found.nextExtent().orElseThrow()
                        : found.nextExtent().orElse(Proof.Cursor.END);
        if (nextExtent == Proof.Cursor.END) {
            then(
                    noteEnd(equal),
                    () -> {
                        view = shown(sums.values(), true);
                        outcome.complete(view);
                    });
        } else if (equal
                && means.nanoTime().getAsLong() - savedNanos
                        >= means.saveEveryNanos().getAsLong()) {
            then(save(), this::compareNext);
        } else {
            compareNext();
        }
    }

    private void resize(int blocks) {
        pieceBlocks = blocks;
        piecesOfThisSize = 0;
    }

    /**
     * A scrub reads on behind damage, to have all of it repaired, but not once a majority shows
     * which replica is to be rebuilt. A verification reads all that it can.
     */
    private boolean endsAt(VerificationView piece, boolean anyAbsent) {
        return switch (proof.kind()) {
            case CERTIFICATION -> piece.verdict() != Verdict.EQUAL;
            case SCRUB ->
                    anyAbsent
                            || (piece.verdict() == Verdict.DIFFERENT
                                    && Verification.any(piece.replicas(), State.DONE));
            case VERIFICATION -> false;
        };
    }

    /** Not in the first piece: whoever asks should hear at once that a replica is missing. */
    private boolean isPatient() {
        long now = means.nanoTime().getAsLong();
        waitsSinceNanos = OptionalLong.of(waitsSinceNanos.orElse(now));
        return nextExtent > 0 && now - waitsSinceNanos.getAsLong() < PATIENCE_NANOS;
    }

    private CompletableFuture<Void> noteEnd(boolean equal) {
        if (proof.kind() == Proof.Kind.CERTIFICATION) {
            return save();
        }
        // A scrub that found a fault is repeated from its cursor.
        return isInMap && (equal || proof.kind() == Proof.Kind.VERIFICATION)
                ? means.ledger().end(group, proof)
                : CompletableFuture.completedFuture(null);
    }

    private CompletableFuture<Void> save() {
        Result sum = sums.values().iterator().next();
        isInMap = true;
        savedNanos = means.nanoTime().getAsLong();
        return means.ledger()
                .save(
                        group,
                        proof.at(
                                new Proof.Cursor(
                                        nextExtent,
                                        sum.doneBlocks(),
                                        sum.totalBlocks(),
                                        sum.bytes(),
                                        sum.sha256())));
    }

    private void then(CompletableFuture<?> first, Runnable next) {
        first.thenRun(next)
                .exceptionally(
                        failure -> {
                            outcome.completeExceptionally(failure);
                            begun.completeExceptionally(failure);
                            return null;
                        });
    }

    private static boolean hasRead(Result result) {
        return result.state() == State.DONE
                || result.state() == State.DIFFERENT
                || result.state() == State.DAMAGED;
    }

    /** The first fault stays, unless a difference follows. */
    private static Result plus(Result sum, Result piece) {
        Result worse = sum.state() == State.DONE || piece.state() == State.DIFFERENT ? piece : sum;
        long doneBlocks = sum.doneBlocks() + piece.doneBlocks();
        String sha256 =
                worse.sha256().isEmpty() ? "" : Sha256.ofText(sum.sha256() + piece.sha256());
        return new Result(
                sum.node(),
                sum.dataDir(),
                worse.state(),
                worse.index(),
                doneBlocks,
                Math.max(doneBlocks, Math.max(sum.totalBlocks(), piece.totalBlocks())),
                sum.bytes() + piece.bytes(),
                sha256,
                worse.detail());
    }

    private VerificationView shown(Collection<Result> sofar, boolean ended) {
        List<Result> results =
                sofar.stream().map(r -> r.state() == State.DONE ? faultless(r, ended) : r).toList();
        return new VerificationView(
                group.id().value(), proof.order(), Verification.verdict(results), ended, results);
    }

    /** Done only after the last piece. Guests change the total until then. */
    private static Result faultless(Result r, boolean ended) {
        return new Result(
                r.node(),
                r.dataDir(),
                ended ? State.DONE : State.RUNNING,
                r.index(),
                r.doneBlocks(),
                ended ? r.doneBlocks() : r.totalBlocks(),
                r.bytes(),
                ended ? r.sha256() : "",
                "");
    }
}
