package io.mirach.nvme;

import io.mirach.protocol.Checksum;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the PDUs of one connection. Headers and responses that follow each other share a buffer,
 * and data goes out as it is, so a flush is one system call without a copy.
 */
// Confined to its connection's event loop.
public final class PduWriter {
    private final Channel channel;
    private final IntConsumer onSent;
    private Framing framing = Framing.PLAIN;
    private @Nullable ByteBuf batch;
    private int batchResponses;
    private boolean unflushed;
    private int queueId;
    private int queueHead;

    /**
     * @param onSent told how many responses have left for the socket, or were lost with it
     */
    public PduWriter(Channel channel, IntConsumer onSent) {
        this.channel = channel;
        this.onSent = onSent;
    }

    /** Answers the host's first PDU. */
    public void initialized(Framing agreed) {
        batch().writeByte(Pdu.IC_RESPONSE)
                .writeByte(0)
                .writeByte(Pdu.IC_BYTES)
                .writeByte(0)
                .writeIntLE(Pdu.IC_BYTES)
                .writeZero(3)
                .writeByte((agreed.headerDigest() ? 1 : 0) | (agreed.dataDigest() ? 2 : 0))
                .writeIntLE(Pdu.MAX_TRANSFER_BYTES)
                .writeZero(Pdu.IC_BYTES - 16);
        framing = agreed;
    }

    /** What responses say of their queue from now on. */
    void queueIsAt(int id, int head) {
        queueId = id;
        queueHead = head;
    }

    public void response(int commandId, Status status, long result) {
        ByteBuf out = beginHeader(Pdu.RESPONSE, 0, 0, 0);
        out.writeLongLE(result)
                .writeShortLE(queueHead)
                .writeShortLE(queueId)
                .writeShortLE(commandId)
                .writeShortLE(status.field);
        endHeader(out);
        batchResponses++;
    }

    void readyToTransfer(int commandId, int tag, int lengthBytes) {
        ByteBuf out = beginHeader(Pdu.READY_TO_TRANSFER, 0, 0, 0);
        out.writeShortLE(commandId)
                .writeShortLE(tag)
                .writeInt(0)
                .writeIntLE(lengthBytes)
                .writeInt(0);
        endHeader(out);
    }

    /**
     * All data of a command, and its success.
     *
     * @param onDataSent also runs if it was lost with the socket
     */
    public void data(int commandId, ByteBuf data, Runnable onDataSent) {
        int lengthBytes = data.readableBytes();
        int headerBytes = Pdu.SHORT_HEADER_BYTES + framing.headerDigestBytes();
        int paddingBytes = Math.floorMod(-headerBytes, framing.alignmentBytes());
        ByteBuf out =
                beginHeader(
                        Pdu.CONTROLLER_DATA,
                        Pdu.LAST | (framing.dataDigest() ? Pdu.HAS_DATA_DIGEST : 0),
                        headerBytes + paddingBytes,
                        paddingBytes + lengthBytes + framing.dataDigestBytes());
        out.writeShortLE(commandId).writeShort(0).writeInt(0).writeIntLE(lengthBytes).writeInt(0);
        endHeader(out);
        out.writeZero(paddingBytes);
        int digest = framing.dataDigest() ? Checksum.of(data, data.readerIndex(), lengthBytes) : 0;
        writeBatch();
        channel.write(data).addListener(sent -> onDataSent.run());
        if (framing.dataDigest()) {
            batch().writeIntLE(digest);
        }
        response(commandId, Status.SUCCESS, 0);
    }

    /**
     * @param offending what has come of that PDU's header; borrowed
     */
    void termination(TransportError error, ByteBuf offending) {
        batch().writeByte(Pdu.CONTROLLER_TERMINATION)
                .writeByte(0)
                .writeByte(Pdu.SHORT_HEADER_BYTES)
                .writeByte(0)
                .writeIntLE(Pdu.SHORT_HEADER_BYTES + offending.writerIndex())
                .writeShortLE(error.kind.number)
                .writeIntLE(error.information)
                .writeZero(10)
                .writeBytes(offending, 0, offending.writerIndex());
    }

    /**
     * @param restBytes what follows the header and its digest
     */
    private ByteBuf beginHeader(int type, int flags, int dataOffsetBytes, int restBytes) {
        return batch().writeByte(type)
                .writeByte(flags | (framing.headerDigest() ? Pdu.HAS_HEADER_DIGEST : 0))
                .writeByte(Pdu.SHORT_HEADER_BYTES)
                .writeByte(dataOffsetBytes)
                .writeIntLE(Pdu.SHORT_HEADER_BYTES + framing.headerDigestBytes() + restBytes);
    }

    private void endHeader(ByteBuf out) {
        if (framing.headerDigest()) {
            int start = out.writerIndex() - Pdu.SHORT_HEADER_BYTES;
            out.writeIntLE(Checksum.of(out, start, Pdu.SHORT_HEADER_BYTES));
        }
    }

    private ByteBuf batch() {
        if (batch == null) {
            batch = channel.alloc().ioBuffer(256);
        }
        return batch;
    }

    private void writeBatch() {
        if (batch != null) {
            ByteBuf full = batch;
            int responses = batchResponses;
            batch = null;
            batchResponses = 0;
            unflushed = true;
            channel.write(full).addListener(sent -> onSent.accept(responses));
        }
    }

    /** Also gives back what it holds if the connection is closed. */
    public void flush() {
        writeBatch();
        if (unflushed) {
            unflushed = false;
            channel.flush();
        }
    }
}
