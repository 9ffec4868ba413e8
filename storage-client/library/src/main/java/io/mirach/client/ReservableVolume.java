package io.mirach.client;

import io.mirach.client.HostEpochs.Term;
import io.mirach.model.Epoch;
import io.mirach.model.Reservations;
import io.mirach.model.Reservations.Access;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ReservationChange;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * A host's I/O on a shared volume, under the newest of its {@link HostEpochs}. A request fails with
 * RESERVATION_CONFLICT only on the meta leader's word. Thread-safe; never blocks.
 */
@NullMarked
final class ReservableVolume implements AttachedVolume {
    /** Each has its own requester, since one that lives on would keep former epochs in memory. */
    private record View(Term term, Requester requester, VolumeIo io) {}

    private final HostEpochs epochs;
    private final Requester requester;
    private volatile View view;

    ReservableVolume(HostEpochs epochs, Requester requester) {
        this.epochs = epochs;
        this.requester = requester;
        this.view = viewOf(epochs.term(), requester);
        requester.onCancel(this::cancel);
    }

    private static View viewOf(Term term, Requester requester) {
        Requester own = new Requester(requester::check);
        return new View(term, own, term.session.forRequester(own));
    }

    private View view() {
        View known = view;
        return known.term() == epochs.term() ? known : newestView();
    }

    private synchronized View newestView() {
        if (view.term() != epochs.term()) {
            View next = viewOf(epochs.term(), requester);
            if (requester.isCancelled()) {
                next.requester().cancel();
            }
            view = next;
        }
        return view;
    }

    private void cancel() {
        newestView().requester().cancel();
    }

    private <T> CompletableFuture<T> run(
            Access need, Function<VolumeIo, CompletableFuture<T>> request) {
        View used = view();
        if (!epochs.seemsToAllow(used.term(), need)) {
            return runIfAllowed(need, request);
        }
        return request.apply(used.io())
                .exceptionallyCompose(
                        failure -> {
                            ErrorCode code = FutureFailure.named(failure).code();
                            if (code != ErrorCode.FENCED && code != ErrorCode.READ_ONLY) {
                                return CompletableFuture.failedFuture(failure);
                            }
                            return need == Access.READ
                                    ? runIfAllowed(need, request)
                                    : abort(used.term());
                        });
    }

    private <T> CompletableFuture<T> runIfAllowed(
            Access need, Function<VolumeIo, CompletableFuture<T>> request) {
        return epochs.confirmed()
                .thenCompose(
                        now ->
                                now.accessOf(epochs.term().attachment).includes(need)
                                        ? run(need, request)
                                        : CompletableFuture.failedFuture(conflict()));
    }

    /** A change that met a fence is never sent again from here. */
    private <T> CompletableFuture<T> abort(Term fenced) {
        return epochs.confirmed()
                .thenCompose(
                        now ->
                                CompletableFuture.failedFuture(
                                        !fenced.excluded
                                                ? new MirachException(
                                                        ErrorCode.UNKNOWN_OUTCOME,
                                                        "a reservation has come and gone")
                                                : conflict()));
    }

    private MirachException conflict() {
        return new MirachException(
                ErrorCode.RESERVATION_CONFLICT, name() + " is reserved for other hosts");
    }

    private CompletableFuture<Void> change(Function<VolumeIo, CompletableFuture<Void>> request) {
        return readOnly() ? request.apply(view().io()) : run(Access.WRITE, request);
    }

    @Override
    public CompletableFuture<Reservations> reservations() {
        return epochs.confirmed();
    }

    @Override
    public CompletableFuture<Void> reserve(ReservationChange change) {
        return readOnly()
                ? AttachedVolume.super.reserve(change)
                : epochs.reserve(change, requester);
    }

    @Override
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        return run(Access.READ, io -> io.read(offsetBytes, lengthBytes));
    }

    @Override
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        return change(io -> io.write(offsetBytes, data.retain()))
                .whenComplete((done, failure) -> data.release());
    }

    @Override
    public CompletableFuture<Void> writeZeroes(
            long offsetBytes, long lengthBytes, boolean keepAllocated) {
        return change(io -> io.writeZeroes(offsetBytes, lengthBytes, keepAllocated));
    }

    @Override
    public CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
        return change(io -> io.discard(offsetBytes, lengthBytes));
    }

    @Override
    public CompletableFuture<Void> flush() {
        return change(VolumeIo::flush);
    }

    @Override
    public CompletableFuture<Allocation> allocation(
            long offsetBytes, long lengthBytes, int maxRuns) {
        return run(Access.READ, io -> io.allocation(offsetBytes, lengthBytes, maxRuns));
    }

    @Override
    public CompletableFuture<Changes> changes(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return run(Access.READ, io -> io.changes(snapshotId, offsetBytes, lengthBytes, maxRuns));
    }

    @Override
    public CompletableFuture<Changes> ownBlocks(long offsetBytes, long lengthBytes, int maxRuns) {
        return run(Access.READ, io -> io.ownBlocks(offsetBytes, lengthBytes, maxRuns));
    }

    @Override
    public VolumeIo forRequester(Requester other) {
        return new ReservableVolume(epochs, other);
    }

    @Override
    public void tell(Waits waits) {
        epochs.tell(waits);
    }

    @Override
    public Turns readTurns() {
        return view().io().readTurns();
    }

    @Override
    public Turns writeTurns() {
        return view().io().writeTurns();
    }

    @Override
    public String name() {
        return view().io().name();
    }

    @Override
    public long sizeBytes() {
        return view().io().sizeBytes();
    }

    @Override
    public boolean readOnly() {
        return view().io().readOnly();
    }

    @Override
    public Epoch epoch() {
        return epochs.term().session.epoch();
    }

    @Override
    public CompletableFuture<Void> detach() {
        return epochs.term().session.detach();
    }

    @Override
    public CompletableFuture<Void> closed() {
        return epochs.closed();
    }

    @Override
    public CompletableFuture<MirachException> explanation() {
        return closed().handle((detached, reason) -> epochs.term().session)
                .thenCompose(AttachedSession::explanation);
    }
}
