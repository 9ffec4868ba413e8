package io.mirach.ops.chaos.workload;

import io.mirach.nbd.NbdProtocol;
import io.mirach.nbd.client.NbdUriParts;
import io.mirach.nbd.client.RequestHeader;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/** An NBD connection that awaits no reply, and ends without a goodbye. Confined to one thread. */
final class HastyConnection implements Closeable {
    private static final int GREETING_BYTES = 18;
    private static final int EXPORT_BYTES = 10;

    private final SocketChannel channel;
    private long cookie;

    HastyConnection(NbdUriParts uri) throws IOException {
        channel =
                SocketChannel.open(
                        uri.socket().isPresent()
                                ? UnixDomainSocketAddress.of(uri.socket().get())
                                : new InetSocketAddress(uri.host(), uri.port()));
        try {
            enter(uri.export().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    private void enter(byte[] export) throws IOException {
        skip(GREETING_BYTES);
        channel.write(
                ByteBuffer.allocate(Integer.BYTES + NbdProtocol.OPTION_HEADER_BYTES + export.length)
                        .putInt(NbdProtocol.FLAG_C_FIXED_NEWSTYLE | NbdProtocol.FLAG_C_NO_ZEROES)
                        .putLong(NbdProtocol.IHAVEOPT)
                        .putInt(NbdProtocol.OPT_EXPORT_NAME)
                        .putInt(export.length)
                        .put(export)
                        .flip());
        skip(EXPORT_BYTES);
    }

    private void skip(int lengthBytes) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
        while (bytes.hasRemaining()) {
            if (channel.read(bytes) < 0) {
                throw new EOFException("the gateway ended the handshake");
            }
        }
    }

    void send(int type, long offsetBytes, int lengthBytes, byte... payload) throws IOException {
        channel.write(
                ByteBuffer.allocate(RequestHeader.BYTES + payload.length)
                        .putInt(NbdProtocol.REQUEST_MAGIC)
                        .putShort((short) 0)
                        .putShort((short) type)
                        .putLong(++cookie)
                        .putLong(offsetBytes)
                        .putInt(lengthBytes)
                        .put(payload)
                        .flip());
    }

    /** Has the gateway reserve memory for the largest write, which never becomes whole. */
    void announceWrite() throws IOException {
        send(NbdProtocol.CMD_WRITE, 0, NbdProtocol.MAX_PAYLOAD_BYTES);
    }

    /** Leaves unsent bytes, behind which TCP's FIN has to wait. Only a close may follow. */
    void fillSocket() throws IOException {
        announceWrite();
        channel.configureBlocking(false);
        channel.write(ByteBuffer.allocate(NbdProtocol.MAX_PAYLOAD_BYTES / 8));
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
