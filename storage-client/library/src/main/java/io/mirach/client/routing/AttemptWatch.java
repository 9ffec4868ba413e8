package io.mirach.client.routing;

import io.mirach.client.routing.LeaderRouter.Target;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * Decides when an unanswered request to one group is sent again. Once one is overdue, it asks the
 * members which of them leads. If that is another one, the attempts end at once. While their own
 * target says that it leads, they are merely queued, and a copy would only lengthen the queue.
 * Thread-safe; never blocks.
 */
@NullMarked
final class AttemptWatch {
    private static final long OVERDUE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long ASK_EVERY_NANOS = Duration.ofMillis(100).toNanos();
    private static final long ASK_BUSY_EVERY_NANOS = Duration.ofMillis(250).toNanos();
    private static final long CONFIRMED_NANOS = Duration.ofSeconds(3).toNanos();

    /** The group, as its router knows it. */
    interface Members {
        List<Target> targets();

        /** Completes with the node's data dir that leads; fails if none does. */
        CompletableFuture<UUID> askWhetherLeads(String address);

        /** Requests go to that member from now on. */
        void ledBy(UUID dataDir);

        /** A node has not answered in time. */
        void doubt(String address);
    }

    /**
     * A link of a ring, in the order of sending. A set would cost each request a hash and a node.
     */
    static final class Attempt {
        private final Target target;
        private final long begunNanos;
        final long sentNanos = Scheduler.nanoTime();
        private final long timeoutNanos;
        private final CompletableFuture<ByteBuf> reply;
        private Attempt older = this;
        private Attempt newer = this;

        private Attempt(
                Target target,
                long begunNanos,
                long timeoutNanos,
                CompletableFuture<ByteBuf> reply) {
            this.timeoutNanos = timeoutNanos;
            this.target = target;
            this.begunNanos = begunNanos;
            this.reply = reply;
        }
    }

    private record Claim(UUID dataDir, long atNanos) {}

    private final Members members;
    private final ScheduledExecutorService timer;
    private final Set<String> asked = ConcurrentHashMap.newKeySet();
    private volatile Optional<Claim> claim = Optional.empty();
    // When a refusal last led to a question.
    private volatile long checkedNanos = Scheduler.nanoTime();

    // Guarded by this. The head of the ring is no attempt.
    private final Attempt head =
            new Attempt(new Target(new UUID(0, 0), ""), 0, 0, new CompletableFuture<>());
    private boolean watching;

    AttemptWatch(Members members, ScheduledExecutorService timer) {
        this.members = members;
        this.timer = timer;
    }

    /**
     * Watches an attempt until {@link #ended}. Its reply may be failed with TIMEOUT here.
     *
     * @param begunNanos of its request's first attempt
     * @param timeout holds while its target does not say that it leads
     */
    Attempt sent(
            Target target, long begunNanos, Duration timeout, CompletableFuture<ByteBuf> reply) {
        Attempt attempt = new Attempt(target, begunNanos, timeout.toNanos(), reply);
        boolean begins;
        synchronized (this) {
            attempt.older = head.older;
            attempt.newer = head;
            head.older.newer = attempt;
            head.older = attempt;
            begins = !watching;
            watching = true;
        }
        if (begins) {
            lookAfter(patienceNanos(attempt));
        }
        return attempt;
    }

    /** Exactly once for each. */
    synchronized void ended(Attempt attempt) {
        attempt.older.newer = attempt.newer;
        attempt.newer.older = attempt.older;
    }

    /**
     * A request has met back pressure. That proves no leadership: a former leader refuses too,
     * while requests at its hung disk hold its memory.
     */
    void refused(long begunNanos) {
        long now = Scheduler.nanoTime();
        if (now - begunNanos >= OVERDUE_NANOS && now - checkedNanos >= ASK_BUSY_EVERY_NANOS) {
            checkedNanos = now;
            members.targets().forEach(target -> ask(target.address()));
        }
    }

    /** Of the requests that are on their way; zero if there is none. */
    Duration longestWait() {
        long now = Scheduler.nanoTime();
        return Duration.ofNanos(
                attempts(any -> true).stream()
                        .mapToLong(each -> now - each.begunNanos)
                        .max()
                        .orElse(0));
    }

    private static long patienceNanos(Attempt attempt) {
        return Math.min(OVERDUE_NANOS, attempt.timeoutNanos);
    }

    private void lookAfter(long nanos) {
        Scheduler.scheduleUnlessStopped(timer, this::look, nanos, TimeUnit.NANOSECONDS);
    }

    @SuppressWarnings("ReferenceEquality")
    private void look() {
        Attempt oldest;
        synchronized (this) {
            oldest = head.newer;
            watching = oldest != head;
            if (!watching) {
                return;
            }
        }
        long now = Scheduler.nanoTime();
        long leftNanos = oldest.sentNanos + patienceNanos(oldest) - now;
        if (leftNanos > 0) {
            lookAfter(leftNanos);
            return;
        }
        boolean queued = claims(oldest.target, now);
        if (!queued) {
            members.doubt(oldest.target.address());
        }
        members.targets().forEach(target -> ask(target.address()));
        end(
                each -> now - each.sentNanos >= each.timeoutNanos && !claims(each.target, now),
                "no answer, nor a sign that it leads");
        lookAfter(queued ? ASK_BUSY_EVERY_NANOS : ASK_EVERY_NANOS);
    }

    private boolean claims(Target target, long nowNanos) {
        return claim.filter(last -> last.dataDir().equals(target.dataDir()))
                .filter(last -> nowNanos - last.atNanos() < CONFIRMED_NANOS)
                .isPresent();
    }

    private void ask(String address) {
        if (asked.add(address)) {
            long askedNanos = Scheduler.nanoTime();
            members.askWhetherLeads(address)
                    .thenAccept(dataDir -> leads(new Claim(dataDir, askedNanos)))
                    .whenComplete((done, failure) -> asked.remove(address));
        }
    }

    /** An answer may be late, so it ends only what was sent before its question. */
    private void leads(Claim fresh) {
        if (claim.filter(last -> last.atNanos() - fresh.atNanos() > 0).isPresent()) {
            return;
        }
        claim = Optional.of(fresh);
        members.ledBy(fresh.dataDir());
        end(
                each ->
                        !each.target.dataDir().equals(fresh.dataDir())
                                && each.sentNanos - fresh.atNanos() <= 0,
                "no answer, and another member leads");
    }

    private void end(Predicate<Attempt> which, String why) {
        for (Attempt attempt : attempts(which)) {
            attempt.reply.completeExceptionally(
                    new MirachException(ErrorCode.TIMEOUT, attempt.target.address() + ": " + why));
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized List<Attempt> attempts(Predicate<Attempt> which) {
        List<Attempt> found = new ArrayList<>();
        for (Attempt each = head.newer; each != head; each = each.newer) {
            if (which.test(each)) {
                found.add(each);
            }
        }
        return found;
    }
}
