package io.mirach.client;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.ReservationState;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Access;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.mirach.protocol.cluster.Reserve;
import io.mirach.protocol.scheduler.Scheduler;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An unbroken series of epochs that one gateway holds for a host of a shared volume. A reservation
 * takes access from an epoch for good, so a host that regains access gets the next one.
 * Thread-safe; never blocks. The reasons are in docs/internals/reservations.md.
 */
@NullMarked
final class HostEpochs {
    /** Longer than an election, and shorter than Linux's I/O timeout. */
    static final Duration PATIENCE = Duration.ofSeconds(20);

    /** The calls of the meta leader. */
    record Leader(
            Supplier<CompletableFuture<ClusterImage>> newestImage,
            Function<Epoch, CompletableFuture<AttachedSession>> replace,
            Function<Reserve, CompletableFuture<Void>> reserve) {}

    /** One of the epochs. */
    static final class Term {
        final AttachedSession session;
        final Attachment attachment;

        /** Whether the leader has said that the host was preempted, or may not write. */
        volatile boolean excluded;

        /** What the leader last said of the epoch. The map forgets that once it is replaced. */
        private volatile Access admitted = Access.WRITE;

        private Term(AttachedSession session) {
            this.session = session;
            this.attachment = session.life().attachment();
        }
    }

    private final MapFollower map;
    private final Leader leader;
    private final Executor loop;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private volatile CompletableFuture<?> runningStep = CompletableFuture.completedFuture(null);
    private volatile boolean replacing;
    private volatile Term term;
    private volatile VolumeIo.Waits waits = VolumeIo.Waits.NONE;
    // Guarded by this. Steps run one at a time.
    private CompletableFuture<?> lastStep = CompletableFuture.completedFuture(null);
    private Optional<CompletableFuture<Reservations>> nextLook = Optional.empty();

    HostEpochs(AttachedSession first, MapFollower map, Leader leader, Executor loop) {
        this.loop = loop;
        this.map = map;
        this.leader = leader;
        this.term = new Term(first);
        watch(term);
    }

    Term term() {
        return term;
    }

    CompletableFuture<Void> closed() {
        return closed.copy();
    }

    synchronized void tell(VolumeIo.Waits newWaits) {
        waits = newWaits;
        term.session.tell(newWaits);
    }

    /** By what is known here. Placement groups have the last word. */
    boolean seemsToAllow(Term which, Access need) {
        return which.admitted.includes(need)
                && accessIn(map.image())
                        .reservationState()
                        .admitted(which.attachment)
                        .includes(need);
    }

    private VolumeAccess accessIn(ClusterImage image) {
        return image.accessTo(term.attachment.volume());
    }

    private boolean isHeld(VolumeAccess access) {
        return access.attachment(term.attachment.epoch()).filter(Attachment::held).isPresent();
    }

    private void watch(Term watched) {
        watched.session
                .closed()
                .whenComplete(
                        (detached, reason) -> {
                            if (reason == null) {
                                closed.complete(null);
                            } else if (!replacing && watched == term) {
                                fenced(reason);
                            }
                        });
    }

    /** Placement groups also fence an epoch that is still held, if it may not even read. */
    private void fenced(Throwable reason) {
        VolumeAccess known = accessIn(map.image());
        if (isHeld(known) && known.reservations().isPresent()) {
            confirmed().exceptionallyCompose(this::end);
        } else {
            end(reason);
        }
    }

    private <T> CompletableFuture<T> end(Throwable failure) {
        AttachmentLife life = term.session.life();
        String why = String.valueOf(FutureFailure.named(failure).getMessage());
        MirachException reason = life.endedBy().orElse(new MirachException(ErrorCode.FENCED, why));
        closed.completeExceptionally(reason);
        life.end(reason);
        runningStep.completeExceptionally(reason);
        return CompletableFuture.failedFuture(reason);
    }

    /**
     * The reservations at some moment after this call, which all placement groups enforce. The
     * epoch then has the access that they give its host. Calls that wait share one question.
     */
    CompletableFuture<Reservations> confirmed() {
        CompletableFuture<Reservations> result = new CompletableFuture<>();
        synchronized (this) {
            if (nextLook.filter(look -> !look.isDone()).isPresent()) {
                return nextLook.get().copy();
            }
            nextLook = Optional.of(result);
        }
        return inTurn(
                result,
                () -> {
                    synchronized (this) {
                        nextLook = Optional.empty();
                    }
                    return look().thenApply(ReservationState::current);
                });
    }

    /** Completes once all placement groups enforce the change. */
    CompletableFuture<Void> reserve(ReservationChange change, Requester requester) {
        return inTurn(new CompletableFuture<>(), () -> attempt(change, requester));
    }

    private <T> CompletableFuture<T> inTurn(
            CompletableFuture<T> result, Supplier<CompletableFuture<T>> step) {
        CompletableFuture<?> before;
        synchronized (this) {
            before = lastStep.isDone() ? CompletableFuture.completedFuture(null) : lastStep;
            lastStep = result;
        }
        // On the loop, or a long queue of steps that fail at once would nest.
        before.handleAsync(
                        (done, failure) -> {
                            startStep(result, failure);
                            return step;
                        },
                        loop)
                .thenCompose(Supplier::get)
                .whenComplete(
                        (value, failure) -> {
                            if (failure == null) {
                                result.complete(value);
                            } else {
                                result.completeExceptionally(ClusterClient.asOurs(failure));
                            }
                        });
        return result.copy();
    }

    /** Steps share the timeout of one that they waited for, so that their waits do not add up. */
    private void startStep(CompletableFuture<?> result, @Nullable Throwable ofPrevious) {
        runningStep = result;
        if (ofPrevious instanceof MirachException e && e.code() == ErrorCode.TIMEOUT) {
            throw e;
        }
    }

    private CompletableFuture<ReservationState> look() {
        if (closed.isDone()) {
            return CompletableFuture.failedFuture(
                    term.session.life().endedBy().orElseGet(HostEpochs::lost));
        }
        return leader.newestImage()
                .get()
                .thenCompose(
                        newest ->
                                Scheduler.orTimeout(
                                        map.await(image -> accessIn(image).admitted()),
                                        PATIENCE.toMillis(),
                                        TimeUnit.MILLISECONDS))
                .thenCompose(enforced -> follow(accessIn(enforced)));
    }

    private static MirachException lost() {
        return new MirachException(ErrorCode.FENCED, "the host's attachment has ended");
    }

    private CompletableFuture<ReservationState> follow(VolumeAccess access) {
        if (closed.isDone() || !isHeld(access)) {
            return end(lost());
        }
        Term old = term;
        ReservationState state = access.reservationState();
        Access ofHost = state.current().accessOf(old.attachment);
        old.admitted = state.admitted(old.attachment);
        boolean preempted = state.isPreempted(old.attachment.epoch());
        if (ofHost != Access.WRITE || preempted) {
            old.excluded = true;
        }
        // An epoch's mark shows only one preempt, so the host registers again under the next.
        if (old.admitted == ofHost && !preempted && !old.session.closed().isDone()) {
            return CompletableFuture.completedFuture(state);
        }
        replacing = true;
        return leader.replace()
                .apply(old.attachment.epoch())
                .thenAccept(this::begin)
                .exceptionallyCompose(this::end)
                .thenApply(begun -> state);
    }

    private void begin(AttachedSession session) {
        Term next = new Term(session);
        synchronized (this) {
            session.tell(waits);
            term = next;
        }
        replacing = false;
        watch(next);
        if (closed.isDone()) {
            session.life().end(lost());
        }
    }

    private CompletableFuture<Void> attempt(ReservationChange change, Requester requester) {
        if (requester.isCancelled()) {
            return CompletableFuture.failedFuture(requester.cancellation().orElseThrow());
        }
        return look().thenCompose(state -> send(change, state, requester));
    }

    private CompletableFuture<Void> send(
            ReservationChange change, ReservationState state, Requester requester) {
        Attachment own = term.attachment;
        if (requester.isCancelled()) {
            throw requester.cancellation().orElseThrow();
        }
        if (change.applyTo(state.current(), own.nqn().orElseThrow()).equals(state.current())) {
            return CompletableFuture.completedFuture(null);
        }
        return leader.reserve()
                .apply(
                        new Reserve(
                                own.volume(), own.epoch(), own.gateway(), state.version(), change))
                .handle(
                        (logged, failure) ->
                                failure == null
                                        ? look().thenRun(() -> {})
                                        : failed(failure, change, requester))
                .thenCompose(rest -> rest);
    }

    private CompletableFuture<Void> failed(
            Throwable failure, ReservationChange change, Requester requester) {
        return switch (FutureFailure.named(failure).code()) {
            case STALE_REVISION -> attempt(change, requester);
            // The change may still be logged, until another epoch replaces this one.
            default -> end(failure);
        };
    }
}
