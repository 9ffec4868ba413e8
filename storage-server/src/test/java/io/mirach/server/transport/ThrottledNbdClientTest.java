package io.mirach.server.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.model.IoLimits;
import io.mirach.model.trust.Caller;
import io.mirach.nbd.ExportCatalog;
import io.mirach.nbd.ExportDescription;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdExport;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.NbdServer;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An NBD client leaves while its writes wait for a QoS limit. */
@Tag("slow")
class ThrottledNbdClientTest extends ClientOnFakeCluster implements ExportCatalog {
    private static final int WRITE = 1;
    private static final int DISC = 2;
    // The server stops reading at 1024.
    private static final int TOO_MANY = 1100;

    private final CompletableFuture<NbdExport> left = new CompletableFuture<>();
    private NbdServer server;
    private SocketChannel socket;

    @BeforeEach
    void enter() throws IOException {
        limit(new IoLimits(0, 0, 0, 1 << 20, 10));
        // A turn that takes an hour.
        await().until(() -> !volume.writeTurns().tryTake(4L << 30));
        server = new NbdServer(this, NbdLimits.DEFAULT, cluster.loops);
        NbdAddress.Tcp address = (NbdAddress.Tcp) server.listen(new NbdAddress.Tcp("127.0.0.1", 0));
        socket = SocketChannel.open(new InetSocketAddress(address.host(), address.port()));
        // The client's flags, and NBD_OPT_EXPORT_NAME.
        socket.write(
                ByteBuffer.allocate(21)
                        .putInt(3)
                        .putLong(0x49484156454f5054L)
                        .putInt(1)
                        .putInt(1)
                        .put((byte) 'v')
                        .flip());
        assertThat(socket.socket().getInputStream().readNBytes(28)).hasSize(28);
    }

    @AfterEach
    void closeServer() throws IOException {
        socket.close();
        server.close(Duration.ofSeconds(1)).join();
    }

    private static ByteBuffer requests(int type, int count, int lengthBytes) {
        ByteBuffer all = ByteBuffer.allocate(count * (28 + lengthBytes));
        for (int i = 0; i < count; i++) {
            all.putInt(0x25609513).putInt(type).putLong(i).putLong(i * 4096L).putInt(lengthBytes);
            all.position(all.position() + lengthBytes);
        }
        return all.flip();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, TOO_MANY})
    void withoutADisconnectNothingLands(int writes) throws IOException {
        socket.write(requests(WRITE, writes, 1));
        socket.close();
        await().until(left::isDone);
        assertThat(cluster.blocks.effects()).isZero();
    }

    @Test
    void nothingLandsIfTheCloseIsStuckBehindUnreadBytes() throws IOException {
        socket.write(requests(WRITE, TOO_MANY, 1));
        socket.configureBlocking(false);
        ByteBuffer large = requests(WRITE, 1, 16 << 20);
        await().until(() -> socket.write(large) == 0);
        await().during(Duration.ofMillis(100))
                .until(() -> server.budget().lendableBytes() == 120 << 20);
        socket.close();
        limit(IoLimits.NONE);
        await().until(left::isDone);
        assertThat(cluster.blocks.effects()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, TOO_MANY})
    void allBeforeADisconnectLandsThoughTheClientDoesNotWait(int writes) throws IOException {
        socket.write(requests(WRITE, writes, 1));
        socket.write(requests(DISC, 1, 0));
        socket.close();
        await().until(() -> server.budget().lendableBytes() < 128 << 20);
        limit(IoLimits.NONE);
        left.join();
        assertThat(cluster.blocks.effects()).isEqualTo(writes);
    }

    @Test
    void aCloseCancelsWritesThatHaveLongWaitedForANode() throws IOException {
        cluster.fault =
                (node, opcode, body, real) -> {
                    if (opcode != Opcode.WRITE) {
                        return real.handle(Caller.anyone(""), body);
                    }
                    body.release();
                    return CompletableFuture.failedFuture(
                            new MirachException(ErrorCode.BACK_PRESSURED, "freeing space"));
                };
        socket.write(requests(WRITE, TOO_MANY, 1));
        limit(new IoLimits(20, 20, 0, 0, 10));
        // The checks before two of the writes.
        assertThat(socket.socket().getInputStream().readNBytes(2)).hasSize(2);
        socket.close();
        await().until(left::isDone);
    }

    @Test
    void aClientThatEndsOnlyItsOwnSideIsServed() throws IOException {
        socket.write(requests(WRITE, 10, 1));
        socket.shutdownOutput();
        limit(IoLimits.NONE);
        assertThat(socket.socket().getInputStream().readAllBytes()).hasSize(10 * 16);
        assertThat(cluster.blocks.effects()).isEqualTo(10);
    }

    @Override
    public CompletableFuture<Page> list(String after) {
        return Page.only(Collections.emptyIterator());
    }

    @Override
    public CompletableFuture<Optional<ExportDescription>> describe(String name) {
        return CompletableFuture.completedFuture(
                Optional.of(
                        new ExportDescription(name, volume.sizeBytes(), false, "", List.of(), 1)));
    }

    @Override
    public CompletableFuture<NbdExport> open(String name) {
        return describe(name)
                .thenApply(found -> new NbdExport(found.orElseThrow(), volume, left::complete));
    }
}
