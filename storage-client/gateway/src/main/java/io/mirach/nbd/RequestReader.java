package io.mirach.nbd;

import io.mirach.serving.PayloadCollector;
import io.mirach.serving.SessionMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Cuts the bytes of the transmission phase into requests. It checks each request and reserves its
 * memory before it reads the payload.
 */
// Confined to the session's event loop.
final class RequestReader {
    /** Takes what was read. */
    interface Listener {
        /** Whether the next request has to wait. */
        boolean isFull();

        /** Takes ownership of {@code payload}, and of the memory that the request holds. */
        void onRequest(Request request, ByteBuf payload);

        /** The request holds no memory, and its payload was skipped. */
        void onRefused(Request request, NbdErrno errno, String message);

        /** A request got its memory, or a part of its payload. */
        void onProgress();

        /** The client sent DISC. The reader has stopped. */
        void onGoodbye();

        /** The client broke the protocol. The reader has stopped. */
        void onBroken(String error);
    }

    private enum State {
        HEADER,
        /** A request waits for memory. */
        MEMORY,
        PAYLOAD,
        /** A refused WRITE's payload passes. */
        SKIP,
        /** The client said goodbye, or we hung up: nothing more is read. */
        OVER
    }

    private final HeaderStyle style;
    private final RequestRules rules;
    private final SessionMemory<Request> memory;
    private final PayloadCollector payload;
    private final Listener listener;
    private final ByteBuf header = Unpooled.buffer(HeaderStyle.EXTENDED.requestBytes());

    private State state = State.HEADER;
    private Request current;
    private NbdErrno refusal;
    private String refusalMessage;
    private long skipBytes;
    private boolean refusingAll;

    RequestReader(
            HeaderStyle style,
            RequestRules rules,
            SessionMemory<Request> memory,
            PayloadCollector payload,
            Listener listener) {
        this.style = style;
        this.rules = rules;
        this.memory = memory;
        this.payload = payload;
        this.listener = listener;
    }

    /** See {@link Phase#consume}. */
    boolean consume(ByteBuf in) {
        while (in.isReadable()) {
            switch (state) {
                case HEADER -> {
                    if (listener.isFull()) {
                        return false;
                    }
                    readHeader(in);
                }
                case MEMORY -> {
                    return false;
                }
                case PAYLOAD -> {
                    payload.take(in);
                    listener.onProgress();
                    if (payload.isComplete()) {
                        state = State.HEADER;
                        passOn(takeCurrent());
                    }
                }
                case SKIP -> {
                    int step = (int) Math.min(skipBytes, in.readableBytes());
                    in.skipBytes(step);
                    skipBytes -= step;
                    if (skipBytes == 0) {
                        state = State.HEADER;
                        refuse(takeCurrent());
                    }
                }
                case OVER -> in.skipBytes(in.readableBytes());
            }
        }
        return state != State.MEMORY;
    }

    private void readHeader(ByteBuf in) {
        int headerBytes = style.requestBytes();
        if (!header.isReadable() && in.readableBytes() >= headerBytes) {
            onHeader(in);
            return;
        }
        in.readBytes(header, Math.min(headerBytes - header.readableBytes(), in.readableBytes()));
        if (header.readableBytes() == headerBytes) {
            onHeader(header);
            header.clear();
        }
    }

    private void onHeader(ByteBuf in) {
        int magic = in.readInt();
        Request request = style.readRequest(in);
        if (magic != style.requestMagic()) {
            // Out of step: whatever follows could be taken for requests.
            broken("bad request magic " + Integer.toHexString(magic));
            return;
        }
        if (style == HeaderStyle.EXTENDED && request.hasPayload && !request.hasOrdinaryPayload()) {
            // It could be longer than any client lives.
            broken("a payload of " + Long.toUnsignedString(request.lengthBytes) + " bytes");
            return;
        }
        if (request.type == NbdProtocol.CMD_DISC) {
            stop();
            listener.onGoodbye();
            return;
        }
        current = request;
        refusal = refusingAll ? NbdErrno.ESHUTDOWN : rules.check(request);
        if (refusal != NbdErrno.OK) {
            refusalMessage =
                    refusingAll ? "the export is closing" : rules.explain(request, refusal);
            skipBytes = request.hasPayload ? request.lengthBytes : 0;
            if (skipBytes > 0) {
                state = State.SKIP;
            } else {
                refuse(takeCurrent());
            }
        } else if (memory.reserve(request)) {
            admit();
        } else {
            state = State.MEMORY;
        }
    }

    private void broken(String error) {
        stop();
        listener.onBroken(error);
    }

    /** Memory for the current request is held: take its payload, or pass it on. */
    private void admit() {
        listener.onProgress();
        if (current.hasPayload && current.lengthBytes > 0) {
            payload.expect((int) current.lengthBytes);
            state = State.PAYLOAD;
        } else {
            state = State.HEADER;
            passOn(takeCurrent());
        }
    }

    /** Returns whether a request waited for memory and has it now: then reading can go on. */
    boolean retryMemory() {
        if (state != State.MEMORY || !memory.reserve(current)) {
            return false;
        }
        admit();
        return true;
    }

    private Request takeCurrent() {
        Request request = current;
        current = null;
        return request;
    }

    private void refuse(Request request) {
        listener.onRefused(request, refusal, refusalMessage);
    }

    private void passOn(Request request) {
        boolean hasBytes = request.hasPayload && request.lengthBytes > 0;
        listener.onRequest(request, hasBytes ? payload.complete() : Unpooled.EMPTY_BUFFER);
    }

    /** Forgets a request whose payload has not arrived in full, or that waits for memory. */
    void dropIncomplete() {
        payload.release();
        memory.cancel();
        if (current != null) {
            memory.release(takeCurrent());
        }
    }

    /** Whether the bytes that are yet to be consumed lead to a DISC. Borrows them. */
    boolean findsGoodbye(Iterable<ByteBuf> input) {
        if (isStopped()) {
            return false;
        }
        long payloadBytes =
                switch (state) {
                    case MEMORY -> current.hasPayload ? current.lengthBytes : 0;
                    case PAYLOAD -> payload.remainingBytes();
                    case SKIP -> skipBytes;
                    case HEADER, OVER -> 0;
                };
        ByteBuf next = Unpooled.buffer().writeBytes(header.duplicate());
        for (ByteBuf bytes : input) {
            ByteBuf in = bytes.duplicate();
            while (in.isReadable()) {
                int step = (int) Math.min(payloadBytes, in.readableBytes());
                in.skipBytes(step);
                payloadBytes -= step;
                next.writeBytes(
                        in,
                        Math.min(style.requestBytes() - next.readableBytes(), in.readableBytes()));
                if (next.readableBytes() == style.requestBytes()) {
                    int magic = next.readInt();
                    Request request = style.readRequest(next);
                    next.clear();
                    payloadBytes = request.hasPayload ? request.lengthBytes : 0;
                    if (magic != style.requestMagic() || payloadBytes < 0) {
                        return false;
                    }
                    if (request.type == NbdProtocol.CMD_DISC) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    /** Refuses every request that begins from now on, with ESHUTDOWN. */
    void refuseAll() {
        refusingAll = true;
    }

    /** Discards all further input. */
    void stop() {
        state = State.OVER;
    }

    boolean isStopped() {
        return state == State.OVER;
    }

    /** Whether a request's header was read, and the listener does not have the request yet. */
    boolean hasIncomplete() {
        return current != null;
    }

    boolean awaitsPayload() {
        return state == State.PAYLOAD;
    }
}
