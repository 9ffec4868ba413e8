package io.mirach.server.move;

import io.mirach.client.routing.RoutingConfig;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.chunk.service.ServedGroup;
import io.mirach.server.move.MoveMessages.Goal;
import io.mirach.server.move.MoveMessages.Progress;
import io.mirach.server.move.MoveMessages.Stage;
import io.mirach.server.move.MoveMessages.Task;
import io.mirach.server.store.failure.StoreException;
import io.mirach.server.store.format.MoveCursor;
import io.mirach.server.store.format.SlotState;
import io.netty.buffer.ByteBuf;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The work of a group's leader on one move, on a thread of its own. The log has all that has to
 * last, so any leader can go on. Thread-safe.
 */
final class MoveJob {
    private static final Logger LOG = LoggerFactory.getLogger(MoveJob.class);
    private static final long ANSWER_SECONDS = 1;
    private static final long UNTENDED_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long WAIT_SECONDS = 60;
    private static final Set<ErrorCode> FINAL =
            EnumSet.of(
                    ErrorCode.STALE_MAP,
                    ErrorCode.CONFLICT,
                    ErrorCode.NOT_LEADER,
                    ErrorCode.NO_SUCH_PLACEMENT_GROUP,
                    ErrorCode.SHUTTING_DOWN);

    /** What a job does. After a failure it is called again, and goes on from what the log says. */
    interface Work {
        Stage run();
    }

    final ServedGroup group;
    final Task task;
    private final BooleanSupplier closed;
    private final AtomicLong copiedBytes = new AtomicLong();
    private final CompletableFuture<Stage> ended = new CompletableFuture<>();
    private final CompletableFuture<Stage> ready = new CompletableFuture<>();
    private final CompletableFuture<Boolean> decided = new CompletableFuture<>();
    private volatile long tendedNanos = Scheduler.nanoTime();
    private volatile Optional<MoveCursor> differing = Optional.empty();

    MoveJob(ServedGroup group, Task task, BooleanSupplier closed) {
        this.group = group;
        this.task = task;
        this.closed = closed;
    }

    /** Completes when the goal is reached or the job has ended, or after a second. */
    CompletableFuture<Progress> tend(Goal goal) {
        tendedNanos = Scheduler.nanoTime();
        if (goal == Goal.CUT_OVER) {
            decided.complete(true);
        }
        CompletableFuture<Stage> news =
                goal == Goal.COPY ? ended.applyToEither(ready, stage -> stage) : ended.copy();
        return Scheduler.completeOnTimeout(news, Stage.WORKING, ANSWER_SECONDS, TimeUnit.SECONDS)
                .thenApply(stage -> new Progress(stage, copiedBytes.get(), differing));
    }

    /**
     * @param forget runs before anybody hears of the end
     */
    void run(Work work, Runnable forget) {
        try {
            Stage stage = untilDone(work);
            forget.run();
            ended.complete(stage);
        } catch (MirachException | StoreException e) {
            LOG.debug("{} works no longer on move {}", group.id(), task.move(), e);
            forget.run();
            ended.completeExceptionally(
                    e instanceof MirachException
                            ? e
                            : new MirachException(
                                    ErrorCode.NOT_READY, group.id() + " cannot be read", e));
        } catch (RuntimeException e) {
            LOG.error("{} fails in move {}", group.id(), task.move(), e);
            forget.run();
            ended.completeExceptionally(e);
        }
    }

    private Stage untilDone(Work work) {
        long progress = 0;
        for (int failures = 0; ; failures++) {
            try {
                return work.run();
            } catch (MirachException e) {
                if (FINAL.contains(e.code())) {
                    throw e;
                }
                LOG.debug("{} repeats a part of move {}", group.id(), task.move(), e);
                if (progress != copiedBytes.get()) {
                    progress = copiedBytes.get();
                    failures = 0;
                }
                pause(RoutingConfig.DEFAULT.backoffNanos(failures, 0));
            }
        }
    }

    /** Whether the map has given the slots to the target, so that guests wait. */
    boolean isDecided() {
        return decided.isDone();
    }

    /** Tells that the move can be decided, and waits a moment for that. */
    void offerCutover(long nanos) {
        ready.complete(Stage.DONE);
        await(Scheduler.completeOnTimeout(decided.copy(), false, nanos, TimeUnit.NANOSECONDS));
    }

    void copied(long bytes) {
        copiedBytes.addAndGet(bytes);
    }

    Stage differsAt(MoveCursor block) {
        differing = Optional.of(block);
        return Stage.DIFFERS;
    }

    /** The move's state with all that was acknowledged. Fails if the job is to end. */
    SlotState state() {
        pause(0);
        await(group.readable(0, 0));
        return MovingBlocks.stateOf(group.machine().tables(), task.root(), task.move());
    }

    /** Fails if the job is to end. */
    void pause(long nanos) {
        if (nanos > 0) {
            Scheduler.pause(nanos);
        }
        if (closed.getAsBoolean() || !group.leads()) {
            throw MirachException.notLeader(Optional.empty());
        }
        // A cutover goes on without a meta leader.
        if (!isDecided() && Scheduler.nanoTime() - tendedNanos > UNTENDED_NANOS) {
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "nobody asks for the move any more");
        }
    }

    /** Takes ownership of a command, and returns when it is applied. */
    void log(ByteBuf command) {
        await(group.propose(command));
    }

    static <T> T await(CompletableFuture<T> future) {
        try {
            return Scheduler.get(future, WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw FutureFailure.cause(e) instanceof RuntimeException failure
                    ? failure
                    : new IllegalStateException(e);
        } catch (TimeoutException e) {
            throw new MirachException(ErrorCode.TIMEOUT, "a step of a move takes too long", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping", e);
        }
    }
}
