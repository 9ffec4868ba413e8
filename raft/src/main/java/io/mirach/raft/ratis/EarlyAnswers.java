package io.mirach.raft.ratis;

import io.mirach.raft.RefusedException;
import io.mirach.raft.ReplicatedStateMachine;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Has a leader answer committed entries before it applies them, where the state machine {@link
 * ReplicatedStateMachine#foresee foresees} the replies. The applying thread then wakes only for
 * several at once, as on a follower: after {@link #RUN_BYTES}, for a reader, or by Ratis's timer of
 * 100 ms. Thread-safe; never blocks.
 *
 * @param <R> the reply type of the state machine
 */
@NullMarked
final class EarlyAnswers<R> {
    /** Clients send their reads again while a store is stalled. */
    static final int MAX_READERS = 4096;

    private static final int RUN_BYTES = 128 << 10;

    private record Reader(long index, CompletableFuture<@Nullable Void> applied) {}

    private final ReplicatedStateMachine<R> stateMachine;
    private final LongSupplier appliedIndex;
    private final EntryTimer timer;
    private final List<Reader> readers = new ArrayList<>(); // Guarded by itself.
    // Confined to the loop that commits.
    private long answeredIndex = -1;
    private long runBytes;

    EarlyAnswers(
            ReplicatedStateMachine<R> stateMachine, LongSupplier appliedIndex, EntryTimer timer) {
        this.stateMachine = stateMachine;
        this.appliedIndex = appliedIndex;
        this.timer = timer;
    }

    /**
     * Answers what it can, in order.
     *
     * @param batches by index; null if this leader did not form that entry, or has applied it
     * @return whether applying can wait
     */
    boolean committed(long commitIndex, LongFunction<@Nullable EntryBatch<R>> batches) {
        long applied = appliedIndex.getAsLong();
        if (applied >= answeredIndex) {
            answeredIndex = applied;
            runBytes = 0;
        }
        while (answeredIndex < commitIndex) {
            EntryBatch<R> batch = batches.apply(answeredIndex + 1);
            if (batch == null || !answer(answeredIndex + 1, batch)) {
                return false;
            }
        }
        return runBytes < RUN_BYTES;
    }

    private boolean answer(long index, EntryBatch<R> batch) {
        long beganNanos = System.nanoTime();
        Optional<List<R>> replies =
                stateMachine.foresee(
                        index,
                        EntryFormat.decode(Unpooled.wrappedBuffer(batch.entry()).asReadOnly()));
        if (replies.isPresent()) {
            answeredIndex = index;
            runBytes += batch.entry().length;
            timer.applied(batch, beganNanos);
            batch.applied(replies.get());
        }
        return replies.isPresent();
    }

    /** Completes on the applying thread, or at once. The caller has to wake that thread. */
    CompletableFuture<@Nullable Void> whenApplied(long index) {
        synchronized (readers) {
            if (index <= appliedIndex.getAsLong()) {
                return CompletableFuture.completedFuture(null);
            }
            if (readers.size() >= MAX_READERS) {
                return CompletableFuture.failedFuture(
                        new RefusedException(
                                RefusedException.Reason.BACK_PRESSURED, Optional.empty()));
            }
            Reader reader = new Reader(index, new CompletableFuture<>());
            readers.add(reader);
            return reader.applied;
        }
    }

    /** To be called each time that the applied index has risen. */
    void applied(long index) {
        takeReaders(index).forEach(reader -> reader.applied.complete(null));
    }

    /** This replica may never apply what they wait for. */
    void refuseReaders(RuntimeException refusal) {
        takeReaders(Long.MAX_VALUE)
                .forEach(reader -> reader.applied.completeExceptionally(refusal));
    }

    private List<Reader> takeReaders(long index) {
        synchronized (readers) {
            if (readers.isEmpty()) {
                return List.of();
            }
            List<Reader> taken = readers.stream().filter(each -> each.index <= index).toList();
            readers.removeIf(each -> each.index <= index);
            return taken;
        }
    }
}
