package io.mirach.nbd;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/** Takes what a client sends in the handshake apart: its flags, then one option after the other. */
// Confined to the session's event loop.
final class OptionReader {
    private enum State {
        CLIENT_FLAGS,
        HEADER,
        BODY,
        /** Data that is too long passes. */
        SKIP
    }

    interface Listener {
        void onClientFlags(int flags);

        /**
         * @param body valid during the call
         */
        void onOption(int option, ByteBuf body);

        /** An option's data was longer than allowed, and has passed. */
        void onTooLong(int option);

        /** What came is no option. */
        void onBadMagic(long magic);
    }

    private final Listener listener;
    private final int maxBodyBytes;
    private final ByteBuf gathered = Unpooled.buffer(64);
    private State state = State.CLIENT_FLAGS;
    private int option;
    private long bodyBytes;

    OptionReader(Listener listener, int maxBodyBytes) {
        this.listener = listener;
        this.maxBodyBytes = maxBodyBytes;
    }

    /** Whether an option has begun: then its rest can be taken. */
    boolean isWithinOption() {
        return state == State.BODY || state == State.SKIP;
    }

    /** Takes bytes up to the next thing to tell, and tells it; {@code in} stays the caller's. */
    void read(ByteBuf in) {
        switch (state) {
            case CLIENT_FLAGS -> {
                if (gather(in, 4)) {
                    state = State.HEADER;
                    listener.onClientFlags(gathered.readInt());
                }
            }
            case HEADER -> {
                if (gather(in, NbdProtocol.OPTION_HEADER_BYTES)) {
                    onHeader();
                }
            }
            case BODY -> {
                if (gather(in, (int) bodyBytes)) {
                    tell(gathered);
                }
            }
            case SKIP -> {
                int step = (int) Math.min(bodyBytes, in.readableBytes());
                in.skipBytes(step);
                bodyBytes -= step;
                if (bodyBytes == 0) {
                    state = State.HEADER;
                    listener.onTooLong(option);
                }
            }
        }
    }

    /** Moves bytes until that many are gathered; the buffer grows with what arrives. */
    private boolean gather(ByteBuf in, int wantedBytes) {
        if (gathered.readerIndex() > 0 && !gathered.isReadable()) {
            gathered.clear();
        }
        gathered.writeBytes(
                in, Math.min(wantedBytes - gathered.readableBytes(), in.readableBytes()));
        return gathered.readableBytes() == wantedBytes;
    }

    private void onHeader() {
        long magic = gathered.readLong();
        option = gathered.readInt();
        bodyBytes = gathered.readUnsignedInt();
        if (magic != NbdProtocol.IHAVEOPT) {
            listener.onBadMagic(magic);
        } else if (bodyBytes > maxBodyBytes) {
            state = State.SKIP;
        } else if (bodyBytes > 0) {
            state = State.BODY;
        } else {
            tell(Unpooled.EMPTY_BUFFER);
        }
    }

    private void tell(ByteBuf body) {
        state = State.HEADER;
        listener.onOption(option, body);
        gathered.clear();
    }
}
