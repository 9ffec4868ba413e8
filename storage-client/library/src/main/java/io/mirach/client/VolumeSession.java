package io.mirach.client;

import io.mirach.client.SessionState.Operation;
import io.mirach.client.routing.ExtentMapper;
import io.mirach.client.routing.ExtentMapper.Part;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.IoLimits;
import io.mirach.model.RecoveredHead;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Block I/O under one {@link VolumeLife}. A request is cut into parts, which are sent as the
 * session's budget of bytes allows, and is done when they are. Thread-safe without a thread of its
 * own: a request starts on the caller's thread, and goes on and ends on the event loop that
 * received the last reply.
 */
class VolumeSession implements VolumeIo {
    static final int MAX_REQUEST_BYTES = 32 << 20;

    private final VolumeLife life;
    private final ExtentMapper mapper;
    private final WriteParts writes;
    private final ReadParts reads;
    private final ByteBufAllocator allocator;
    private final VolumeCalls calls;
    private final SessionState state;
    private final RequestChecks checks;
    private final IoThrottle.Entrance readLimits;
    private final IoThrottle.Entrance writeLimits;

    /**
     * @param abandonedBytes data of writes that were given up, over all volumes of the client
     */
    VolumeSession(
            VolumeCalls calls,
            MirachClientConfig config,
            ByteBufAllocator allocator,
            EventExecutor timer,
            AtomicLong abandonedBytes) {
        this(calls, new SessionState(calls, config, timer, abandonedBytes), allocator);
    }

    private VolumeSession(VolumeCalls calls, SessionState state, ByteBufAllocator allocator) {
        this.calls = calls;
        this.state = state;
        this.life = calls.life();
        this.checks = new RequestChecks(life, state);
        this.mapper = new ExtentMapper(life.volume().extentBytes());
        this.writes = new WriteParts(calls, state, allocator);
        this.reads = new ReadParts(calls, state, allocator);
        this.allocator = allocator;
        this.readLimits = state.throttle.reads(calls.requester());
        this.writeLimits = state.throttle.writes(calls.requester());
    }

    @Override
    public final VolumeIo forRequester(Requester requester) {
        return new VolumeSession(calls.forRequester(requester), state, allocator);
    }

    @Override
    public final Turns readTurns() {
        return readLimits;
    }

    @Override
    public final Turns writeTurns() {
        return writeLimits;
    }

    @Override
    public final void tell(Waits newWaits) {
        state.waits = newWaits;
    }

    /** Has requests keep to these limits, those that wait already too. */
    final void limit(IoLimits limits) {
        state.throttle.limit(limits);
    }

    @Override
    public final String name() {
        return life.name();
    }

    @Override
    public final long sizeBytes() {
        return life.sizeBytes();
    }

    @Override
    public final boolean readOnly() {
        return life.readOnly();
    }

    @Override
    public final CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        Operation<ByteBuf> operation = state.begin(0, false);
        Optional<MirachException> refusal =
                checks.refusal(offsetBytes, lengthBytes, MAX_REQUEST_BYTES, false);
        if (refusal.isPresent() || lengthBytes == 0) {
            return operation.endAtOnce(refusal, ZeroBytes.of(0));
        }
        ReadResult parts = new ReadResult(mapper.partCount(offsetBytes, lengthBytes));
        PartRun run =
                new PartRun(
                        offsetBytes,
                        offsetBytes + lengthBytes,
                        mapper::firstPart,
                        Part::lengthBytes,
                        state.budget,
                        (part, index) ->
                                reads.read(part, operation.journey)
                                        .thenAccept(bytes -> parts.set(index, bytes)));
        readLimits.pass(lengthBytes, () -> startRead(operation, lengthBytes, run, parts));
        return operation.result;
    }

    private void startRead(
            Operation<ByteBuf> operation, int lengthBytes, PartRun run, ReadResult parts) {
        limitTime(operation, () -> {});
        state.waits.read(operation.start());
        run.start()
                .whenComplete(
                        (ok, failure) -> {
                            calls.ended(operation.journey, "read", lengthBytes);
                            operation.settle();
                            if (failure != null) {
                                parts.release();
                                operation.fail(failure);
                                return;
                            }
                            ByteBuf bytes = parts.joined(allocator);
                            if (!operation.succeed(bytes)) {
                                bytes.release();
                            }
                        });
    }

    @Override
    public final CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        if (life.cipher().isEmpty()) {
            return store(offsetBytes, data);
        }
        // The ciphertext takes the plaintext's place, so a write that waits holds no second buffer.
        ByteBuf stored;
        try {
            Optional<MirachException> refusal =
                    checks.refusal(offsetBytes, data.readableBytes(), MAX_REQUEST_BYTES, true)
                            .or(() -> checks.partialSectors(offsetBytes, data.readableBytes()));
            if (refusal.isPresent()) {
                return CompletableFuture.failedFuture(refusal.get());
            }
            stored = life.cipher().get().encrypt(offsetBytes, data, ByteBufAllocator.DEFAULT);
        } catch (MirachException | OutOfMemoryError e) {
            return CompletableFuture.failedFuture(e);
        } finally {
            data.release();
        }
        return store(offsetBytes, stored);
    }

    private CompletableFuture<Void> store(long offsetBytes, ByteBuf data) {
        int lengthBytes = data.readableBytes();
        Operation<Void> operation = state.begin(lengthBytes, true);
        Optional<MirachException> refusal =
                checks.refusal(offsetBytes, lengthBytes, MAX_REQUEST_BYTES, true);

        if (refusal.isPresent() || lengthBytes == 0) {
            data.release();
            return operation.endAtOnce(refusal, null);
        }
        int start = data.readerIndex();
        long endBytes = offsetBytes + lengthBytes;
        PartRun run =
                new PartRun(
                        offsetBytes,
                        endBytes,
                        mapper::firstPart,
                        Part::lengthBytes,
                        state.budget,
                        (part, index) -> {
                            int from = start + (int) (part.offsetBytes() - offsetBytes);
                            ByteBuf bytes = data.retainedSlice(from, part.lengthBytes());
                            return writes.write(part, bytes, false, operation.journey);
                        });
        writeLimits.pass(
                lengthBytes,
                () ->
                        startChange(
                                operation,
                                "write",
                                offsetBytes,
                                endBytes,
                                run::start,
                                data::release));
        return operation.result;
    }

    @Override
    public final CompletableFuture<Void> writeZeroes(
            long offsetBytes, long lengthBytes, boolean keepAllocated) {
        Optional<MirachException> refusal = checks.partialSectors(offsetBytes, lengthBytes);
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(refusal.get());
        }
        long endBytes = offsetBytes + lengthBytes;
        return inSteps(
                offsetBytes,
                lengthBytes,
                zeroing ->
                        keepAllocated
                                ? zeroing.store(offsetBytes, endBytes)
                                : zeroing.punch(offsetBytes, endBytes));
    }

    @Override
    public final CompletableFuture<Void> discard(long offsetBytes, long lengthBytes) {
        // Inward: bytes of a block that is only partly discarded are kept.
        long first = (offsetBytes + Block.BYTES - 1) / Block.BYTES * Block.BYTES;
        long end = (offsetBytes + lengthBytes) / Block.BYTES * Block.BYTES;
        return inSteps(offsetBytes, lengthBytes, zeroing -> zeroing.punch(first, end));
    }

    /**
     * Runs a zeroing or discard. Each step has its own QoS charge and time limit. A detach waits
     * for the whole request, and a flush only for the step that is on its way.
     */
    private CompletableFuture<Void> inSteps(
            long offsetBytes, long lengthBytes, Function<Zeroing, Optional<Zeroing.Step>> first) {
        Operation<Void> whole = state.begin(0, false);
        Optional<MirachException> refusal =
                checks.refusal(offsetBytes, lengthBytes, Long.MAX_VALUE, true);
        if (refusal.isPresent()) {
            return whole.endAtOnce(refusal, null);
        }
        Zeroing zeroing =
                new Zeroing(mapper, writes, allocations(whole), state.budget, whole.journey);
        continueWith(first.apply(zeroing), true, whole);
        return whole.result;
    }

    private void continueWith(Optional<Zeroing.Step> next, boolean first, Operation<Void> whole) {
        if (next.isEmpty()) {
            whole.endAtOnce(Optional.empty(), null);
            return;
        }
        long dueNanos = Scheduler.nanoTime();
        Zeroing.Step step = next.get();
        Runnable start = () -> startStep(step, dueNanos, whole);
        if (first || step.chargedBytes() > 0) {
            writeLimits.pass(step.chargedBytes(), start);
        } else {
            writeLimits.passAgain(start);
        }
    }

    private void startStep(Zeroing.Step step, long dueNanos, Operation<Void> whole) {
        Operation<Optional<Zeroing.Step>> operation = state.beginStep(dueNanos, whole.journey);
        CompletableFuture<Void> settled = new CompletableFuture<>();
        operation.result.whenComplete(
                (next, failure) -> {
                    if (failure == null) {
                        continueWith(next, false, whole);
                    } else {
                        // A step that timed out is still on its way.
                        settled.thenRun(whole::settle);
                        whole.fail(failure);
                    }
                });
        startChange(
                operation,
                "zeroing",
                step.offsetBytes(),
                step.endBytes(),
                step.run(),
                () -> settled.complete(null));
    }

    /** Runs a write of any kind; {@code cleanUp} runs when nothing of it is on its way any more. */
    private <T> void startChange(
            Operation<T> operation,
            String kind,
            long offsetBytes,
            long endBytes,
            Supplier<CompletableFuture<T>> run,
            Runnable cleanUp) {
        state.waits.changed(operation.start());
        CompletableFuture<Void> settled = new CompletableFuture<>();
        // Known as abandoned before its caller is told so: the caller may write again at once.
        limitTime(
                operation,
                () -> state.abandoned.add(offsetBytes, endBytes, operation.queuedBytes, settled));
        Optional<FirstWrite> first = life.firstWrite();
        CompletableFuture<Void> ready =
                first.isEmpty()
                        ? cleared(offsetBytes, endBytes)
                        : first.get()
                                .await(calls.requester())
                                .thenCompose(alone -> cleared(offsetBytes, endBytes));
        CompletableFuture<T> ended =
                first.isEmpty() && ready.isDone()
                        ? run.get()
                        : ready.thenCompose(checked -> run.get());
        ended.whenComplete(
                (value, failure) -> {
                    calls.ended(operation.journey, kind, endBytes - offsetBytes);
                    cleanUp.run();
                    operation.settle();
                    settled.complete(null);
                    if (failure != null) {
                        operation.fail(failure);
                    } else {
                        operation.succeed(value);
                    }
                });
    }

    private CompletableFuture<Void> cleared(long offsetBytes, long endBytes) {
        return state.abandoned.isEmpty()
                ? calls.requester().check()
                : state.abandoned
                        .clear(offsetBytes, endBytes)
                        .thenCompose(nothingInTheWay -> calls.requester().check());
    }

    @Override
    public final CompletableFuture<Void> flush() {
        Optional<MirachException> refusal = life.refusal();
        if (refusal.isPresent()) {
            return CompletableFuture.failedFuture(refusal.get());
        }
        // What was acknowledged is durable already; this also waits for what is on its way.
        CompletableFuture<Void> written = state.writesInFlight.barrier();
        if (written.isDone()) {
            return written.copy();
        }
        return written.thenCompose(
                done ->
                        life.endedBy()
                                .<CompletableFuture<Void>>map(CompletableFuture::failedFuture)
                                .orElseGet(() -> CompletableFuture.completedFuture(null)));
    }

    @Override
    public final CompletableFuture<Allocation> allocation(
            long offsetBytes, long lengthBytes, int maxRuns) {
        return status(
                offsetBytes,
                lengthBytes,
                maxRuns,
                (allocations, range) -> allocations.ask(range, maxRuns));
    }

    @Override
    public final CompletableFuture<Changes> changes(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return differences(snapshotId, offsetBytes, lengthBytes, maxRuns)
                .thenApply(
                        told -> {
                            if (!RecoveredHead.isAfter(life.volume(), snapshotId)) {
                                return told;
                            }
                            BlockRange all = BlockRange.covering(offsetBytes, lengthBytes);
                            return new Changes(all.endBlock(), List.of(all));
                        });
    }

    @Override
    public final CompletableFuture<Changes> differences(
            long snapshotId, long offsetBytes, long lengthBytes, int maxRuns) {
        return status(
                offsetBytes,
                lengthBytes,
                maxRuns,
                (allocations, range) -> allocations.changes(snapshotId, range, maxRuns));
    }

    @Override
    public final CompletableFuture<Changes> ownBlocks(
            long offsetBytes, long lengthBytes, int maxRuns) {
        return status(
                offsetBytes,
                lengthBytes,
                maxRuns,
                (allocations, range) -> allocations.own(range, maxRuns));
    }

    private <T> CompletableFuture<T> status(
            long offsetBytes,
            long lengthBytes,
            int maxRuns,
            BiFunction<AllocationQuery, BlockRange, CompletableFuture<T>> query) {
        Operation<T> operation = state.begin(0, false);
        Optional<MirachException> refusal =
                lengthBytes == 0 || maxRuns < 1
                        ? RequestChecks.refused(
                                ErrorCode.INVALID_ARGUMENT,
                                "status of " + lengthBytes + " bytes, at most " + maxRuns + " runs")
                        : checks.refusal(offsetBytes, lengthBytes, Long.MAX_VALUE, false);
        if (refusal.isPresent()) {
            return operation.endAtOnce(refusal, null);
        }
        limitTime(operation, () -> {});
        operation.start();
        query.apply(allocations(operation), BlockRange.covering(offsetBytes, lengthBytes))
                .whenComplete(
                        (answer, failure) -> {
                            calls.ended(operation.journey, "block status", lengthBytes);
                            operation.settle();
                            if (failure != null) {
                                operation.fail(failure);
                            } else {
                                operation.succeed(answer);
                            }
                        });
        return operation.result;
    }

    private AllocationQuery allocations(Operation<?> operation) {
        return new AllocationQuery(calls, allocator, operation.journey);
    }

    @Override
    public final CompletableFuture<Void> closed() {
        return life.closed().copy();
    }

    /**
     * For a detach. Lifts the limits, waits for all that is on its way, and returns the permits.
     */
    final CompletableFuture<Void> settled() {
        state.throttle.lift();
        return state.allInFlight.barrier().thenRun(state.permits::giveBack);
    }

    /**
     * Has the operation fail when the configured time is over.
     *
     * @param beforeGivingUp runs before its caller is told
     */
    private void limitTime(Operation<?> operation, Runnable beforeGivingUp) {
        Duration requestTimeout = state.config.requestTimeout();
        if (requestTimeout.isZero()) {
            return;
        }
        Runnable giveUp =
                () -> {
                    beforeGivingUp.run();
                    String detail =
                            "volume %s did not answer within %s ms"
                                    .formatted(name(), requestTimeout.toMillis());
                    operation.fail(new MirachException(ErrorCode.TIMEOUT, detail));
                };
        try {
            var timeout =
                    state.timer.schedule(giveUp, requestTimeout.toNanos(), TimeUnit.NANOSECONDS);
            operation.result.whenComplete((value, failure) -> timeout.cancel(false));
        } catch (RejectedExecutionException closing) {
            operation.fail(new MirachException(ErrorCode.SHUTTING_DOWN, "client is closed"));
        }
    }
}
