package io.mirach.client;

import io.mirach.client.InFlight.Generation;
import io.mirach.model.Slot;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.util.concurrent.EventExecutor;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** What all requesters of one {@link VolumeSession} share: its requests and queues. Thread-safe. */
final class SessionState {
    final EventExecutor timer;
    final MirachClientConfig config;
    final ByteBudget budget;
    final AbandonedWrites abandoned;
    final IoThrottle throttle;
    final SlotWindow[] windows = new SlotWindow[Slot.COUNT];
    final OwnWrites ownWrites = new OwnWrites();
    final HeldPermits permits;
    final InFlight allInFlight = new InFlight();
    final InFlight writesInFlight = new InFlight();
    volatile VolumeIo.Waits waits = VolumeIo.Waits.NONE;

    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicLong bytesQueued = new AtomicLong();
    private final Set<Operation<?>> operations = ConcurrentHashMap.newKeySet();

    SessionState(
            VolumeCalls calls,
            MirachClientConfig config,
            EventExecutor timer,
            AtomicLong abandonedBytes) {
        VolumeLife life = calls.life();
        this.permits = new HeldPermits(life, calls.routing());
        this.timer = timer;
        this.config = config;
        this.budget = new ByteBudget(config.maxBytesInFlight());
        this.abandoned = new AbandonedWrites(abandonedBytes);
        this.throttle = new IoThrottle(this::runLater, Scheduler::nanoTime);
        Arrays.setAll(windows, slot -> new SlotWindow());
        life.onEnd(
                reason -> {
                    operations.forEach(operation -> operation.fail(reason));
                    throttle.lift();
                });
    }

    private void runLater(Runnable task, long delayNanos) {
        try {
            timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closing) {
            // The client is closed, and so is each session.
            throttle.lift();
        }
    }

    <T> Operation<T> begin(long queuedBytes, boolean isWrite) {
        return new Operation<>(1, queuedBytes, isWrite, Scheduler.nanoTime(), new Journey());
    }

    /** A write that is a step of a request, which is counted already. */
    <T> Operation<T> beginStep(long dueNanos, Journey journey) {
        return new Operation<>(0, 0, true, dueNanos, journey);
    }

    boolean isOverfull() {
        return requests.get() > config.maxRequests() || bytesQueued.get() > config.maxBytesQueued();
    }

    /**
     * A request from its admission until nothing of it is on its way any more. It is counted in
     * before it is checked, so that a detach or an end at that moment either sees it or is seen.
     */
    final class Operation<T> {
        final CompletableFuture<T> result = new CompletableFuture<>();
        private final AtomicBoolean told = new AtomicBoolean();
        final Journey journey;
        private final long begunNanos;
        final long queuedBytes;
        private final int requestCount;
        private final Generation generation = allInFlight.begin();
        private final Optional<Generation> writeGeneration;

        private Operation(
                int requestCount,
                long queuedBytes,
                boolean isWrite,
                long begunNanos,
                Journey journey) {
            this.journey = journey;
            this.requestCount = requestCount;
            this.begunNanos = begunNanos;
            this.queuedBytes = queuedBytes;
            this.writeGeneration = isWrite ? Optional.of(writesInFlight.begin()) : Optional.empty();
            requests.addAndGet(requestCount);
            bytesQueued.addAndGet(queuedBytes);
            operations.add(this);
        }

        /** It has passed the volume's limits. Returns how many nanoseconds that took. */
        long start() {
            long now = Scheduler.nanoTime();
            journey.begin(now);
            return now - begunNanos;
        }

        /** False if the caller was told something else before; then it does not get the value. */
        boolean succeed(T value) {
            return tell(() -> result.complete(value));
        }

        void fail(Throwable failure) {
            tell(() -> result.completeExceptionally(FutureFailure.cause(failure)));
        }

        private boolean tell(Runnable outcome) {
            if (!told.compareAndSet(false, true)) {
                return false;
            }
            operations.remove(this);
            outcome.run();
            // Only now: a flush that waited for this write completes after it.
            writeGeneration.ifPresent(writesInFlight::end);
            return true;
        }

        /** Nothing of it is left. */
        void settle() {
            requests.addAndGet(-requestCount);
            bytesQueued.addAndGet(-queuedBytes);
            allInFlight.end(generation);
        }

        /** The outcome is known, and nothing is on its way. */
        CompletableFuture<T> endAtOnce(Optional<MirachException> refusal, T value) {
            settle();
            refusal.ifPresentOrElse(this::fail, () -> succeed(value));
            return result;
        }
    }
}
