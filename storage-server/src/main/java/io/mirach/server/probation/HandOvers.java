package io.mirach.server.probation;

import io.mirach.model.ClusterImage;
import io.mirach.model.NodeDuty;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proofs;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.probation.ProbeMessages.Answer;
import io.mirach.server.probation.ProbeMessages.Probe;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands over the groups that one data dir leads, all at once. It first asks its followers for their
 * ranks, which also shows that they are there. For one use; never blocks.
 */
final class HandOvers {
    private static final Logger LOG = LoggerFactory.getLogger(HandOvers.class);

    // Enough for a lossy link. Followers that do answer are not kept waiting for longer.
    private static final long ANSWER_MS = 1_000;
    // A hand-over stops writes until the successor has all entries.
    private static final long CAUGHT_UP_ENTRIES = 256;

    private final OwnDir dir;
    private final ClusterImage image;
    private final Ranks own;
    private final boolean stops;
    private final RecentOffers offers;
    private final Map<UUID, PlacementGroup> groups = new HashMap<>();
    private final Map<UUID, Integer> given = new HashMap<>();

    /**
     * @param stops whether the node stops. Then any successor is better than none
     */
    HandOvers(OwnDir dir, ClusterImage image, Ranks own, boolean stops, RecentOffers offers) {
        this.offers = offers;
        this.dir = dir;
        this.image = image;
        this.own = own;
        this.stops = stops;
        image.placementGroups().values().forEach(group -> groups.put(group.raftGroupId(), group));
    }

    /** Completes, never with a failure, when all is done that can be. */
    CompletableFuture<Void> run() {
        return dir.replicas()
                .thenApply(all -> all.stream().filter(this::shouldMove).toList())
                .thenCompose(led -> ranksOfFollowers(led).thenCompose(ranks -> move(led, ranks)))
                .exceptionally(failure -> stays("its groups", failure));
    }

    private boolean shouldMove(ReplicaStatus replica) {
        return replica.role() == ReplicaStatus.Role.LEADER
                && (stops || own.of(dir.id(), idOf(replica)) != Rank.SOUND);
    }

    private Optional<PlacementGroup> groupOf(ReplicaStatus replica) {
        return Optional.ofNullable(groups.get(replica.groupId()));
    }

    private Optional<PlacementGroupId> idOf(ReplicaStatus replica) {
        return groupOf(replica).map(PlacementGroup::id);
    }

    private CompletableFuture<Ranks> ranksOfFollowers(List<ReplicaStatus> led) {
        CompletableFuture<List<Finding>> all = CompletableFuture.completedFuture(List.of());
        for (UUID peer :
                led.stream()
                        .flatMap(replica -> replica.followers().stream())
                        .map(ReplicaStatus.Follower::peer)
                        .distinct()
                        .toList()) {
            all = all.thenCombine(findingsOf(peer), HandOvers::both);
        }
        return all.thenApply(Ranks::of);
    }

    private static List<Finding> both(List<Finding> some, List<Finding> more) {
        List<Finding> all = new ArrayList<>(some);
        all.addAll(more);
        return all;
    }

    private CompletableFuture<List<Finding>> findingsOf(UUID peer) {
        List<Finding> absent = List.of(Finding.of(peer, Cause.ABSENT, "gave no answer", ANSWER_MS));
        byte[] question = ProbeMessages.encode(new Probe("", peer, List.of(), false), 0);
        return Scheduler.completeOnTimeout(
                dir.host()
                        .exchange(peer, question)
                        .thenApply(
                                reply ->
                                        findingsIn(ProbeMessages.decode(reply, Answer.class), peer))
                        .exceptionally(failure -> absent),
                absent,
                ANSWER_MS,
                TimeUnit.MILLISECONDS);
    }

    private static List<Finding> findingsIn(Answer answer, UUID peer) {
        return answer.catchingUp()
                ? both(
                        answer.findings(),
                        List.of(Finding.of(peer, Cause.CATCHING_UP, "catches up", ANSWER_MS)))
                : answer.findings();
    }

    private CompletableFuture<Void> move(List<ReplicaStatus> led, Ranks ranks) {
        List<CompletableFuture<Void>> moves = new ArrayList<>();
        for (ReplicaStatus replica : led) {
            successor(replica, ranks).ifPresent(peer -> moves.add(move(replica, peer)));
        }
        if (!moves.isEmpty() && !stops) {
            LOG.info("data dir {} hands over {} of its groups", dir.id(), moves.size());
        }
        return CompletableFuture.allOf(moves.toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<Void> move(ReplicaStatus replica, UUID peer) {
        given.merge(peer, 1, Integer::sum);
        offers.add(replica.groupId(), peer);
        return dir.host()
                .log(replica.groupId())
                .map(log -> log.transferLeadership(peer))
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .exceptionally(failure -> stays(replica.groupId(), failure));
    }

    @SuppressWarnings("NullAway") // The only value of Void.
    private Void stays(Object what, Throwable failure) {
        LOG.info("data dir {} still leads {}: {}", dir.id(), what, failure.getMessage());
        return null;
    }

    private Optional<UUID> successor(ReplicaStatus replica, Ranks ranks) {
        Optional<PlacementGroupId> id = idOf(replica);
        Proofs proofs = groupOf(replica).map(Proofs::of).orElse(Proofs.NONE);
        Predicate<ReplicaStatus.Follower> unproven = follower -> proofs.unproven(follower.peer());
        Predicate<ReplicaStatus.Follower> lags =
                follower -> replica.commitIndex() - follower.matchIndex() > CAUGHT_UP_ENTRIES;
        Predicate<ReplicaStatus.Follower> offDuty =
                follower -> !takesLeaders(follower.peer()) || leaves(replica, follower.peer());
        Predicate<ReplicaStatus.Follower> noBetter =
                follower -> !ranks.of(follower.peer(), id).isBetterThan(own.of(dir.id(), id));
        return replica.followers().stream()
                .filter(follower -> replica.members().voters().contains(follower.peer()))
                .filter(follower -> !follower.needsBackfill())
                .filter(follower -> !offers.contains(replica.groupId(), follower.peer()))
                .filter(follower -> ranks.find(follower.peer(), Cause.ABSENT).isEmpty())
                .filter(
                        follower ->
                                stops || !unproven.or(lags).or(offDuty).or(noBetter).test(follower))
                .min(
                        Comparator.comparing(unproven::test)
                                .thenComparing(lags::test)
                                .thenComparing(follower -> ranks.of(follower.peer(), id))
                                .thenComparing(offDuty::test)
                                .thenComparing(follower -> given.getOrDefault(follower.peer(), 0)))
                .map(ReplicaStatus.Follower::peer);
    }

    private boolean leaves(ReplicaStatus replica, UUID dataDir) {
        return groupOf(replica)
                .map(PlacementGroup::replicaSet)
                .orElseGet(image::metaReplicas)
                .target()
                .stream()
                .noneMatch(staying -> staying.dataDir().equals(dataDir));
    }

    private boolean takesLeaders(UUID dataDir) {
        return image.nodeOfDataDir(dataDir)
                .filter(node -> node.duty().state() == NodeDuty.State.IN_SERVICE)
                .filter(node -> !node.duty().inMaintenance(Scheduler.wallTimeMs()))
                .isPresent();
    }
}
