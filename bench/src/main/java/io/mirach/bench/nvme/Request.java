package io.mirach.bench.nvme;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;

/** A command until it is complete. The layouts are those of Linux's include/linux/nvme.h. */
// Confined to its queue's event loop once it is submitted.
public final class Request {
    private static final int NAMESPACE = 1;
    private static final int FABRICS = 0x7f;

    final int opcode;

    /** Of a Fabrics command, its type. */
    final int namespace;

    // Command dwords 10 and 11 together, and 12.
    final long dwords10;
    final int dword12;

    /** Of its data, in either direction. */
    final int lengthBytes;

    final boolean sendsData;

    /** With what was read, which the caller owns; else with an empty buffer. */
    final CompletableFuture<ByteBuf> done = new CompletableFuture<>();

    ByteBuf data;
    int movedBytes;
    int id;
    long result;

    private Request(
            int opcode, int namespace, long dwords10, int dword12, int readBytes, ByteBuf data) {
        this.opcode = opcode;
        this.namespace = namespace;
        this.dwords10 = dwords10;
        this.dword12 = dword12;
        this.sendsData = data.isReadable();
        this.lengthBytes = sendsData ? data.readableBytes() : readBytes;
        this.data = data;
    }

    private static Request asking(int opcode, int namespace, long dwords10, int readBytes) {
        return new Request(opcode, namespace, dwords10, 0, readBytes, Unpooled.EMPTY_BUFFER);
    }

    private static long dwords(int low, int high) {
        return Integer.toUnsignedLong(low) | ((long) high << 32);
    }

    public static Request read(long firstSector, int sectors, int lengthBytes) {
        return new Request(
                0x02, NAMESPACE, firstSector, sectors - 1, lengthBytes, Unpooled.EMPTY_BUFFER);
    }

    /** Takes ownership of the data. */
    public static Request write(long firstSector, int sectors, ByteBuf data) {
        return new Request(0x01, NAMESPACE, firstSector, sectors - 1, 0, data);
    }

    /** Like Linux, it sends space for 256 ranges and uses one. */
    static Request discard(long firstSector, int sectors) {
        ByteBuf ranges = Unpooled.wrappedBuffer(new byte[256 * 16]);
        ranges.setIntLE(4, sectors).setLongLE(8, firstSector);
        int deallocate = 1 << 2;
        return new Request(0x09, NAMESPACE, dwords(0, deallocate), 0, 0, ranges);
    }

    static Request connect(int queueId, int entries, int keepAliveMs, ByteBuf names) {
        return new Request(
                FABRICS, 0x01, dwords(queueId << 16, entries - 1), keepAliveMs, 0, names);
    }

    static Request getProperty(int offset, boolean eightBytes) {
        return asking(FABRICS, 0x04, dwords(eightBytes ? 1 : 0, offset), 0);
    }

    static Request setProperty(int offset, int value) {
        return new Request(FABRICS, 0x00, dwords(0, offset), value, 0, Unpooled.EMPTY_BUFFER);
    }

    static Request identifyController() {
        return asking(0x06, 0, 0x01, 4096);
    }

    static Request identifyNamespace() {
        return asking(0x06, NAMESPACE, 0x00, 4096);
    }

    static Request logPage(int page, int lengthBytes) {
        int allNamespaces = -1;
        return asking(
                0x02, allNamespaces, dwords(page | ((lengthBytes / 4 - 1) << 16), 0), lengthBytes);
    }

    static Request setFeature(int feature, int value) {
        return asking(0x09, 0, dwords(feature, value), 0);
    }

    static Request event() {
        return asking(0x0c, 0, 0, 0);
    }

    static Request keepAlive() {
        return asking(0x18, 0, 0, 0);
    }

    /** The caller owns it. */
    ByteBuf takeData() {
        ByteBuf taken = data;
        data = Unpooled.EMPTY_BUFFER;
        return taken;
    }

    void fail(Throwable cause) {
        takeData().release();
        done.completeExceptionally(cause);
    }
}
