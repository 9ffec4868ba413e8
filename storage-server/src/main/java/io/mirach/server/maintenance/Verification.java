package io.mirach.server.maintenance;

import io.mirach.admin.VerificationView;
import io.mirach.admin.VerificationView.Result;
import io.mirach.admin.VerificationView.State;
import io.mirach.admin.VerificationView.Verdict;
import io.mirach.client.transport.NodeRequests;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Proof;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.DigestPiece;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.ReplicaDigest;
import io.mirach.server.cluster.observation.NodeObservations;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Has the replicas of a placement group hash their states as of one entry, and compares: one piece
 * of a {@link Comparison}. Thread-safe; never blocks.
 */
public final class Verification {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    // What a double holds exactly: some readers of JSON keep no more.
    private static final long MAX_ID = 1L << 53;
    private static final long FIRST_LOOK_MS = 100;
    // The disks are idle from the end of a piece until it is seen.
    private static final long LAST_LOOK_MS = 400;
    // So long followers may know nothing of an order that their leader has applied.
    private static final long UNHEARD_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(5);
    // So long a replica that is behind may stand still.
    private static final long STILL_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final Supplier<ClusterImage> image;
    private final NodeRequests channel;
    private final NodeObservations seen;
    private final GroupOrders orders;
    private final ScheduledExecutorService thread;

    /**
     * @param thread where a proof that takes long is looked at again; not closed here
     */
    public Verification(
            Supplier<ClusterImage> image,
            NodeRequests channel,
            NodeObservations seen,
            GroupOrders orders,
            ScheduledExecutorService thread) {
        this.image = image;
        this.channel = channel;
        this.seen = seen;
        this.orders = orders;
        this.thread = thread;
    }

    /**
     * What came of an order.
     *
     * @param nextExtent where the next piece begins; empty if no replica has read this one to its
     *     end
     */
    record Outcome(VerificationView view, OptionalLong nextExtent) {}

    /** What is known of one replica: its digest, or why there is none. */
    record Answer(Replica replica, Optional<ReplicaDigest> digest, State otherwise, String detail) {
        static Answer of(Replica replica, ReplicaDigest digest) {
            return new Answer(replica, Optional.of(digest), State.UNKNOWN, "");
        }

        static Answer none(Replica replica, State state, String detail) {
            return new Answer(replica, Optional.empty(), state, detail);
        }
    }

    /** Completes, never with a failure, with what the members' nodes say. */
    CompletableFuture<VerificationView> look(PlacementGroup group, long id) {
        return look(group, group.replicaSet().replicas(), id, false).thenApply(Outcome::view);
    }

    /** See {@link Comparison.Pieces}. */
    CompletableFuture<Outcome> piece(
            PlacementGroup group,
            List<Replica> replicas,
            boolean urgent,
            DigestPiece piece,
            Consumer<VerificationView> progress) {
        Watch watch = new Watch(group, replicas, piece, progress);
        watch.begin(urgent ? replicas.stream().map(Replica::dataDir).toList() : List.of());
        return watch.outcome;
    }

    static long drawId() {
        return Scheduler.random().nextLong(1, MAX_ID);
    }

    /** Orders a digest, and looks again and again, each time once the look before has ended. */
    private final class Watch {
        private final PlacementGroup group;
        private final List<Replica> replicas;
        private final DigestPiece piece;
        private final Consumer<VerificationView> progress;
        private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        // One look at a time.
        private Optional<VerificationView> last = Optional.empty();
        private long movedNanos = Scheduler.nanoTime();
        private long pauseMs = FIRST_LOOK_MS;

        Watch(
                PlacementGroup group,
                List<Replica> replicas,
                DigestPiece piece,
                Consumer<VerificationView> progress) {
            this.group = group;
            this.replicas = replicas;
            this.piece = piece;
            this.progress = progress;
        }

        void begin(List<UUID> only) {
            long drawn = drawId();
            orders.log(new GroupOrder.TakeDigest(group.id(), drawn, only, piece))
                    .whenComplete(
                            (begun, failure) -> {
                                if (failure == null) {
                                    lookLater(drawn);
                                } else {
                                    outcome.completeExceptionally(failure);
                                }
                            });
        }

        /** Only {@code pg verify} reports lost blocks. A scrub or certification would never end. */
        private boolean passesLost() {
            return !Comparison.isOf(Proof.Kind.VERIFICATION, piece);
        }

        private void lookLater(long order) {
            try {
                thread.schedule(
                        () ->
                                look(group, replicas, order, passesLost())
                                        .thenAccept(found -> seen(order, found)),
                        pauseMs,
                        TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                outcome.completeExceptionally(
                        new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping", e));
            }
            pauseMs = Math.min(2 * pauseMs, LAST_LOOK_MS);
        }

        private void seen(long order, Outcome found) {
            VerificationView view = found.view();
            long now = Scheduler.nanoTime();
            // One that runs may wait for its turn.
            if (last.filter(view::equals).isEmpty() || any(view.replicas(), State.RUNNING)) {
                movedNanos = now;
            }
            last = Optional.of(view);
            progress.accept(view);
            boolean unheard =
                    now - movedNanos < UNHEARD_LIMIT_NANOS
                            && view.replicas().stream().allMatch(r -> r.state() == State.UNKNOWN);
            if ((view.settled() && !unheard) || now - movedNanos > STILL_LIMIT_NANOS) {
                outcome.complete(found);
            } else {
                lookLater(order);
            }
        }
    }

    private CompletableFuture<Outcome> look(
            PlacementGroup group, List<Replica> replicas, long id, boolean passesLost) {
        List<CompletableFuture<Answer>> answers = new ArrayList<>();
        for (Replica replica : replicas) {
            answers.add(ask(group, replica, id));
        }
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(done -> answers.stream().map(Scheduler::join).toList())
                .thenApply(all -> passesLost ? withoutLostBlocks(all) : all)
                .thenApply(all -> new Outcome(judge(group.id(), id, all), nextExtent(all)));
    }

    /**
     * Replicas count as intact if all have the same digest: then the same blocks are damaged on
     * each, and all others are equal.
     */
    static List<Answer> withoutLostBlocks(List<Answer> answers) {
        List<String> damaged =
                answers.stream()
                        .flatMap(answer -> answer.digest().stream())
                        .filter(digest -> digest.state() == ReplicaDigest.State.DAMAGED)
                        .map(ReplicaDigest::sha256)
                        .filter(sha256 -> !sha256.isEmpty())
                        .toList();
        return damaged.size() == answers.size() && damaged.stream().distinct().count() == 1
                ? answers.stream()
                        .map(
                                each ->
                                        Answer.of(
                                                each.replica(),
                                                each.digest().orElseThrow().asDone()))
                        .toList()
                : answers;
    }

    /** Replicas that differ may disagree on it; the lowest leaves nothing out. */
    private static OptionalLong nextExtent(List<Answer> answers) {
        return answers.stream()
                .flatMap(answer -> answer.digest().stream())
                .flatMapToLong(digest -> digest.nextExtent().stream())
                .min();
    }

    private CompletableFuture<Answer> ask(PlacementGroup group, Replica replica, long id) {
        Optional<String> lost =
                seen.report(replica, group.raftGroupId()).flatMap(report -> report.lostBecause());
        if (lost.isPresent()) {
            return CompletableFuture.completedFuture(Answer.none(replica, State.LOST, lost.get()));
        }
        StorageNode node = image.get().nodes().get(replica.node());
        if (node == null) {
            return CompletableFuture.completedFuture(
                    Answer.none(replica, State.UNREACHABLE, "the node was removed"));
        }
        ReplicaDigest.Query query =
                new ReplicaDigest.Query(replica.dataDir(), group.raftGroupId(), id);
        return channel.request(
                        node.nativeAddress(),
                        Opcode.DIGEST,
                        JsonBody.encode(query, ByteBufAllocator.DEFAULT),
                        TIMEOUT)
                .thenApply(body -> Answer.of(replica, JsonBody.decode(body, ReplicaDigest.class)))
                .exceptionally(
                        failure -> {
                            Throwable cause = FutureFailure.cause(failure);
                            return Answer.none(
                                    replica, State.UNREACHABLE, String.valueOf(cause.getMessage()));
                        });
    }

    // ---- The verdict ----

    static VerificationView judge(PlacementGroupId group, long id, List<Answer> answers) {
        OptionalLong ordered =
                answers.stream()
                        .flatMap(answer -> answer.digest().stream())
                        .filter(digest -> digest.state() != ReplicaDigest.State.UNKNOWN)
                        .mapToLong(ReplicaDigest::index)
                        .min();
        long index = comparedIndex(answers);
        Optional<String> majority = majority(answers, index);
        List<Result> results =
                answers.stream().map(a -> result(a, ordered, index, majority)).toList();
        boolean settled = !any(results, State.RUNNING) && !any(results, State.BEHIND);
        return new VerificationView(group.value(), id, verdict(results), settled, results);
    }

    static Verdict verdict(List<Result> results) {
        if (any(results, State.DIFFERENT)) {
            return Verdict.DIFFERENT;
        }
        if (any(results, State.DAMAGED)) {
            return Verdict.DAMAGED;
        }
        return !results.isEmpty() && results.stream().allMatch(r -> r.state() == State.DONE)
                ? Verdict.EQUAL
                : Verdict.INCOMPLETE;
    }

    static boolean any(List<Result> results, State state) {
        return results.stream().anyMatch(result -> result.state() == state);
    }

    private static List<ReplicaDigest> done(List<Answer> answers) {
        return answers.stream()
                .flatMap(answer -> answer.digest().stream())
                .filter(digest -> digest.state() == ReplicaDigest.State.DONE)
                .toList();
    }

    /**
     * The entry as of which most are hashed. They differ only if the order was logged twice and a
     * replica was restarted in between; states as of different entries prove nothing.
     */
    private static long comparedIndex(List<Answer> answers) {
        Map<Long, Integer> votes = new TreeMap<>();
        done(answers).forEach(digest -> votes.merge(digest.index(), 1, Integer::sum));
        long best = -1;
        for (Map.Entry<Long, Integer> vote : votes.entrySet()) {
            if (best < 0 || vote.getValue() > votes.get(best)) {
                best = vote.getKey();
            }
        }
        return best;
    }

    /** The digest of more than half of those that can be compared, if there is one. */
    private static Optional<String> majority(List<Answer> answers, long index) {
        List<String> compared =
                done(answers).stream()
                        .filter(digest -> digest.index() == index)
                        .map(ReplicaDigest::sha256)
                        .toList();
        Map<String, Integer> votes = new HashMap<>();
        compared.forEach(sha256 -> votes.merge(sha256, 1, Integer::sum));
        return votes.entrySet().stream()
                .filter(vote -> 2 * vote.getValue() > compared.size())
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private static Result result(
            Answer answer, OptionalLong ordered, long index, Optional<String> majority) {
        if (answer.digest().isEmpty()) {
            return new Result(
                    answer.replica().node(),
                    answer.replica().dataDir(),
                    answer.otherwise(),
                    -1,
                    0,
                    0,
                    0,
                    "",
                    answer.detail());
        }
        ReplicaDigest digest = answer.digest().get();
        State state = state(digest, ordered, index, majority);
        return new Result(
                answer.replica().node(),
                answer.replica().dataDir(),
                state,
                digest.index(),
                digest.doneBlocks(),
                digest.totalBlocks(),
                digest.bytes(),
                state == State.DAMAGED ? "" : digest.sha256(),
                detail(state, digest, ordered, majority));
    }

    private static State state(
            ReplicaDigest digest, OptionalLong ordered, long index, Optional<String> majority) {
        return switch (digest.state()) {
            case RUNNING -> State.RUNNING;
            case DAMAGED -> State.DAMAGED;
            case FAILED -> State.GAVE_UP;
            case UNKNOWN ->
                    ordered.isPresent() && digest.index() < ordered.getAsLong()
                            ? State.BEHIND
                            : State.UNKNOWN;
            case DONE -> {
                if (digest.index() != index) {
                    yield State.UNKNOWN;
                }
                yield majority.filter(digest.sha256()::equals).isPresent()
                        ? State.DONE
                        : State.DIFFERENT;
            }
        };
    }

    private static String detail(
            State state, ReplicaDigest digest, OptionalLong ordered, Optional<String> majority) {
        return switch (state) {
            case BEHIND ->
                    ordered.orElse(0) - digest.index() + " entries before the one to compare at";
            case UNKNOWN ->
                    digest.state() == ReplicaDigest.State.DONE
                            ? "hashed as of another entry"
                            : "its node knows no digest of this id: restarted or brought up since";
            case DIFFERENT ->
                    majority.isPresent()
                            ? "does not hold what the others hold"
                            : "no two replicas hold the same";
            default -> digest.detail();
        };
    }
}
