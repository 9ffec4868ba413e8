package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.client.transport.EventLoops;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Ends sessions in every way at every step. Whatever happens, the volume, the memory and the
 * connection are given back, and the next client is served.
 */
@Tag("slow")
class SessionLifeTest {
    private static final int MIB = 1 << 20;

    /** How far a client has come. */
    enum Step {
        CONNECTED,
        WITHIN_FLAGS,
        WITHIN_OPTION,
        EXPORT_OPENS,
        IDLE,
        WITHIN_REQUEST,
        WITHIN_PAYLOAD,
        WRITE_AT_VOLUME,
        MORE_THAN_MAY_BE_IN_FLIGHT,
        REPLIES_UNREAD,
        SAID_GOODBYE
    }

    enum End {
        CLIENT_CLOSES,
        CLIENT_RESETS,
        CLIENT_ENDS_ITS_SIDE,
        CLIENT_SENDS_GARBAGE,
        EXPORT_ENDS,
        EXPORT_HANGS_UP,
        SERVER_CLOSES
    }

    @TempDir Path folder;
    private final SparseVolume volume = new SparseVolume("disk", 256L * MIB);
    private final FixedCatalog catalog = new FixedCatalog(volume);
    private final EventLoops loops = EventLoops.start("nbd", 2);
    private NbdServer server;

    @BeforeEach
    void start() {
        server = new NbdServer(catalog, NbdLimits.DEFAULT, loops);
    }

    @AfterEach
    void stop() {
        server.close(Duration.ofSeconds(10)).join();
        loops.close();
    }

    static Stream<Arguments> all() {
        return Stream.of("tcp", "unix")
                .flatMap(
                        kind ->
                                Stream.of(Step.values())
                                        .flatMap(
                                                step ->
                                                        Stream.of(End.values())
                                                                .map(
                                                                        end ->
                                                                                Arguments.of(
                                                                                        kind, step,
                                                                                        end))));
    }

    @ParameterizedTest(name = "{0} {1} {2}")
    @MethodSource("all")
    void nothingIsKept(String kind, Step step, End end) throws IOException {
        NbdAddress address = listen(kind);
        try (RawClient client = RawClient.connect(address)) {
            reach(step, client);
            end(end, client);
            catalog.releaseOpens();
            volume.releaseAll();
        }
        await().until(() -> server.connectionCount() == 0);
        // An export outlasts its connection until the event loop has seen its last operation end.
        await().until(() -> catalog.holds().isEmpty());
        await().until(() -> server.memoryInUse() == 0);
        if (end != End.SERVER_CLOSES) {
            try (RawClient next = RawClient.connect(address).enter("disk")) {
                next.request(NbdProtocol.CMD_READ, 7, 0, 4096);
                assertThat(next.reply(4096)).isEqualTo(7);
            }
        }
    }

    /** The next session waits for that export, or the old write could land on newer data. */
    @Test
    void aClosedConnectionHoldsItsExportUntilItsLastWriteHasEnded() throws IOException {
        try (RawClient client = RawClient.connect(listen("tcp"))) {
            reach(Step.WRITE_AT_VOLUME, client);
            client.reset();
        }
        await().until(() -> server.connectionCount() == 0);
        assertThat(catalog.holds()).hasSize(1);

        volume.releaseAll();
        await().until(() -> catalog.holds().isEmpty());
    }

    /** It asks for an option and its export in one go, and does not wait for the answers. */
    @Test
    void aClientThatIsGoneBeforeItsExportOpensKeepsNothing() throws IOException {
        NbdAddress address = server.listen(new NbdAddress.Tcp("127.0.0.1", 0));
        byte[] options =
                SessionClient.bytesOf(
                        Unpooled.wrappedBuffer(
                                Unpooled.buffer().writeInt(NbdProtocol.FLAG_C_FIXED_NEWSTYLE),
                                SessionClient.optionBytes(NbdProtocol.OPT_STRUCTURED_REPLY),
                                SessionClient.optionBytes(
                                        NbdProtocol.OPT_GO, SessionClient.info("disk"))));
        for (int i = 0; i < 200; i++) {
            try (RawClient gone = RawClient.connect(address)) {
                gone.in.readFully(new byte[18]);
                gone.out.write(options);
            }
        }
        await().until(() -> server.connectionCount() == 0);
        await().until(() -> catalog.holds().isEmpty());
    }

    /** More requests than may be in flight, and more replies than a socket takes. */
    @ParameterizedTest
    @ValueSource(strings = {"tcp", "unix"})
    void aClientThatHasEndedItsSideGetsEveryReply(String kind) throws IOException {
        try (RawClient client = RawClient.connect(listen(kind)).enter("disk")) {
            volume.hold();
            ByteBuf reads = Unpooled.buffer();
            for (int i = 0; i < 1500; i++) {
                reads.writeBytes(
                        SessionClient.requestBytes(NbdProtocol.CMD_READ, 0, i, 0, 16 << 10));
            }
            client.out.write(SessionClient.bytesOf(reads));
            client.shutdownOutput();
            await().until(() -> volume.heldCount() == 1024);
            volume.releaseAll();
            for (int i = 0; i < 1500; i++) {
                assertThat(client.reply(16 << 10)).isBetween(0L, 1499L);
            }
            assertThat(client.isEnded()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"tcp", "unix"})
    void aClientThatSaidGoodbyeHoldsNoVolumeWhileItsRepliesAreUnread(String kind)
            throws IOException {
        try (RawClient client = RawClient.connect(listen(kind)).enter("disk")) {
            volume.write(0, Unpooled.wrappedBuffer(new byte[] {1})).join();
            client.request(NbdProtocol.CMD_READ, 1, 0, 16 * MIB);
            client.request(NbdProtocol.CMD_DISC, 0, 0, 0);
            await().until(() -> catalog.holds().isEmpty());
            assertThat(server.connectionCount()).isEqualTo(1);
            assertThat(client.reply(16 * MIB)).isEqualTo(1);
            assertThat(client.isEnded()).isTrue();
        }
    }

    /** Without the tenth of a second before each look, which adds up over all cases. */
    private static ConditionFactory await() {
        return Awaitility.await().pollInterval(Duration.ofMillis(5));
    }

    private NbdAddress listen(String kind) {
        return server.listen(
                kind.equals("unix")
                        ? new NbdAddress.Unix(folder.resolve("s"))
                        : new NbdAddress.Tcp("127.0.0.1", 0));
    }

    private void reach(Step step, RawClient client) throws IOException {
        switch (step) {
            case CONNECTED -> await().until(() -> server.connectionCount() == 1);
            case WITHIN_FLAGS -> client.out.writeShort(0);
            case WITHIN_OPTION -> {
                client.out.writeInt(NbdProtocol.FLAG_C_FIXED_NEWSTYLE);
                client.out.writeLong(NbdProtocol.IHAVEOPT);
            }
            case EXPORT_OPENS -> {
                catalog.holdOpens();
                client.askFor("disk");
                await().until(() -> catalog.opens() == 1);
            }
            case IDLE -> client.enter("disk");
            case WITHIN_REQUEST -> {
                client.enter("disk");
                client.out.writeInt(NbdProtocol.REQUEST_MAGIC);
            }
            case WITHIN_PAYLOAD -> {
                client.enter("disk");
                client.request(NbdProtocol.CMD_WRITE, 1, 0, 8 * MIB, new byte[MIB]);
            }
            case WRITE_AT_VOLUME -> {
                client.enter("disk");
                volume.hold();
                client.write(1, 0, (byte) 1);
                await().until(() -> volume.heldCount() == 1);
            }
            case MORE_THAN_MAY_BE_IN_FLIGHT -> {
                client.enter("disk");
                volume.hold();
                client.out.write(writes(1500));
                await().until(() -> volume.heldCount() == 1024);
            }
            case REPLIES_UNREAD -> {
                client.enter("disk");
                for (int i = 0; i < 40; i++) {
                    client.request(NbdProtocol.CMD_READ, i, 0, MIB);
                }
                await().until(() -> volume.calls().size() > 10);
            }
            case SAID_GOODBYE -> {
                client.enter("disk");
                volume.hold();
                client.request(NbdProtocol.CMD_READ, 1, 0, 8 * MIB);
                client.request(NbdProtocol.CMD_DISC, 0, 0, 0);
                await().until(() -> volume.heldCount() == 1);
            }
        }
    }

    /** In one piece: a unix socket takes few small ones while nobody reads. */
    private static byte[] writes(int count) {
        ByteBuf all = Unpooled.buffer();
        for (int i = 0; i < count; i++) {
            all.writeBytes(SessionClient.requestBytes(NbdProtocol.CMD_WRITE, 0, i, 0, 1, (byte) 1));
        }
        return SessionClient.bytesOf(all);
    }

    private void end(End end, RawClient client) throws IOException {
        switch (end) {
            case CLIENT_CLOSES -> client.close();
            case CLIENT_RESETS -> client.reset();
            case CLIENT_ENDS_ITS_SIDE -> client.shutdownOutput();
            case CLIENT_SENDS_GARBAGE -> {
                try {
                    client.out.write(new byte[100]);
                } catch (IOException ended) {
                    // It had said goodbye.
                    assertThat(ended).isNotNull();
                }
            }
            case EXPORT_ENDS ->
                    List.copyOf(catalog.holds())
                            .forEach(
                                    hold ->
                                            hold.end(
                                                    new MirachException(
                                                            ErrorCode.NOT_ATTACHED, "detached")));
            case EXPORT_HANGS_UP ->
                    List.copyOf(catalog.holds()).forEach(hold -> hold.hangUp("another size"));
            case SERVER_CLOSES -> server.close(Duration.ofSeconds(10));
        }
    }
}
