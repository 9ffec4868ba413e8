package io.mirach.nbd.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.FixedCatalog;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.NbdProtocol;
import io.mirach.nbd.NbdServer;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Both clients against Mirach's own server, and against one that breaks the protocol. */
class NbdClientTest {
    private static final int MIB = 1 << 20;
    private static final Duration LIMIT = Duration.ofSeconds(20);

    @TempDir Path folder;
    private final SparseVolume volume = new SparseVolume("disk", 8L * MIB);
    private final EventLoops loops = EventLoops.start("nbd", 2);
    private final NbdServer server =
            new NbdServer(new FixedCatalog(volume), NbdLimits.DEFAULT, loops);

    @AfterEach
    void stop() {
        volume.releaseAll();
        server.close(Duration.ofSeconds(10)).join();
        loops.close();
    }

    private NbdUriParts listen() {
        return NbdUriParts.parse(server.listen(new NbdAddress.Tcp("127.0.0.1", 0)).uri() + "/disk");
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "unix"})
    void whatIsWrittenIsRead(String kind) throws Exception {
        Path socket = folder.resolve("s");
        NbdUriParts uri = listen();
        if (kind.equals("unix")) {
            server.listen(new NbdAddress.Unix(socket));
            uri = NbdUriParts.parse("nbd+unix:///disk?socket=" + socket);
        }
        byte[] content = new byte[2 * MIB];
        for (int i = 0; i < content.length; i++) {
            content[i] = (byte) (i % 251);
        }
        try (NbdClient client = new NbdClient(uri, loops, LIMIT)) {
            assertThat(client.sizeBytes()).isEqualTo(8L * MIB);
            client.write(MIB, content, true);
            client.flush();
            assertThat(client.read(MIB, content.length)).isEqualTo(content);
            assertThat(client.read(0, 4096)).containsOnly(0);
        }
    }

    @Test
    void anErrorHasItsErrnoAndTheConnectionGoesOn() throws Exception {
        try (NbdClient client = new NbdClient(listen(), loops, LIMIT)) {
            volume.failWith(ErrorCode.NO_SPACE);
            assertThatThrownBy(() -> client.write(0, new byte[4096], false))
                    .isInstanceOfSatisfying(
                            NbdErrorException.class, e -> assertThat(e.errno()).isEqualTo(28));
            volume.failWith(ErrorCode.OK);
            client.write(0, new byte[] {7}, false);
            assertThat(client.read(0, 1)).containsExactly(7);
        }
    }

    @Test
    void repliesFindTheirRequestsInAnyOrder() throws Exception {
        try (NbdClient writer = new NbdClient(listen(), loops, LIMIT)) {
            for (int block = 0; block < 3; block++) {
                writer.write(block * 4096L, new byte[] {(byte) (block + 1)}, false);
            }
        }
        try (NbdConnection connection = open(false)) {
            volume.hold();
            List<CompletableFuture<Byte>> reads = new ArrayList<>();
            for (int block = 0; block < 3; block++) {
                long offset = block * 4096L;
                reads.add(
                        CompletableFuture.supplyAsync(
                                        () -> connection.read(offset, 4096), connection.loop())
                                .thenCompose(reply -> reply)
                                .thenApply(
                                        data -> {
                                            byte first = data.readByte();
                                            data.release();
                                            return first;
                                        }));
            }
            await().until(() -> volume.heldCount() == 3);
            volume.releaseNewest();
            assertThat(reads.get(2).get(20, TimeUnit.SECONDS)).isEqualTo((byte) 3);
            assertThat(reads.get(0)).isNotDone();
            volume.releaseAll();
            assertThat(reads.get(0).get(20, TimeUnit.SECONDS)).isEqualTo((byte) 1);
            assertThat(reads.get(1).get(20, TimeUnit.SECONDS)).isEqualTo((byte) 2);
        }
    }

    private NbdConnection open(boolean forStatus) {
        return NbdConnection.open(listen(), loops, forStatus).join();
    }

    @Test
    void statusTellsWhereDataIsAndFailsWithAnErrno() throws Exception {
        try (NbdConnection connection = open(true)) {
            assertThat(connection.tellsStatus()).isTrue();
            onLoop(
                    connection,
                    () ->
                            connection.write(
                                    4096, Unpooled.buffer().writeZero(4095).writeByte(1), false));
            List<NbdConnection.Status> told =
                    onLoop(connection, () -> connection.blockStatus(0, MIB));
            int empty = NbdProtocol.STATE_HOLE | NbdProtocol.STATE_ZERO;
            assertThat(told)
                    .startsWith(
                            new NbdConnection.Status(4096, empty),
                            new NbdConnection.Status(4096, 0));
            volume.failWith(ErrorCode.INTERNAL);
            assertThatThrownBy(() -> onLoop(connection, () -> connection.blockStatus(0, MIB)))
                    .hasRootCauseInstanceOf(NbdErrorException.class)
                    .hasMessageContaining("errno 5");
        }
    }

    private static <T> T onLoop(NbdConnection connection, Supplier<CompletableFuture<T>> request)
            throws Exception {
        return CompletableFuture.supplyAsync(request, connection.loop())
                .thenCompose(reply -> reply)
                .get(20, TimeUnit.SECONDS);
    }

    @Test
    void whoeverWaitsHearsThatTheServerIsGone() throws Exception {
        try (NbdConnection connection = open(false)) {
            volume.hold();
            CompletableFuture<?> read =
                    CompletableFuture.supplyAsync(() -> connection.read(0, 4096), connection.loop())
                            .thenCompose(reply -> reply);
            await().until(() -> volume.heldCount() == 1);
            server.close(Duration.ofMillis(50)).join();
            assertThatThrownBy(() -> read.get(20, TimeUnit.SECONDS))
                    .cause()
                    .isInstanceOfSatisfying(
                            MirachException.class,
                            e -> assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE));
        }
    }

    @Test
    void anotherProtocolIsSaidToBeOne() throws IOException {
        try (ServerSocket http = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            CompletableFuture<NbdConnection> opening =
                    NbdConnection.open(
                            NbdUriParts.parse("nbd://127.0.0.1:" + http.getLocalPort() + "/disk"),
                            loops,
                            false);
            try (Socket accepted = http.accept()) {
                accepted.getOutputStream()
                        .write(
                                "HTTP/1.1 400 Bad Request\r\n\r\n"
                                        .getBytes(StandardCharsets.US_ASCII));
                assertThatThrownBy(opening::join)
                        .cause()
                        .isInstanceOfSatisfying(
                                MirachException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.MALFORMED));
            }
        }
    }
}
