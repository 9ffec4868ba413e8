package io.mirach.client.routing;

import io.mirach.client.transport.NeverSent;
import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.ReplicaSet;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the leader of one group. While the leader is known all go there at once. When
 * it is lost, one request is the scout: it follows hints and tries the members in turn, with
 * pauses; the others are parked until it has found the leader, so that a failover costs a few
 * messages and not each payload at each member.
 *
 * <p>Not being led, being unreachable, not answering, back pressure and unknown outcomes are dealt
 * with here, by sending the same request again; every other answer is the leader's and goes to the
 * caller. Thread-safe; never blocks. Its lock is held for a few field accesses only.
 */
public final class LeaderRouter {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderRouter.class);
    // Who does not lead says so at once. Who has not by then is at work on the request, so that the
    // parked ones need not wait for the scout's to be done.
    private static final long PROBABLY_LEADS_NANOS = Duration.ofMillis(50).toNanos();
    private static final long WARN_AFTER_NANOS = Duration.ofSeconds(5).toNanos();

    // After a crash, most elections end within a second. So long, the scout's pauses stay short.
    private static final int EAGER_ROUNDS = 15;
    private static final int EAGER_BACKOFF_ROUND = 4;

    private static final Set<Opcode> QUEUED = EnumSet.of(Opcode.READ, Opcode.WRITE, Opcode.ZERO);
    // Of the backlogs that share a window; the last one has all that are larger.
    private static final long[] BACKLOG_BYTES = {64 << 10, 512 << 10, 4 << 20};
    // Even a leader that answers questions may have lost a request in a disk.
    private static final int QUEUED_PATIENCE = 6;

    /** Without a deadline a request waits as long as it takes, as for a disk. */
    public static final Duration FOREVER = Duration.ZERO;

    /** Where a member listens. */
    public record Target(UUID dataDir, String address) {}

    /**
     * What the members are in a cluster map, and who is asked first.
     *
     * @param id empty for the meta group
     */
    record Group(
            String name,
            Function<ClusterImage, ReplicaSet> replicas,
            Optional<UUID> firstGuess,
            Optional<PlacementGroupId> id) {}

    private final Group group;
    private final GroupAddresses addresses;
    private final NodeConnections connections;
    private final EventExecutor timer;
    private final RoutingConfig config;
    private final Duration queuedTimeout;
    private final DoubleSupplier jitter;
    private final Consumer<String> doubted;
    private final AttemptWatch watch;

    // A call that hangs is here, or on its way, or parked behind one that is.
    private final Set<RoutedCall> repeated = ConcurrentHashMap.newKeySet();
    // By opcode, since reads and discards go on while writes wait for space. And by backlog, so
    // that a quiet volume does not wait behind the queue of a busy one.
    private final Map<Integer, CongestionWindow> windows = new ConcurrentHashMap<>();
    private volatile boolean timerEnded;

    // Guarded by lock.
    private final Object lock = new Object();
    private final Deque<RoutedCall> parked = new ArrayDeque<>();
    private UUID leader;
    // Looks for the leader; none while it is believed to be known.
    private RoutedCall scout;
    private UUID lastTried;
    private long searchStartedNanos;
    private boolean warned;

    LeaderRouter(
            Group group,
            Supplier<ClusterImage> image,
            NodeConnections connections,
            EventExecutor timer,
            RoutingConfig config,
            DoubleSupplier jitter,
            Consumer<String> doubted) {
        this.group = group;
        this.addresses = new GroupAddresses(group, image);
        this.connections = connections;
        this.timer = timer;
        this.config = config;
        this.queuedTimeout = config.attemptTimeout().multipliedBy(QUEUED_PATIENCE);
        this.jitter = jitter;
        this.doubted = doubted;
        Duration timeout = config.attemptTimeout();
        this.watch =
                new AttemptWatch(
                        new WatchedMembers(
                                group.id(), addresses, connections, timeout, this::ledBy, doubted),
                        timer);
    }

    private void ledBy(UUID dataDir) {
        synchronized (lock) {
            leader = dataDir;
        }
    }

    /**
     * Sends a request until the leader has answered it. The caller owns the reply's body. Completes
     * on an event loop, rarely on the calling thread; fails with the leader's refusal, with what
     * {@link RoutedRequest#abandoned} says, or with TIMEOUT after the deadline: then it may have
     * taken effect, or may yet.
     *
     * @param deadline {@link #FOREVER} for none
     */
    public CompletableFuture<ByteBuf> call(RoutedRequest request, Duration deadline) {
        RoutedCall call = new RoutedCall(request, deadline);
        if (call.hasDeadline || !QUEUED.contains(request.opcode())) {
            route(call);
        } else {
            CongestionWindow window = windows.computeIfAbsent(windowOf(request), this::newWindow);
            call.ticket =
                    Optional.of(
                            window
                            .new Ticket(() -> route(call), () -> request.abandoned().isPresent()));
            call.ticket.get().enter();
        }
        return call.result;
    }

    private static int windowOf(RoutedRequest request) {
        long backlog = request.backlogBytes();
        int size = 0;
        while (size < BACKLOG_BYTES.length && backlog > BACKLOG_BYTES[size]) {
            size++;
        }
        return request.opcode().number() * (BACKLOG_BYTES.length + 1) + size;
    }

    private CongestionWindow newWindow(int key) {
        return new CongestionWindow(
                rounds ->
                        after(
                                config.backoffNanos(rounds, jitter.getAsDouble()),
                                windows.get(key)::resume));
    }

    /** The data dir that is believed to lead. */
    public Optional<UUID> believedLeader() {
        synchronized (lock) {
            return Optional.ofNullable(leader);
        }
    }

    /** For how long the oldest call has waited; zero if there is none. */
    Duration longestWait() {
        long now = Scheduler.nanoTime();
        return Duration.ofNanos(
                repeated.stream()
                        .mapToLong(call -> now - call.begunNanos)
                        .reduce(watch.longestWait().toNanos(), Math::max));
    }

    private void repeats(RoutedCall call) {
        if (repeated.add(call)) {
            call.result.whenComplete((reply, failure) -> repeated.remove(call));
        }
    }

    /** Sends a call to the leader, makes it the scout, or parks it. */
    private void route(RoutedCall call) {
        if (endIfPointless(call)) {
            return;
        }
        List<Target> targets = addresses.targets();
        Optional<Target> target;
        boolean isScout;
        synchronized (lock) {
            isScout = scout == call;
            target = isScout ? Optional.empty() : addresses.findLeader(targets, leader);
            if (target.isEmpty()) {
                if (!isScout && scout != null) {
                    park(call);
                    return;
                }
                if (!isScout) {
                    isScout = true;
                    scout = call;
                    searchStartedNanos = Scheduler.nanoTime();
                    warned = false;
                }
                target = addresses.nextToTry(targets, lastTried, call.leaderHint());
                lastTried = target.map(Target::dataDir).orElse(null);
            }
        }
        if (target.isEmpty()) {
            failedAttempt(
                    call,
                    Optional.empty(),
                    new MirachException(
                            ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                            group.name() + " has no member in the cluster map"));
            return;
        }
        send(call, target.get(), isScout);
    }

    // Under the lock.
    private void park(RoutedCall call) {
        parked.add(call);
        if (call.hasDeadline) {
            schedule(
                    call,
                    call.leftNanos(),
                    () -> {
                        boolean waiting;
                        synchronized (lock) {
                            waiting = parked.remove(call);
                        }
                        if (waiting) {
                            route(call);
                        }
                    });
        }
    }

    private void send(RoutedCall call, Target target, boolean isScout) {
        RoutedRequest request = call.request;
        ByteBuf body;
        try {
            body = request.encode();
        } catch (RuntimeException e) {
            fail(call, e);
            return;
        }
        Duration patience = request.attemptTimeout(config.attemptTimeout());
        boolean forBlocks =
                QUEUED.contains(request.opcode()) || request.opcode() == Opcode.BLOCK_STATUS;
        Duration timeout = forBlocks ? queuedTimeout : patience;
        if (call.hasDeadline) {
            timeout = Duration.ofNanos(Math.min(timeout.toNanos(), Math.max(1, call.leftNanos())));
        }
        int attempt = call.attemptEdges.incrementAndGet();
        if (isScout) {
            schedule(
                    call,
                    PROBABLY_LEADS_NANOS,
                    () -> {
                        if (call.attemptEdges.get() == attempt) {
                            found(call, target);
                        }
                    });
        }
        CompletableFuture<ByteBuf> sent =
                connections.request(
                        target.address(), request.opcode(), body, timeout, request::abandoned);
        AttemptWatch.Attempt onItsWay = watch.sent(target, call.begunNanos, patience, sent);
        sent.whenComplete(
                (reply, failure) -> {
                    watch.ended(onItsWay);
                    request.tried(target.address(), onItsWay.sentNanos, failure);
                    answered(call, target, reply, failure);
                });
    }

    private void answered(RoutedCall call, Target target, ByteBuf reply, Throwable failure) {
        call.attemptEdges.incrementAndGet();
        if (failure instanceof MirachException e && e.code() == ErrorCode.BACK_PRESSURED) {
            watch.refused(call.begunNanos);
            if (call.ticket.isPresent()) {
                found(call, target);
                repeats(call);
                call.ticket.get().refused();
                return;
            }
        }
        if (failure == null) {
            found(call, target);
            call.leaveWindow();
            succeed(call, reply);
            return;
        }
        if (!(failure instanceof MirachException e)) {
            fail(call, failure);
            return;
        }
        // Any node that lacks ARRIVE shows that the cluster's level is too low.
        if (e.code() == ErrorCode.UNSUPPORTED_VERSION && call.request.opcode() == Opcode.ARRIVE) {
            fail(call, e);
            return;
        }
        call.lastFailure = e;
        if (e.code() == ErrorCode.UNREACHABLE) {
            doubted.accept(target.address());
        }
        if (e.code().handling() == ErrorCode.Handling.UNKNOWN && !NeverSent.caused(e)) {
            call.request.leftUnsettled();
        }
        switch (e.code()) {
            case NOT_LEADER,
                    NOT_READY,
                    UNREACHABLE,
                    TIMEOUT,
                    UNKNOWN_OUTCOME,
                    SHUTTING_DOWN,
                    DAMAGED_BLOCK,
                    NO_SUCH_PLACEMENT_GROUP,
                    // The peer as a whole is not (yet) of this cluster or build: others may be.
                    WRONG_CLUSTER,
                    NOT_INITIALISED,
                    UNSUPPORTED_VERSION ->
                    failedAttempt(call, Optional.of(target), e);
            case BACK_PRESSURED, VOLUME_NOT_READY -> {
                found(call, target);
                call.leaveWindow();
                pause(call, call.rounds);
            }
            default -> {
                found(call, target);
                fail(call, e);
            }
        }
    }

    /** The attempt met no leader (or it is unknown what it met): on to the next. */
    private void failedAttempt(RoutedCall call, Optional<Target> target, MirachException e) {
        call.lastFailure = e;
        repeats(call);
        boolean warn = false;
        synchronized (lock) {
            if (target.isPresent() && target.get().dataDir().equals(leader)) {
                lastTried = leader;
                leader = null;
            }
            if (scout == call
                    && !warned
                    && Scheduler.nanoTime() - searchStartedNanos > WARN_AFTER_NANOS) {
                warned = true;
                warn = true;
            }
        }
        if (warn) {
            LOG.warn("{}: no leader found for {} s; last: {}", group.name(), 5, e.toString());
        }
        // Only now, or the next in the queue would go to the lost leader too.
        call.leaveWindow();
        // One round over the members (a hint may lead back to one) goes without a pause.
        if (target.isPresent() && call.quickTries < addresses.targets().size()) {
            call.quickTries++;
            route(call);
        } else {
            pause(
                    call,
                    call.rounds < EAGER_ROUNDS
                            ? Math.min(call.rounds, EAGER_BACKOFF_ROUND)
                            : call.rounds);
        }
    }

    private void pause(RoutedCall call, int backoffRound) {
        repeats(call);
        call.quickTries = 0;
        call.rounds++;
        long nanos = config.backoffNanos(backoffRound, jitter.getAsDouble());
        after(Math.min(nanos, Math.max(0, call.leftNanos())), () -> route(call));
    }

    /** A loop that ends drops what was to come. Then the task runs at once, and its calls fail. */
    private void after(long nanos, Runnable task) {
        try {
            timer.schedule(task, nanos, TimeUnit.NANOSECONDS)
                    .addListener(
                            pause -> {
                                if (pause.isCancelled()) {
                                    timerEnded = true;
                                    task.run();
                                }
                            });
        } catch (RejectedExecutionException closing) {
            timerEnded = true;
            task.run();
        }
    }

    private void schedule(RoutedCall call, long nanos, Runnable task) {
        try {
            timer.schedule(task, nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closing) {
            fail(call, closing());
        }
    }

    private static MirachException closing() {
        return new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed");
    }

    /** A leader's answer came from {@code target}, or it takes as long as only a leader does. */
    private void found(RoutedCall call, Target target) {
        List<RoutedCall> waiting;
        boolean tell;
        synchronized (lock) {
            if (scout != call) {
                return;
            }
            scout = null;
            leader = target.dataDir();
            tell = warned;
            warned = false;
            waiting = new ArrayList<>(parked);
            parked.clear();
        }
        if (tell) {
            LOG.info("{}: led again, by data dir {}", group.name(), target.dataDir());
        }
        waiting.forEach(this::route);
    }

    private boolean endIfPointless(RoutedCall call) {
        Optional<MirachException> why =
                timerEnded ? Optional.of(closing()) : call.request.abandoned();
        if (why.isEmpty() && call.leftNanos() <= 0) {
            String last = call.lastFailure == null ? "none" : call.lastFailure.toString();
            why =
                    Optional.of(
                            new MirachException(
                                    ErrorCode.TIMEOUT,
                                    group.name() + " did not answer in time; last: " + last));
        }
        if (why.isEmpty()) {
            return false;
        }
        fail(call, why.get());
        return true;
    }

    private void succeed(RoutedCall call, ByteBuf reply) {
        if (!call.result.complete(reply)) {
            reply.release();
        }
    }

    private void fail(RoutedCall call, Throwable failure) {
        passOnTheSearch(call);
        call.leaveWindow();
        call.result.completeExceptionally(failure);
    }

    /** If the scout ends without having found a leader, the next in line takes over. */
    private void passOnTheSearch(RoutedCall call) {
        synchronized (lock) {
            if (scout != call) {
                return;
            }
            scout = null;
        }
        while (true) {
            RoutedCall next;
            synchronized (lock) {
                if (scout != null || parked.isEmpty()) {
                    return;
                }
                next = parked.poll();
            }
            route(next);
        }
    }
}
