package io.mirach.client;

import io.mirach.model.Attachment;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Holds back the writes of a live migration's destination until every placement group has fenced
 * the source, and asks for that fence when the first one comes. Thread-safe; never blocks. The
 * reasons are in docs/internals/live-migration.md.
 */
@NullMarked
final class FirstWrite {
    private static final long PAUSE_MS = 200;

    private final VolumeLife life;
    private final Attachment own;
    private final Supplier<CompletableFuture<Void>> arrive;
    private final ScheduledExecutorService timer;
    private final CompletableFuture<Void> alone = new CompletableFuture<>();
    // Guarded by this.
    private final List<Requester> waiting = new ArrayList<>();
    private boolean asking;

    /**
     * @param arrive tells the meta leader, and tries only for a short time
     */
    FirstWrite(
            VolumeLife life,
            Attachment own,
            Supplier<CompletableFuture<Void>> arrive,
            ScheduledExecutorService timer) {
        this.life = life;
        this.own = own;
        this.arrive = arrive;
        this.timer = timer;
        life.onEnd(alone::completeExceptionally);
    }

    /** Whether the attachment must not write yet. A source that has left may still be admitted. */
    static boolean mustWait(VolumeAccess access, Attachment own) {
        return own.mode() == Attachment.Mode.READ_WRITE
                && (access.isDestination(own)
                        || !access.attachments().stream().allMatch(Attachment::held));
    }

    /** Looks at a map that is no older than the attachment's grant. */
    void learn(VolumeAccess access) {
        if (access.attachment(own.epoch()).filter(Attachment::held).isEmpty()) {
            // Also during a detach, which waits for these writes.
            alone.completeExceptionally(
                    new MirachException(ErrorCode.FENCED, "the migration was called off"));
        } else if (!mustWait(access, own)) {
            alone.complete(null);
        }
    }

    boolean mayStart() {
        return alone.isDone() && !alone.isCompletedExceptionally();
    }

    /** Completes once a write may start. Fails if its requester or the attachment ends first. */
    CompletableFuture<Void> await(Requester requester) {
        CompletableFuture<Void> turn = alone.copy();
        requester.onCancel(() -> requester.cancellation().ifPresent(turn::completeExceptionally));
        boolean first;
        synchronized (this) {
            waiting.add(requester);
            first = !asking;
            asking = true;
        }
        if (first) {
            ask();
        }
        return turn;
    }

    private void ask() {
        synchronized (this) {
            // A guest that has died here meanwhile may be running at the source again.
            waiting.removeIf(requester -> alone.isDone() || requester.isCancelled());
            if (waiting.isEmpty()) {
                asking = false;
                return;
            }
        }
        arrive.get().whenComplete((logged, failure) -> answered(failure));
    }

    private void answered(@Nullable Throwable failure) {
        if (failure == null) {
            return;
        }
        MirachException refusal = FutureFailure.named(failure);
        switch (refusal.code()) {
            case FENCED -> life.end(refusal);
            // Nodes of 0.6.0 let both sides write.
            case UNSUPPORTED_VERSION -> alone.complete(null);
            default -> {
                try {
                    timer.schedule(this::ask, PAUSE_MS, TimeUnit.MILLISECONDS);
                } catch (RejectedExecutionException closing) {
                    alone.completeExceptionally(refusal);
                }
            }
        }
    }
}
