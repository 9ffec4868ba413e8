package io.mirach.bench.nvme;

import static io.mirach.bench.nvme.HostPdus.HEADER_BYTES;
import static io.mirach.bench.nvme.HostPdus.IC_BYTES;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One connection, which is one queue. Requests wait here while it is full; what bounds them is
 * whoever submits. A read's data goes from the socket's buffers into one of its own: one copy.
 */
// Confined to its event loop.
final class HostQueue extends ChannelInboundHandlerAdapter {
    private static final int IC_RESPONSE = 0x01;
    private static final int TERMINATION = 0x03;
    private static final int RESPONSE = 0x05;
    private static final int DATA = 0x07;
    private static final int READY_TO_TRANSFER = 0x09;
    private static final int DATA_IS_SUCCESS = 8;

    /** A command's id is its slot, and above that a count of uses, as in Linux. */
    private static final int SLOT_BITS = 12;

    /** Completes with the target's answer to ICReq. */
    final CompletableFuture<Void> initialized = new CompletableFuture<>();

    private final Channel channel;
    private final HostPdus pdus;
    private final int inlineBytes;
    private final @Nullable Request[] slots;
    private final int[] freeSlots;
    private final ArrayDeque<Request> waiting = new ArrayDeque<>();
    private final ByteBuf header = Unpooled.wrappedBuffer(new byte[IC_BYTES]).clear();
    private int free;
    private int uses;
    private int maxDataBytes;
    private int headerEnd = IC_BYTES;
    // While data arrives: whose, and how much of it is missing. Its digest goes behind the header.
    private @Nullable Request receiving;
    private int missingBytes;
    private boolean reading;
    private @Nullable MirachException failure;

    /**
     * @param entries of which one stays empty
     * @param inlineBytes the most data inside a command
     */
    HostQueue(Channel channel, boolean digests, int entries, int inlineBytes) {
        this.channel = channel;
        this.pdus = new HostPdus(channel, digests);
        this.inlineBytes = inlineBytes;
        this.slots = new Request[entries - 1];
        this.freeSlots = new int[slots.length];
        for (; free < slots.length; free++) {
            freeSlots[free] = free;
        }
    }

    CompletableFuture<ByteBuf> submit(Request request) {
        if (failure != null) {
            request.fail(failure);
        } else if (free == 0) {
            waiting.add(request);
        } else {
            int slot = freeSlots[--free];
            slots[slot] = request;
            request.id = ((++uses << SLOT_BITS) | slot) & 0xffff;
            pdus.command(request, request.sendsData && request.lengthBytes <= inlineBytes);
            // Replies that arrived together send what follows them together.
            if (!reading) {
                channel.flush();
            }
        }
        return request.done;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        pdus.initialize();
        channel.flush();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        reading = true;
        try {
            while (in.isReadable() && failure == null) {
                if (receiving != null && missingBytes > 0) {
                    int bytes = Math.min(missingBytes, in.readableBytes());
                    receiving.data.writeBytes(in, bytes);
                    missingBytes -= bytes;
                } else {
                    int bytes = Math.min(headerEnd - header.writerIndex(), in.readableBytes());
                    header.writeBytes(in, bytes);
                }
                if (missingBytes == 0 && header.writerIndex() == headerEnd) {
                    advance();
                }
            }
        } finally {
            in.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        reading = false;
        channel.flush();
    }

    private void advance() {
        int type = header.getUnsignedByte(0);
        require(type != TERMINATION, "it ends the connection for a transport error");
        if (receiving != null) {
            endData(receiving);
        } else if (!initialized.isDone()) {
            onInitialized(type);
        } else {
            checkHeader(type);
            switch (type) {
                case RESPONSE -> onResponse();
                case READY_TO_TRANSFER -> onReadyToTransfer();
                case DATA -> beginData();
                default -> require(false, "a PDU of an unknown type");
            }
        }
        if (receiving == null) {
            header.clear();
            headerEnd = HEADER_BYTES + pdus.digestBytes();
        }
    }

    private void onInitialized(int type) {
        require(type == IC_RESPONSE && header.getIntLE(4) == IC_BYTES, "no ICResp");
        require(header.getMedium(8) == 0, "another version, or an alignment");
        require(header.getByte(11) == pdus.digestFlags(), "other digests than were asked for");
        maxDataBytes = header.getIntLE(12);
        require(maxDataBytes >= 4096 && maxDataBytes % 4 == 0, "a wrong MAXH2CDATA");
        initialized.complete(null);
    }

    private void checkHeader(int type) {
        int expected = pdus.digestFlags() & (type == DATA ? -1 : HostPdus.HEADER_DIGEST);
        require(header.getByte(2) == HEADER_BYTES, "a wrong header length");
        require((header.getByte(1) & 3) == expected, "digests are not as agreed");
        require(type == DATA || header.getIntLE(4) == headerEnd, "a wrong PDU length");
        require(
                !pdus.digests()
                        || header.getIntLE(HEADER_BYTES)
                                == HostPdus.digest(header, 0, HEADER_BYTES),
                "a wrong header digest");
    }

    private Request requestAt(int index) {
        int id = header.getUnsignedShortLE(index);
        int slot = id % (1 << SLOT_BITS);
        Request request = slot < slots.length ? slots[slot] : null;
        if (request == null || request.id != id) {
            throw broken("a reply to no command");
        }
        return request;
    }

    /** Of the data that an R2T or C2HData is about, which must be the request's next. */
    private int nextBytesOf(Request request) {
        int bytes = header.getIntLE(16);
        require(
                header.getIntLE(12) == request.movedBytes
                        && bytes > 0
                        && bytes <= request.lengthBytes - request.movedBytes,
                "data out of order or out of range");
        return bytes;
    }

    private void onReadyToTransfer() {
        Request request = requestAt(8);
        require(request.sendsData, "an R2T for a command without data");
        for (int left = nextBytesOf(request); left > 0; left -= maxDataBytes) {
            pdus.data(
                    request,
                    header.getUnsignedShortLE(10),
                    Math.min(left, maxDataBytes),
                    left <= maxDataBytes);
        }
    }

    private void beginData() {
        Request request = requestAt(8);
        require(!request.sendsData, "data for a write");
        missingBytes = nextBytesOf(request);
        require(
                header.getUnsignedByte(3) == headerEnd
                        && header.getIntLE(4) == headerEnd + missingBytes + pdus.digestBytes(),
                "the lengths of a PDU disagree");
        if (request.movedBytes == 0) {
            request.data = channel.alloc().directBuffer(request.lengthBytes, request.lengthBytes);
        }
        receiving = request;
        headerEnd += pdus.digestBytes();
    }

    private void endData(Request request) {
        int bytes = request.data.writerIndex() - request.movedBytes;
        require(
                !pdus.digests()
                        || header.getIntLE(headerEnd - Integer.BYTES)
                                == HostPdus.digest(request.data, request.movedBytes, bytes),
                "a wrong data digest");
        request.movedBytes += bytes;
        receiving = null;
        if ((header.getByte(1) & DATA_IS_SUCCESS) != 0) {
            complete(request, 0);
        }
    }

    private void onResponse() {
        Request request = requestAt(20);
        request.result = header.getLongLE(8);
        complete(request, (header.getUnsignedShortLE(22) >> 1) & 0x7ff);
    }

    private void complete(Request request, int status) {
        require(status != 0 || request.movedBytes == request.lengthBytes, "success before data");
        int slot = request.id % (1 << SLOT_BITS);
        slots[slot] = null;
        freeSlots[free++] = slot;
        if (!waiting.isEmpty()) {
            submit(waiting.remove());
        }
        if (status != 0) {
            request.fail(refusal(request, status));
            return;
        }
        if (request.sendsData) {
            request.takeData().release();
        }
        ByteBuf data = request.takeData();
        if (!request.done.complete(data)) {
            data.release();
        }
    }

    private static MirachException refusal(Request request, int status) {
        ErrorCode code =
                switch (status) {
                    case 0x020 -> ErrorCode.READ_ONLY;
                    case 0x080 -> ErrorCode.OUT_OF_RANGE;
                    case 0x081 -> ErrorCode.NO_SPACE;
                    case 0x182 -> ErrorCode.NO_SUCH_VOLUME;
                    case 0x184 -> ErrorCode.FORBIDDEN;
                    case 0x280, 0x281 -> ErrorCode.DAMAGED_BLOCK;
                    default -> status >> 8 == 3 ? ErrorCode.UNREACHABLE : ErrorCode.INTERNAL;
                };
        return new MirachException(
                code,
                "the NVMe target answers command 0x%02x with status 0x%03x"
                        .formatted(request.opcode, status));
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw broken(otherwise);
        }
    }

    private static MirachException broken(String what) {
        return new MirachException(ErrorCode.MALFORMED, "the NVMe target is out of step: " + what);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        end(
                cause instanceof MirachException known
                        ? known
                        : new MirachException(
                                ErrorCode.UNREACHABLE, "" + cause.getMessage(), cause));
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        end(new MirachException(ErrorCode.UNREACHABLE, "the NVMe target ended the connection"));
    }

    /** Fails all requests, also later ones, and closes the connection. */
    void end(MirachException cause) {
        if (failure != null) {
            return;
        }
        failure = cause;
        initialized.completeExceptionally(cause);
        for (Request request : slots) {
            if (request != null) {
                request.fail(cause);
            }
        }
        waiting.forEach(request -> request.fail(cause));
        waiting.clear();
        channel.close();
    }
}
