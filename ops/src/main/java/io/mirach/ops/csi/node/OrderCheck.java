package io.mirach.ops.csi.node;

import io.grpc.Status;
import io.mirach.host.HostIdentity;
import io.mirach.ops.csi.rpc.Rpc;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Asks a gateway whether a host order was withdrawn, by an NVMe Connect that cannot succeed: it
 * names a controller. The gateway adds "do not retry" to its refusal only if the meta leader has no
 * such order. The kernel gets the same answer, but does not show it.
 */
final class OrderCheck {
    private static final int TIMEOUT_MS = 10_000;
    private static final int GREETING_BYTES = 128;
    private static final int COMMAND_BYTES = 72;
    private static final int DATA_BYTES = 1024;
    private static final int RESPONSE_BYTES = 24;
    private static final int STATUS_AT = 22;
    private static final int INVALID_FOR_GOOD = 0x4182;

    private OrderCheck() {}

    /** Fails with UNAVAILABLE if the gateway does not answer, or cannot tell. */
    static boolean isWithdrawn(InetSocketAddress gateway, HostIdentity host, String subsystem) {
        try (Socket socket = new Socket()) {
            socket.connect(gateway, TIMEOUT_MS);
            socket.setSoTimeout(TIMEOUT_MS);
            DataInputStream answers = new DataInputStream(socket.getInputStream());
            socket.getOutputStream().write(pdu(0x00, GREETING_BYTES, 0).array());
            answers.readFully(new byte[GREETING_BYTES]);
            socket.getOutputStream().write(connect(host, subsystem).array());
            ByteBuffer response =
                    ByteBuffer.allocate(RESPONSE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            answers.readFully(response.array());
            return response.get(0) == 0x05
                    && Short.toUnsignedInt(response.getShort(STATUS_AT)) >> 1 == INVALID_FOR_GOOD;
        } catch (IOException e) {
            throw Rpc.failure(Status.UNAVAILABLE, "this node's gateway does not answer: " + e);
        }
    }

    private static ByteBuffer pdu(int type, int headerBytes, int dataBytes) {
        return ByteBuffer.allocate(headerBytes + dataBytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(0, (byte) type)
                .put(2, (byte) headerBytes)
                .put(3, (byte) (dataBytes > 0 ? headerBytes : 0))
                .putInt(4, headerBytes + dataBytes);
    }

    /** For the admin queue of controller 0. */
    private static ByteBuffer connect(HostIdentity host, String subsystem) {
        return pdu(0x04, COMMAND_BYTES, DATA_BYTES)
                .put(8, (byte) 0x7f) // a Fabrics command
                .put(9, (byte) 0x40) // with an SGL
                .put(12, (byte) 0x01) // Connect
                .putInt(40, DATA_BYTES)
                .put(47, (byte) 0x01) // the data follows
                .put(52, (byte) 1) // two entries
                .put(COMMAND_BYTES + 256, subsystem.getBytes(StandardCharsets.UTF_8))
                .put(COMMAND_BYTES + 512, host.nqn().getBytes(StandardCharsets.UTF_8));
    }
}
