package io.mirach.server.maintenance;

import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.State;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Proofs;
import io.mirach.model.Replica;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.placement.ClusterSight;
import io.mirach.server.placement.LeaderView;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proves that a new replica holds what a voter holds. One that does not is called suspect, so it is
 * rebuilt once more. The map says which replicas are unproven, and how far they are compared. On
 * the meta leader. Thread-safe; never blocks.
 */
public final class Certification {
    private static final Logger LOG = LoggerFactory.getLogger(Certification.class);

    private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Compares a new replica with a voter, ahead of scrubs, and keeps its cursor in the map. */
    public interface Comparing {
        /**
         * Completes with the verdict.
         *
         * @param recordsOnly tables, windows and extent records, but no blocks
         */
        CompletableFuture<VerificationView> compare(
                PlacementGroup group, Replica voter, Replica rebuilt, boolean recordsOnly);
    }

    private record Key(UUID raftGroupId, UUID dataDir) {}

    private final Comparing comparing;
    private final NodeObservations observations;
    private final ProofLedger ledger;
    private final LongSupplier nanoTime;
    // Each completes with the time of its end.
    private final Map<Key, CompletableFuture<Long>> underWay = new ConcurrentHashMap<>();

    public Certification(
            Comparing comparing,
            NodeObservations observations,
            ProofLedger ledger,
            LongSupplier nanoTime) {
        this.comparing = comparing;
        this.observations = observations;
        this.ledger = ledger;
        this.nanoTime = nanoTime;
    }

    /**
     * Completes once a learner may vote. Fails if it may not, or not now: CHECKSUM_MISMATCH if they
     * hold different states, else NOT_READY.
     *
     * @param voter whose replica counts
     * @param early equal records are enough; the map keeps it as unproven
     */
    public CompletableFuture<Void> certify(
            PlacementGroup group, Replica voter, Replica learner, boolean early) {
        Optional<Proof> proof = Proofs.of(group).certification(learner.dataDir());
        if (proof.isEmpty()) {
            // Data from below level 4 has learners without a proof in the map.
            return rebuilt(group.id(), group.raftGroupId(), learner.dataDir())
                    .thenCompose(noted -> notYet(learner));
        }
        if (proof.get().complete()) {
            return CompletableFuture.completedFuture(null);
        }
        return early ? compare(group, voter, learner, true) : notYet(learner);
    }

    private static CompletableFuture<Void> notYet(Replica learner) {
        return CompletableFuture.failedFuture(
                new MirachException(
                        ErrorCode.NOT_READY,
                        "the new replica on " + learner.node() + " has yet to be compared"));
    }

    /**
     * Goes on with the certifications in the map; called by one thread, again and again, while this
     * node leads.
     */
    public void tend(ClusterImage image, ClusterSight sight) {
        underWay.values()
                .removeIf(
                        end ->
                                end.isDone()
                                        && nanoTime.getAsLong() - Scheduler.join(end)
                                                >= REST_NANOS);
        for (PlacementGroup group : image.placementGroups().values()) {
            LeaderView view = sight.leaders().get(group.id());
            if (view == null || view.members().voters().isEmpty()) {
                continue;
            }
            for (Proof proof : Proofs.of(group).all()) {
                if (proof.kind() == Proof.Kind.CERTIFICATION) {
                    proof.dataDirs().forEach(dir -> tend(image, group, view, proof, dir));
                }
            }
        }
    }

    private void tend(
            ClusterImage image, PlacementGroup group, LeaderView view, Proof proof, UUID dir) {
        Key key = new Key(group.raftGroupId(), dir);
        if (underWay.containsKey(key)) {
            return;
        }
        boolean gone =
                !view.members().include(dir)
                        && group.replicaSet().holders().stream()
                                .noneMatch(r -> r.dataDir().equals(dir));
        if (gone || (proof.complete() && view.members().voters().contains(dir))) {
            watch(key, group, ledger.end(group, proof));
        } else if (!proof.complete()) {
            Optional<Replica> voter =
                    view.witness(dir, Proofs.of(group)).flatMap(other -> replica(image, other));
            Optional<Replica> rebuilt = replica(image, dir);
            if (voter.isPresent() && rebuilt.isPresent()) {
                watch(key, group, compare(group, voter.get(), rebuilt.get(), false));
            }
        }
    }

    private static Optional<Replica> replica(ClusterImage image, UUID dataDir) {
        return image.nodeOfDataDir(dataDir).map(node -> new Replica(node.name(), dataDir));
    }

    private void watch(Key key, PlacementGroup group, CompletableFuture<Void> work) {
        underWay.put(
                key,
                work.handle(
                        (done, failure) -> {
                            if (failure != null) {
                                LOG.warn(
                                        "a certification of {} broke off: {}",
                                        group.id(),
                                        FutureFailure.cause(failure).getMessage());
                            }
                            return nanoTime.getAsLong();
                        }));
    }

    private CompletableFuture<Void> compare(
            PlacementGroup group, Replica voter, Replica rebuilt, boolean recordsOnly) {
        return comparing
                .compare(group, voter, rebuilt, recordsOnly)
                .thenAccept(
                        view -> {
                            requireEqual(group, voter, rebuilt, view);
                            LOG.info(
                                    "the new replica of {} on {} holds what {} holds: {}",
                                    group.id(),
                                    rebuilt.node(),
                                    voter.node(),
                                    recordsOnly
                                            ? "its records; the blocks follow"
                                            : view.replicas().get(0).doneBlocks() + " blocks");
                        });
    }

    private void requireEqual(
            PlacementGroup group, Replica voter, Replica learner, VerificationView view) {
        if (view.verdict() == Verdict.EQUAL) {
            return;
        }
        if (view.verdict() == Verdict.DIFFERENT) {
            String why = "it does not hold what " + voter.node() + " holds";
            LOG.error(
                    "the new replica of {} on {} is to be made once more: {}",
                    group.id(),
                    learner.node(),
                    why);
            observations.suspect(group.raftGroupId(), learner.dataDir(), why);
            throw new MirachException(ErrorCode.CHECKSUM_MISMATCH, learner.node() + ": " + why);
        }
        throw new MirachException(
                ErrorCode.NOT_READY,
                "the new replica on "
                        + learner.node()
                        + " is not certified yet: "
                        + view.replicas().stream()
                                .filter(replica -> replica.state() != State.DONE)
                                .map(replica -> replica.node() + " " + wording(replica))
                                .collect(Collectors.joining(", ")));
    }

    private static String wording(VerificationView.Result replica) {
        return replica.state() + (replica.detail().isEmpty() ? "" : " (" + replica.detail() + ")");
    }

    /** A data dir has a new replica. It must not join its group before this completes. */
    public CompletableFuture<Void> rebuilt(PlacementGroupId group, UUID raftGroupId, UUID dataDir) {
        return ledger.rebuilt(group, raftGroupId, dataDir);
    }
}
