package io.mirach.nbd;

import io.mirach.client.Requester;
import io.mirach.client.transport.Slices;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.serving.PayloadCollector;
import io.mirach.serving.SessionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The transmission phase: hands the requests of a {@link RequestReader} to the volume and answers
 * them in the order in which they complete. A request is in flight until its reply has left for the
 * socket. While as many are in flight as are allowed, or memory for the next is not granted,
 * nothing more is read: so a client that does not read its replies stops only itself.
 *
 * <p>The volume is given back as soon as no request can come any more and the volume has answered
 * all that came, also while the client has yet to take its replies.
 *
 * <p>If the connection closes without a DISC, the requests that have not started are cancelled.
 */
// Confined to the session's event loop.
final class Transmission implements Phase, RequestReader.Listener, ClientPresence {
    private static final Logger LOG = LoggerFactory.getLogger(Transmission.class);

    private final NbdSession session;
    private final ChannelHandlerContext ctx;
    private final NbdExport export;
    private final VolumeRequests volume;
    private final ReplyWriter writer;
    private final SessionMemory<Request> memory;
    private final RequestReader reader;
    private final CloseCheck closeCheck;
    private final Requester requester;
    private final FinishedRequests finished = new FinishedRequests();

    /** Read in full, and not yet answered in full. */
    private int inFlight;

    /** Of these, the ones that the volume has yet to answer. */
    private int atVolume;

    /** Of these, the ones that may take minutes. */
    private int longAtVolume;

    /** The latest; null if there was none. */
    private ClientProbe probe;

    /** The client has sent DISC, which the reader may have yet to reach. */
    private boolean orderly;

    private boolean ending;
    private boolean hangingUp;
    private boolean inactive;
    private long lastProgressNanos = System.nanoTime();
    private long outboundMark;

    /**
     * @param contexts that were selected for this export, under ids from 1 on
     */
    Transmission(
            NbdSession session,
            ChannelHandlerContext ctx,
            NbdExport export,
            HeaderStyle style,
            List<MetaContext> contexts) {
        this.session = session;
        this.ctx = ctx;
        this.export = export;
        RequestRules rules = new RequestRules(export.volume(), style, !contexts.isEmpty());
        this.writer = new ReplyWriter(ctx, style, this::repliesSent);
        this.closeCheck =
                new CloseCheck(
                        ctx.channel(),
                        writer,
                        this::maySendAhead,
                        () -> !session.isBlocked() && !hasClientEnded());
        this.requester = new Requester(closeCheck::beforeWrite);
        this.volume =
                new VolumeRequests(
                        export.volume().forRequester(requester), style, contexts, ctx.alloc());
        this.memory =
                new SessionMemory<>(
                        session.budget(),
                        session.limits().maxPooledBytesPerConnection(),
                        volume,
                        this::retryMemorySoon);
        this.reader =
                new RequestReader(style, rules, memory, new PayloadCollector(ctx.alloc()), this);
        export.enter(ctx.channel().eventLoop(), this);
        export.ended().thenAccept(reason -> ctx.executor().execute(() -> end(reason)));
        export.hungUp().thenAccept(why -> ctx.executor().execute(() -> hangUp(why)));
    }

    /** Whether nothing comes any more but what was sent before. */
    private boolean hasClientEnded() {
        return reader.isStopped() || session.isInputEnding() || inactive;
    }

    private boolean maySendAhead() {
        return !orderly && !isProbing() && (atVolume > 0 || reader.hasIncomplete());
    }

    /** Runs a task unless the client has ended, and may have left requests behind. */
    void unlessAbandoned(Runnable task) {
        if (hasClientEnded()) {
            return;
        }
        // A client that leaves its replies unread would not answer, and its close is a reset.
        if (!session.isBlocked() || atVolume == 0 || !ctx.channel().isWritable()) {
            task.run();
        } else if (isProbing()) {
            // No restart: a write may wait for this probe, and needs the bytes that are left.
            probe.outcome().thenRun(() -> unlessAbandoned(task));
        } else {
            confirm().thenRun(task);
        }
    }

    @Override
    public long connectedNanos() {
        return session.startedNanos();
    }

    @Override
    public CompletableFuture<Void> confirm() {
        if (isProbing()) {
            // A write cannot queue: this probe might use up the bytes of that write's own reply.
            probe.restart();
            return probe.outcome();
        }
        probe = new ClientProbe(ctx.channel(), writer, () -> atVolume > 0);
        probe.start();
        probe.outcome().whenCompleteAsync((there, gone) -> readOn(), ctx.executor());
        return probe.outcome();
    }

    private boolean isProbing() {
        return probe != null && !probe.outcome().isDone();
    }

    private void readOn() {
        // A request that waits for memory goes on when it has that.
        if (!reader.hasIncomplete()) {
            session.resume();
        }
    }

    @Override
    public boolean consume(ByteBuf in) {
        boolean goesOn = reader.consume(in);
        if (!goesOn) {
            closeCheck.onReadingStopped();
        }
        return goesOn;
    }

    @Override
    public boolean isFull() {
        // A probe needs a moment at which all replies are acknowledged.
        return isProbing() || isAtLimit();
    }

    private boolean isAtLimit() {
        return inFlight + (reader.hasIncomplete() ? 1 : 0)
                >= session.limits().maxInFlightRequests();
    }

    @Override
    public void onProgress() {
        lastProgressNanos = System.nanoTime();
    }

    @Override
    public void onGoodbye() {
        orderly = true;
        goodbye();
    }

    @Override
    public void onBroken(String error) {
        LOG.warn("closing {}: {}", ctx.channel(), error);
        ctx.close();
        leaveWhenSettled();
    }

    private void retryMemorySoon() {
        Scheduler.executeUnlessStopped(ctx.executor(), this::retryMemory);
    }

    private void retryMemory() {
        if (reader.retryMemory()) {
            session.resume();
        }
    }

    @Override
    public void onRefused(Request request, NbdErrno errno, String message) {
        inFlight++;
        writer.error(request, errno, message);
    }

    @Override
    public void onRequest(Request request, ByteBuf payload) {
        inFlight++;
        atVolume++;
        longAtVolume += request.isLong() ? 1 : 0;
        CompletableFuture<?> outcome;
        try {
            outcome = volume.start(request, payload);
        } catch (RuntimeException failure) {
            outcome = CompletableFuture.failedFuture(failure);
        }
        outcome.whenComplete(
                (reply, failure) -> {
                    request.replyData = reply instanceof ByteBuf data ? data : null;
                    request.failure = failure;
                    if (finished.add(request)) {
                        wake();
                    }
                });
    }

    private void wake() {
        try {
            ctx.executor().execute(this::answerFinished);
        } catch (RejectedExecutionException ended) {
            // The server ended before the volume answered. Nothing else touches this any more.
            synchronized (finished) {
                answerFinished();
            }
        }
    }

    private void answerFinished() {
        Request request = finished.takeAll();
        while (request != null) {
            Request next = request.next;
            request.next = null;
            answer(request);
            request = next;
        }
        leaveWhenSettled();
        writer.flush();
    }

    private void answer(Request request) {
        atVolume--;
        longAtVolume -= request.isLong() ? 1 : 0;
        ByteBuf data = request.replyData;
        request.replyData = null;
        lastProgressNanos = System.nanoTime();
        if (inactive) {
            if (data != null) {
                data.release();
            }
            memory.release(request);
            repliesSent(1);
        } else if (request.failure != null) {
            memory.release(request);
            answerFailure(request, FutureFailure.named(request.failure));
        } else if (data == null) {
            memory.release(request);
            writer.done(request);
        } else if (request.type == NbdProtocol.CMD_BLOCK_STATUS) {
            writer.blockStatus(data, () -> payloadSent(request));
        } else if (data.readableBytes() != request.lengthBytes) {
            // A wrong byte is worse than an error: the lengths must agree.
            int lengthBytes = data.readableBytes();
            data.release();
            memory.release(request);
            answerFailure(
                    request,
                    new MirachException(
                            ErrorCode.INTERNAL, "the volume answered " + lengthBytes + " bytes"));
        } else {
            writer.data(
                    request,
                    Slices.compactIfQueued(data, ctx.channel()),
                    () -> payloadSent(request));
        }
        retryMemory();
    }

    private void answerFailure(Request request, MirachException cause) {
        NbdErrno errno = NbdErrno.of(cause.code(), request.type);
        if (cause.code() == ErrorCode.INTERNAL) {
            LOG.error("{} on {} failed", request, export.description().name(), cause);
        } else {
            LOG.debug("{} on {}: {}", request, export.description().name(), cause.toString());
        }
        writer.error(request, errno, cause.toString());
        if (errno == NbdErrno.ESHUTDOWN) {
            end(cause);
        }
    }

    private void payloadSent(Request request) {
        lastProgressNanos = System.nanoTime();
        memory.release(request);
        retryMemory();
    }

    /** Replies have left for the socket, or were lost with it. */
    private void repliesSent(int replies) {
        boolean wasFull = isAtLimit();
        inFlight -= replies;
        lastProgressNanos = System.nanoTime();
        closeCheck.onReplySent(lastProgressNanos);
        if (isIdle() && !inactive) {
            onIdle();
        }
        if (wasFull) {
            session.resume();
        }
    }

    /**
     * Whether nothing that was received in full awaits its answer. A hang-up does not wait for long
     * requests, which would stall the client's others: it sends them again.
     */
    private boolean isIdle() {
        return inFlight == (hangingUp ? longAtVolume : 0);
    }

    private void onIdle() {
        if (hangingUp || (ending && !reader.isStopped())) {
            session.finish();
        } else if (reader.isStopped()) {
            // Not at once: this may run inside the flush of the last reply.
            ctx.executor().execute(ctx::close);
        }
    }

    /** Every request so far is answered before the connection closes. */
    private void goodbye() {
        reader.stop();
        leaveWhenSettled();
        if (inFlight == 0) {
            ctx.close();
        }
    }

    private void end(MirachException reason) {
        if (ending || inactive || reader.isStopped()) {
            return;
        }
        ending = true;
        reader.refuseAll();
        LOG.info(
                "ending {} on {}: {}",
                ctx.channel(),
                export.description().name(),
                reason.toString());
        leaveWhenSettled();
        if (isIdle()) {
            session.finish();
        }
    }

    /**
     * An error in answer to what still comes would be the guest's. Without an answer, a client that
     * connects again sends it there.
     */
    private void hangUp(String why) {
        if (ending || inactive || reader.isStopped()) {
            return;
        }
        hangingUp = true;
        LOG.info("hanging up {} on {}: {}", ctx.channel(), export.description().name(), why);
        reader.dropIncomplete();
        reader.stop();
        leaveWhenSettled();
        if (isIdle()) {
            session.finish();
        }
    }

    @Override
    public void flush() {
        writer.flush();
    }

    @Override
    public void onInputEnd() {
        // Also a client that ends without DISC may wait for replies. A request cut short has no
        // effect and gets none.
        reader.dropIncomplete();
        hangingUp = false;
        if (!reader.isStopped()) {
            goodbye();
        }
    }

    @Override
    public void onInputShutdown() {
        if (!orderly) {
            closeCheck.onInputShutdown();
        }
    }

    @Override
    public boolean keepsInput(Iterable<ByteBuf> input) {
        orderly = orderly || reader.findsGoodbye(input);
        return orderly;
    }

    @Override
    public void onWritable() {
        lastProgressNanos = System.nanoTime();
    }

    @Override
    public void onInactive() {
        inactive = true;
        if (!orderly) {
            reader.dropIncomplete();
            reader.stop();
            requester.cancel();
        }
        writer.release();
        if (isProbing()) {
            LOG.info("{} was closed while requests waited: they are dropped", ctx.channel());
            probe.onInactive();
        }
        answerFinished();
    }

    private void leaveWhenSettled() {
        boolean nothingWillCome = reader.isStopped() || (ending && !reader.hasIncomplete());
        if (nothingWillCome && atVolume == 0) {
            export.leave();
        }
    }

    @Override
    public void shutDown() {
        hangUp("the gateway is shutting down");
    }

    @Override
    public boolean isStalled(long nowNanos, long timeoutNanos, boolean memoryIsShort) {
        ChannelOutboundBuffer outbound = ctx.channel().unsafe().outboundBuffer();
        if (outbound != null) {
            // A large reply may move for long without a write completing.
            long mark = outbound.totalPendingWriteBytes() * 31 + outbound.currentProgress();
            if (mark != outboundMark) {
                outboundMark = mark;
                lastProgressNanos = nowNanos;
            }
        }
        boolean ignoresProbe = isProbing() && probe.awaitsClient();
        boolean holdsUpOthers =
                memoryIsShort
                        && memory.holdsMuch()
                        && (reader.awaitsPayload() || ignoresProbe || !ctx.channel().isWritable());
        boolean leavesRepliesUnread = hasClientEnded() && (atVolume == 0 || ignoresProbe);
        // New sessions, and other connections' writes, may wait for a probe.
        boolean holdsUpProbe = isProbing() && probe.isStuck();
        return (holdsUpOthers || holdsUpProbe || leavesRepliesUnread)
                && nowNanos - lastProgressNanos > timeoutNanos;
    }
}
