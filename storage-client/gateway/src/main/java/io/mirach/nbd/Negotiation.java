package io.mirach.nbd;

import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.concurrent.Future;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The handshake: fixed newstyle negotiation up to the option that enters transmission. Whatever an
 * option is answered with, its data is read to its end first.
 */
// Confined to the session's event loop.
final class Negotiation implements Phase {
    private static final Logger LOG = LoggerFactory.getLogger(Negotiation.class);

    private enum State {
        /** The client says what it wants. */
        OPTIONS,
        /** The reception finds out who the client is: its bytes wait. */
        IDENTIFYING,
        /** The catalog looks for or opens the export: further bytes wait. */
        OPENING,
        /** The exports are being listed: further bytes wait. */
        LISTING,
        /** TLS begins behind this option. */
        STARTING_TLS,
        OVER
    }

    private final NbdSession session;
    private final ChannelHandlerContext ctx;
    private final Reception reception;
    private final ExportCatalog catalog;
    private final NbdLimits limits;
    private final OptionReplies replies;
    private final OptionReader reader;
    private ContextOptions contexts;
    private boolean tls;

    private State state = State.OPTIONS;
    private boolean fixedNewstyle;
    private boolean noZeroes;
    private HeaderStyle style = HeaderStyle.SIMPLE;

    private boolean inactive;
    private int options;
    private int option;
    private Future<?> deadline;
    private ExportListing listing;

    Negotiation(
            NbdSession session, ChannelHandlerContext ctx, Reception reception, NbdLimits limits) {
        this.session = session;
        this.ctx = ctx;
        this.reception = reception;
        this.catalog = reception.catalog();
        this.limits = limits;
        this.replies = new OptionReplies(ctx);
        this.contexts = new ContextOptions(catalog, replies, this::await);
        this.reader = new OptionReader(new Options(), limits.maxOptionBytes());
    }

    void greet() {
        // Before the write: that may find the client gone, and end all this.
        startDeadline();
        CompletableFuture<?> identified = reception.identified();
        if (identified.isDone()) {
            sendGreeting();
        } else {
            state = State.IDENTIFYING;
            identified.whenComplete(
                    (done, failure) ->
                            Scheduler.executeUnlessStopped(ctx.executor(), this::onIdentified));
        }
    }

    private void onIdentified() {
        if (!inactive && state == State.IDENTIFYING) {
            state = State.OPTIONS;
            sendGreeting();
            session.resume();
        }
    }

    private void sendGreeting() {
        ctx.writeAndFlush(
                ctx.alloc()
                        .buffer(18)
                        .writeLong(NbdProtocol.NBDMAGIC)
                        .writeLong(NbdProtocol.IHAVEOPT)
                        .writeShort(NbdProtocol.FLAG_FIXED_NEWSTYLE | NbdProtocol.FLAG_NO_ZEROES));
    }

    private void startDeadline() {
        stopDeadline();
        deadline =
                ctx.executor()
                        .schedule(
                                this::onDeadline,
                                limits.handshakeTimeout().toNanos(),
                                TimeUnit.NANOSECONDS);
        session.setOwesAnOption(true);
    }

    private void stopDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
        session.setOwesAnOption(false);
    }

    private void onDeadline() {
        close("no option for " + limits.handshakeTimeout());
    }

    private void close(String why) {
        LOG.info("closing {}: {}", ctx.channel(), why);
        close();
    }

    /** An export that is being opened is given back once it has been. */
    private void close() {
        state = State.OVER;
        stopDeadline();
        ctx.close();
    }

    @Override
    public boolean consume(ByteBuf in) {
        while (in.isReadable()) {
            switch (state) {
                case OPTIONS -> {
                    if (!reader.isWithinOption() && !ctx.channel().isWritable()) {
                        // The client asks and does not read the answers.
                        return false;
                    }
                    reader.read(in);
                    if (state == State.STARTING_TLS) {
                        startTls(in.isReadable() || session.hasMoreInput());
                    }
                }
                case IDENTIFYING, OPENING, LISTING -> {
                    return false;
                }
                case STARTING_TLS, OVER -> in.skipBytes(in.readableBytes());
            }
        }
        return state != State.IDENTIFYING && state != State.OPENING && state != State.LISTING;
    }

    private final class Options implements OptionReader.Listener {
        @Override
        public void onClientFlags(int flags) {
            int known = NbdProtocol.FLAG_C_FIXED_NEWSTYLE | NbdProtocol.FLAG_C_NO_ZEROES;
            if ((flags & ~known) != 0) {
                close("unknown client flags " + flags);
                return;
            }
            fixedNewstyle = (flags & NbdProtocol.FLAG_C_FIXED_NEWSTYLE) != 0;
            noZeroes = (flags & NbdProtocol.FLAG_C_NO_ZEROES) != 0;
        }

        @Override
        public void onOption(int number, ByteBuf body) {
            option = number;
            if (mayAsk()) {
                nextOption();
                answer(body);
            }
        }

        @Override
        public void onTooLong(int number) {
            option = number;
            if (!mayAsk()) {
                return;
            }
            if (option == NbdProtocol.OPT_EXPORT_NAME) {
                // This option has no error reply.
                close("a name that is too long");
                return;
            }
            nextOption();
            replies.error(
                    option,
                    NbdProtocol.REP_ERR_TOO_BIG,
                    "option data is limited to " + limits.maxOptionBytes() + " bytes");
        }

        private boolean mayAsk() {
            if (++options > limits.maxOptions()) {
                close("more than " + limits.maxOptions() + " options");
            } else if (!fixedNewstyle && option != NbdProtocol.OPT_EXPORT_NAME) {
                close("option " + option + " without fixed newstyle");
            }
            return state != State.OVER;
        }

        @Override
        public void onBadMagic(long magic) {
            close("bad option magic " + Long.toHexString(magic));
        }
    }

    private void nextOption() {
        state = State.OPTIONS;
        startDeadline();
    }

    private void answer(ByteBuf body) {
        if (option != NbdProtocol.OPT_STARTTLS && option != NbdProtocol.OPT_ABORT) {
            if (reception.needsTls()) {
                refuse(NbdProtocol.REP_ERR_TLS_REQD, "other hosts need TLS here");
                return;
            }
            Optional<String> refusal = reception.refusal();
            if (refusal.isPresent()) {
                refuse(NbdProtocol.REP_ERR_POLICY, refusal.get());
                return;
            }
        }
        switch (option) {
            case NbdProtocol.OPT_EXPORT_NAME -> exportName(body);
            case NbdProtocol.OPT_ABORT -> abort();
            case NbdProtocol.OPT_LIST -> list(body);
            case NbdProtocol.OPT_INFO, NbdProtocol.OPT_GO -> infoOrGo(body);
            case NbdProtocol.OPT_STRUCTURED_REPLY, NbdProtocol.OPT_EXTENDED_HEADERS ->
                    agreeOnStyle(body);
            case NbdProtocol.OPT_LIST_META_CONTEXT, NbdProtocol.OPT_SET_META_CONTEXT ->
                    contexts.answer(option, body, style.hasChunks());
            case NbdProtocol.OPT_STARTTLS -> askForTls(body);
            default -> replies.error(option, NbdProtocol.REP_ERR_UNSUP, "unknown option " + option);
        }
    }

    private void refuse(int error, String why) {
        if (option == NbdProtocol.OPT_EXPORT_NAME) {
            // This option has no error reply.
            close(why);
        } else {
            replies.error(option, error, why);
        }
    }

    private void askForTls(ByteBuf body) {
        if (body.isReadable() || tls) {
            replies.invalid(option, "STARTTLS takes no data, and comes once");
        } else if (reception.offersTls()) {
            state = State.STARTING_TLS;
        } else {
            replies.error(option, NbdProtocol.REP_ERR_POLICY, "TLS is not configured here");
        }
    }

    /**
     * Nothing that came in plain text counts afterwards: anybody on the way may have put it there.
     */
    private void startTls(boolean moreHasCome) {
        if (moreHasCome) {
            close("bytes behind STARTTLS");
            return;
        }
        state = State.OPTIONS;
        tls = true;
        style = HeaderStyle.SIMPLE;
        contexts = new ContextOptions(catalog, replies, this::await);
        replies.ack(option);
        replies.flush();
        reception.startTls();
    }

    private void abort() {
        state = State.OVER;
        stopDeadline();
        session.discardInput();
        replies.ack(option).addListener(ChannelFutureListener.CLOSE);
    }

    private void list(ByteBuf body) {
        if (body.isReadable()) {
            replies.invalid(option, "LIST takes no data");
            return;
        }
        listing = new ExportListing(catalog, replies);
        state = State.LISTING;
        listOn();
    }

    /** One step, and the next when the client has taken it. */
    private void listOn() {
        if (inactive || state != State.LISTING || !ctx.channel().isWritable()) {
            return;
        }
        if (!listing.ready().isDone()) {
            stopDeadline();
            listing.ready().whenComplete((page, failure) -> ctx.executor().execute(this::listOn));
            return;
        }
        boolean done = listing.writeStep();
        nextOption();
        if (done) {
            listing = null;
            replies.flush();
            session.resumeLater();
        } else {
            state = State.LISTING;
            replies.flush();
            ctx.executor().execute(this::listOn);
        }
    }

    private void agreeOnStyle(ByteBuf body) {
        if (body.isReadable()) {
            replies.invalid(option, "option " + option + " takes no data");
        } else if (option == NbdProtocol.OPT_EXTENDED_HEADERS) {
            style = HeaderStyle.EXTENDED;
            replies.ack(option);
        } else if (style == HeaderStyle.EXTENDED) {
            replies.error(
                    option,
                    NbdProtocol.REP_ERR_EXT_HEADER_REQD,
                    "extended headers are agreed, which take the place of structured replies");
        } else {
            style = HeaderStyle.STRUCTURED;
            replies.ack(option);
        }
    }

    private void infoOrGo(ByteBuf body) {
        Optional<OptionRequest.Info> parsed = OptionRequest.parseInfo(body);
        if (parsed.isEmpty()) {
            replies.invalid(option, "malformed export name or information requests");
            return;
        }
        OptionRequest.Info request = parsed.get();
        describe(
                request.exportName(),
                description -> {
                    if (description.isEmpty()) {
                        replies.unknownExport(option, request.exportName());
                    } else if (option == NbdProtocol.OPT_INFO) {
                        accept(description.get(), request.infoTypes());
                    } else {
                        open(request.exportName(), request.infoTypes());
                    }
                });
    }

    /** Asks the catalog about a name, and goes on at once when it knows: further bytes wait. */
    private void describe(String name, Consumer<Optional<ExportDescription>> then) {
        await(name, catalog.describe(name), then);
    }

    private void await(
            String name,
            CompletableFuture<Optional<ExportDescription>> answer,
            Consumer<Optional<ExportDescription>> then) {
        if (answer.isDone() && !answer.isCompletedExceptionally()) {
            then.accept(answer.join());
            return;
        }
        state = State.OPENING;
        stopDeadline();
        answer.whenComplete(
                (description, failure) ->
                        ctx.executor().execute(() -> described(name, description, failure, then)));
    }

    private void described(
            String name,
            Optional<ExportDescription> description,
            Throwable failure,
            Consumer<Optional<ExportDescription>> then) {
        if (inactive || state != State.OPENING) {
            return;
        }
        if (failure != null) {
            refuseOpen(name, FutureFailure.named(failure));
            return;
        }
        nextOption();
        then.accept(description);
        replies.flush();
        session.resume();
    }

    private void accept(ExportDescription export, Set<Integer> infoTypes) {
        replies.infoExport(option, export.sizeBytes(), export.transmissionFlags(style));
        for (int infoType : infoTypes) {
            switch (infoType) {
                case NbdProtocol.INFO_NAME -> replies.infoText(option, infoType, export.name());
                case NbdProtocol.INFO_DESCRIPTION ->
                        replies.infoText(option, infoType, export.text());
                case NbdProtocol.INFO_BLOCK_SIZE ->
                        replies.infoBlockSize(option, export.minBlockBytes());
                default -> {
                    // Unknown ones are to be ignored, and INFO_EXPORT has been sent.
                }
            }
        }
        replies.ack(option);
    }

    private void exportName(ByteBuf body) {
        Optional<String> name =
                body.readableBytes() <= NbdProtocol.MAX_STRING_BYTES
                        ? OptionRequest.decode(body, body.readableBytes())
                        : Optional.empty();
        if (name.isEmpty()) {
            close("a malformed name");
            return;
        }
        describe(
                name.get(),
                description -> {
                    if (description.isEmpty()) {
                        // This option has no error reply.
                        close("no export named " + name.get());
                    } else {
                        open(name.get(), Set.of());
                    }
                });
    }

    private void open(String name, Set<Integer> infoTypes) {
        state = State.OPENING;
        // Attaching takes what it takes; the catalog ends it.
        stopDeadline();
        catalog.open(name)
                .whenComplete(
                        (export, failure) ->
                                ctx.executor()
                                        .execute(() -> opened(name, infoTypes, export, failure)));
    }

    private void opened(String name, Set<Integer> infoTypes, NbdExport export, Throwable failure) {
        if (failure != null) {
            if (!inactive && state == State.OPENING) {
                refuseOpen(name, FutureFailure.named(failure));
            }
            return;
        }
        if (inactive || state != State.OPENING) {
            export.leave();
            return;
        }
        state = State.OVER;
        // Before the client is told, which may find it gone and end the session.
        session.enter(export, style, contexts.selectedOf(name));
        if (option == NbdProtocol.OPT_GO) {
            accept(export.description(), infoTypes);
        } else {
            replies.exportName(export.description(), style, noZeroes);
        }
        replies.flush();
        session.resume();
    }

    private void refuseOpen(String name, MirachException cause) {
        LOG.info("{} cannot open {}: {}", ctx.channel(), name, cause.toString());
        if (option == NbdProtocol.OPT_EXPORT_NAME) {
            close();
            return;
        }
        nextOption();
        replies.error(option, OptionReplies.errorOf(cause.code()), cause.toString());
        replies.flush();
        session.resume();
    }

    @Override
    public void flush() {
        replies.flush();
    }

    @Override
    public void onInputEnd() {
        close();
    }

    @Override
    public void onWritable() {
        if (state == State.OPTIONS) {
            session.resume();
        } else {
            listOn();
        }
    }

    @Override
    public void onInactive() {
        inactive = true;
        stopDeadline();
    }

    @Override
    public void shutDown() {
        close();
    }

    @Override
    public boolean isStalled(long nowNanos, long timeoutNanos, boolean memoryIsShort) {
        return false;
    }
}
