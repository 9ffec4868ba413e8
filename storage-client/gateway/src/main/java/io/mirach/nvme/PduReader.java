package io.mirach.nvme;

import io.mirach.nvme.TransportError.Kind;
import io.mirach.protocol.Checksum;
import io.mirach.serving.PayloadCollector;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Cuts what a host sends into PDUs, however it arrives. A header is judged before any of its data
 * is kept, and data is handed on only when it is whole and its digest is right.
 */
// Confined to its connection's event loop.
public final class PduReader {
    /** Hears of whole PDUs, and owns their data. */
    public interface Listener {
        void onInitialize(Framing framing);

        void onCommand(Command command) throws TransportError;

        /** Fails unless exactly this was asked for. Its data follows. */
        void onDataHeader(DataHeader header) throws TransportError;

        void onData(DataHeader header, ByteBuf data);

        /** The data is dropped, and nothing more is read. */
        void onWrongDataDigest(int commandId);

        /** The host gives the connection up; nothing more is read. */
        void onTermination(int fatalStatus);
    }

    /**
     * Of data that was asked for. Lengths tell which is the last, whatever its flag says.
     *
     * @param tag of that request
     */
    public record DataHeader(int commandId, int tag, long offsetBytes, int lengthBytes) {
        static final int COMMAND_AT = 8;
        static final int TAG_AT = 10;
        static final int OFFSET_AT = 12;
        static final int LENGTH_AT = 16;
    }

    private enum State {
        COMMON,
        HEADER,
        PADDING,
        DATA,
        DATA_DIGEST,
        STOPPED
    }

    private final Listener listener;
    private final PayloadCollector collector;
    private final ByteBuf header = Unpooled.wrappedBuffer(new byte[Pdu.IC_BYTES]).clear();
    private @Nullable Framing framing;
    private State state = State.COMMON;
    private int wantedBytes = Pdu.COMMON_BYTES;
    private int dataDigest;
    private @Nullable DataHeader dataHeader;

    public PduReader(ByteBufAllocator allocator, Listener listener) {
        this.listener = listener;
        this.collector = new PayloadCollector(allocator);
    }

    /** Borrows {@code in}, and reads all of it unless it is stopped. */
    public void consume(ByteBuf in) throws TransportError {
        while (in.isReadable() && state != State.STOPPED) {
            int bytes = Math.min(wantedBytes, in.readableBytes());
            switch (state) {
                case PADDING -> in.skipBytes(bytes);
                case DATA -> collector.take(in);
                case DATA_DIGEST -> readDataDigest(in, bytes);
                default -> header.writeBytes(in, bytes);
            }
            wantedBytes -= bytes;
            if (wantedBytes == 0) {
                advance();
            }
        }
    }

    private void readDataDigest(ByteBuf in, int bytes) {
        for (int i = 0; i < bytes; i++) {
            dataDigest = (dataDigest >>> Byte.SIZE) | (in.readByte() << 24);
        }
    }

    /** Whether the host has begun a PDU and not ended it. */
    boolean isInPdu() {
        return state != State.STOPPED && header.writerIndex() > 0;
    }

    /** What has come of the current header; borrowed. */
    ByteBuf header() {
        return header;
    }

    /** Reads nothing more, and gives back what it holds. */
    public void stop() {
        state = State.STOPPED;
        collector.release();
    }

    private void advance() throws TransportError {
        switch (state) {
            case COMMON -> expect(State.HEADER, headerBytes() - Pdu.COMMON_BYTES);
            case HEADER -> onHeader();
            case PADDING -> expect(State.DATA, collector.remainingBytes());
            case DATA -> {
                if (framing().dataDigest()) {
                    expect(State.DATA_DIGEST, Pdu.DIGEST_BYTES);
                } else {
                    deliver(collector.complete());
                }
            }
            case DATA_DIGEST -> deliverIfIntact(collector.complete());
            case STOPPED -> throw new IllegalStateException("stopped");
        }
    }

    private void expect(State next, int bytes) {
        state = next;
        wantedBytes = bytes;
    }

    private Framing framing() {
        return framing == null ? Framing.PLAIN : framing;
    }

    private int type() {
        return header.getUnsignedByte(Pdu.TYPE_AT);
    }

    private boolean has(int flag) {
        return (header.getByte(Pdu.FLAGS_AT) & flag) != 0;
    }

    /** With its digest. */
    private int headerBytes() throws TransportError {
        int type = type();
        int bytes =
                switch (type) {
                    case Pdu.IC_REQUEST -> Pdu.IC_BYTES;
                    case Pdu.COMMAND -> Pdu.COMMAND_HEADER_BYTES;
                    case Pdu.HOST_DATA, Pdu.HOST_TERMINATION -> Pdu.SHORT_HEADER_BYTES;
                    default ->
                            throw TransportError.inField(
                                    Pdu.TYPE_AT, "hosts send no PDU of type " + type);
                };
        if (type != Pdu.HOST_TERMINATION && (type == Pdu.IC_REQUEST) != (framing == null)) {
            throw new TransportError(Kind.SEQUENCE, 0, "ICReq comes first, and only then");
        }
        if (header.getUnsignedByte(Pdu.HEADER_LENGTH_AT) != bytes) {
            throw TransportError.inField(
                    Pdu.HEADER_LENGTH_AT, "this header has " + bytes + " bytes");
        }
        if (type == Pdu.HOST_TERMINATION) {
            return bytes;
        }
        if (has(Pdu.HAS_HEADER_DIGEST) != framing().headerDigest()) {
            throw TransportError.inField(Pdu.FLAGS_AT, "the header digest is not as agreed");
        }
        return bytes + framing().headerDigestBytes();
    }

    private void onHeader() throws TransportError {
        if (type() == Pdu.IC_REQUEST) {
            initialize();
            return;
        }
        if (type() == Pdu.HOST_TERMINATION) {
            stop();
            listener.onTermination(header.getUnsignedShortLE(Pdu.COMMON_BYTES));
            return;
        }
        checkHeaderDigest();
        int dataBytes = dataBytes();
        if (type() == Pdu.HOST_DATA) {
            dataHeader = dataHeader(dataBytes);
            listener.onDataHeader(dataHeader);
        } else if (Command.inlineBytes(header, Pdu.COMMON_BYTES) > dataBytes) {
            // The rest of its data may follow, and would be taken for the next PDU.
            throw TransportError.inField(Pdu.LENGTH_AT, "the PDU ends before its command's data");
        }
        if (dataBytes == 0) {
            deliver(Unpooled.EMPTY_BUFFER);
            return;
        }
        collector.expect(dataBytes);
        int paddingBytes = dataStart() - header.writerIndex();
        expect(
                paddingBytes > 0 ? State.PADDING : State.DATA,
                paddingBytes > 0 ? paddingBytes : dataBytes);
    }

    private void initialize() throws TransportError {
        int versionAt = 8;
        int alignmentAt = 10;
        if (header.getIntLE(Pdu.LENGTH_AT) != Pdu.IC_BYTES) {
            throw TransportError.inField(Pdu.LENGTH_AT, "ICReq has no data");
        }
        if (header.getShortLE(versionAt) != 0) {
            throw new TransportError(Kind.UNSUPPORTED_PARAMETER, versionAt, "an unknown version");
        }
        int alignmentBytes = 4 * (header.getUnsignedByte(alignmentAt) + 1);
        if (alignmentBytes > 128) {
            throw TransportError.inField(alignmentAt, "an alignment of " + alignmentBytes);
        }
        int digests = header.getByte(11);
        framing = new Framing((digests & 1) != 0, (digests & 2) != 0, alignmentBytes);
        listener.onInitialize(framing);
        nextPdu();
    }

    private void checkHeaderDigest() throws TransportError {
        if (framing().headerDigest()) {
            int end = header.writerIndex() - Pdu.DIGEST_BYTES;
            int digest = header.getIntLE(end);
            header.writerIndex(end);
            if (digest != Checksum.of(header, 0, end)) {
                throw new TransportError(Kind.HEADER_DIGEST, digest, "a wrong header digest");
            }
            header.writerIndex(end + Pdu.DIGEST_BYTES);
        }
    }

    private int dataBytes() throws TransportError {
        long pduBytes = header.getUnsignedIntLE(Pdu.LENGTH_AT);
        if (pduBytes < header.writerIndex()) {
            throw TransportError.inField(Pdu.LENGTH_AT, "the PDU is shorter than its header");
        }
        if (pduBytes == header.writerIndex()) {
            return 0;
        }
        if (has(Pdu.HAS_DATA_DIGEST) != framing().dataDigest()) {
            throw TransportError.inField(Pdu.FLAGS_AT, "the data digest is not as agreed");
        }
        int start = dataStart();
        if (start < header.writerIndex() || start % 4 != 0) {
            throw TransportError.inField(Pdu.DATA_OFFSET_AT, "data cannot begin at " + start);
        }
        long bytes = pduBytes - start - framing().dataDigestBytes();
        if (bytes <= 0) {
            throw TransportError.inField(Pdu.LENGTH_AT, "the PDU ends before its data");
        }
        if (bytes > (type() == Pdu.COMMAND ? Pdu.MAX_INLINE_BYTES : Pdu.MAX_TRANSFER_BYTES)) {
            throw new TransportError(Kind.DATA_LIMIT_EXCEEDED, 0, bytes + " bytes in one PDU");
        }
        return (int) bytes;
    }

    /** Without an offset, the data follows the header. */
    private int dataStart() {
        int offset = header.getUnsignedByte(Pdu.DATA_OFFSET_AT);
        return offset == 0 ? header.writerIndex() : offset;
    }

    private DataHeader dataHeader(int dataBytes) throws TransportError {
        if (dataBytes == 0 || header.getIntLE(DataHeader.LENGTH_AT) != dataBytes) {
            throw TransportError.inField(DataHeader.LENGTH_AT, "the lengths of the PDU disagree");
        }
        return new DataHeader(
                header.getUnsignedShortLE(DataHeader.COMMAND_AT),
                header.getUnsignedShortLE(DataHeader.TAG_AT),
                header.getUnsignedIntLE(DataHeader.OFFSET_AT),
                dataBytes);
    }

    private void deliverIfIntact(ByteBuf data) throws TransportError {
        if (Checksum.of(data, data.readerIndex(), data.readableBytes()) == dataDigest) {
            deliver(data);
            return;
        }
        data.release();
        stop();
        listener.onWrongDataDigest(
                dataHeader == null
                        ? new Command(header, Pdu.COMMON_BYTES).id
                        : dataHeader.commandId());
    }

    private void deliver(ByteBuf data) throws TransportError {
        if (dataHeader == null) {
            Command command = new Command(header, Pdu.COMMON_BYTES);
            command.setData(data);
            listener.onCommand(command);
        } else {
            listener.onData(dataHeader, data);
        }
        nextPdu();
    }

    private void nextPdu() {
        if (state != State.STOPPED) {
            header.clear();
            dataHeader = null;
            expect(State.COMMON, Pdu.COMMON_BYTES);
        }
    }
}
