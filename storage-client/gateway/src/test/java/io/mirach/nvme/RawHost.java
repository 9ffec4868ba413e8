package io.mirach.nvme;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.NvmeAddress;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** One connection of a host that does exactly what a test says. Blocks. */
final class RawHost implements AutoCloseable {
    static final int DO_NOT_RETRY = 0x4000;

    /**
     * @param status with its type, and the bit "do not retry"
     */
    record Answer(int id, int status, long result, byte[] data) {
        ByteBuffer page() {
            return ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    final HostPdus pdus;
    private final Socket socket;
    private final DataInputStream in;

    /** Has sent nothing yet. */
    RawHost(NvmeAddress target, boolean digests) {
        pdus = new HostPdus(digests, digests);
        try {
            socket = new Socket(target.ip(), target.port());
            socket.setSoTimeout(30_000);
            socket.setTcpNoDelay(true);
            in = new DataInputStream(socket.getInputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    RawHost initialize() {
        send(pdus.initialize());
        ByteBuffer response = pdu();
        assertThat(response.get(0)).isEqualTo((byte) 1);
        assertThat(response.get(11)).isEqualTo(pdus.initialize()[11]);
        return this;
    }

    void sendConnect(int queue, int controller, String subsystem, String host, int keepAliveMs) {
        ByteBuffer data = HostPdus.bytes(1024).putLong(0, 7).putShort(16, (short) controller);
        data.put(256, subsystem.getBytes(StandardCharsets.UTF_8));
        data.put(512, host.getBytes(StandardCharsets.UTF_8));
        send(
                pdus.command(
                        HostPdus.entry(0x7f, 0, 1, 1024, queue << 16, 127, keepAliveMs),
                        data.array()));
    }

    void send(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void send(ByteBuffer entry) {
        send(pdus.command(entry, new byte[0]));
    }

    Answer call(ByteBuffer entry) {
        send(entry);
        return answer();
    }

    /** With its data inside. */
    void sendWrite(int id, long sector, byte[] data) {
        send(pdus.command(HostPdus.io(0x01, id, sector, data.length), data));
    }

    /** The next one, whole, with its digests checked. */
    ByteBuffer pdu() {
        try {
            ByteBuffer common = HostPdus.bytes(8);
            in.readFully(common.array());
            ByteBuffer pdu = HostPdus.bytes(common.getInt(4)).put(0, common.array());
            in.readFully(pdu.array(), 8, pdu.capacity() - 8);
            if (pdus.headerDigest() && pdu.get(0) >= 5) {
                assertThat(pdu.getInt(24)).isEqualTo(HostPdus.digest(pdu.array(), 0, 24));
            }
            return pdu;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Answer answer() {
        ByteBuffer pdu = pdu();
        byte[] data = new byte[0];
        if (pdu.get(0) == 7) {
            int start = Byte.toUnsignedInt(pdu.get(3));
            data = Arrays.copyOfRange(pdu.array(), start, start + pdu.getInt(16));
            if (pdus.dataDigest()) {
                assertThat(pdu.getInt(start + data.length))
                        .isEqualTo(HostPdus.digest(data, 0, data.length));
            }
            pdu = pdu();
        }
        assertThat(pdu.get(0)).as("a response").isEqualTo((byte) 5);
        return new Answer(
                Short.toUnsignedInt(pdu.getShort(20)),
                Short.toUnsignedInt(pdu.getShort(22)) >>> 1,
                pdu.getLong(8),
                data);
    }

    /** The tag of the request for data that comes next. */
    int readyToTransfer() {
        ByteBuffer pdu = pdu();
        assertThat(pdu.get(0)).isEqualTo((byte) 9);
        return Short.toUnsignedInt(pdu.getShort(10));
    }

    /** The fatal status with which the target ends the connection. */
    int termination() {
        ByteBuffer pdu = pdu();
        assertThat(pdu.get(0)).isEqualTo((byte) 3);
        awaitEnd();
        return pdu.getShort(8);
    }

    /** Fails if anything comes before. */
    void awaitEnd() {
        try {
            assertThat(in.read()).isEqualTo(-1);
        } catch (SocketTimeoutException e) {
            throw new AssertionError("the target keeps the connection", e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns once the target has closed its side too. */
    void hangUp() throws IOException {
        socket.shutdownOutput();
        awaitEnd();
    }

    boolean hasUnread() {
        try {
            return in.available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
