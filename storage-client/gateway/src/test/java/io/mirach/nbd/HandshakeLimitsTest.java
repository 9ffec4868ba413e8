package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.ExportDescription.DirtyBitmap;
import io.mirach.testing.SparseVolume;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a client asks in the handshake costs what it is told, and keeps nobody else out. */
class HandshakeLimitsTest {
    private static final NbdLimits FEW =
            new NbdLimits(
                    8,
                    64,
                    64 << 10,
                    Duration.ofSeconds(30),
                    1024,
                    64L << 20,
                    256L << 20,
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(45));

    private final SparseVolume volume = new SparseVolume("disk", 1 << 20);
    private final FixedCatalog catalog = new FixedCatalog(volume);

    @Test
    void theOldestUnfinishedHandshakeGivesWay() throws IOException {
        EventLoops loops = EventLoops.start("nbd", 2);
        NbdServer server = new NbdServer(catalog, FEW, loops);
        NbdAddress address = server.listen(new NbdAddress.Tcp("127.0.0.1", 0));
        try (RawClient served = RawClient.connect(address).enter("disk")) {
            List<RawClient> hanging = new ArrayList<>();
            for (int i = 0; i < 7; i++) {
                hanging.add(RawClient.connect(address));
                int expected = i + 2;
                await().until(() -> server.connectionCount() == expected);
            }
            List<RawClient> late = new ArrayList<>();
            for (int i = 0; i < 7; i++) {
                late.add(RawClient.connect(address).enter("disk"));
                hanging.get(i).in.readFully(new byte[18]);
                assertThat(hanging.get(i).isEnded()).isTrue();
            }
            // Now all of them use a volume, and none gives way.
            try (RawClient refused = RawClient.connect(address)) {
                assertThat(refused.isEnded()).isTrue();
            }
            late.add(served);
            for (RawClient client : late) {
                client.request(NbdProtocol.CMD_READ, 1, 0, 4096);
                assertThat(client.reply(4096)).isEqualTo(1);
                client.close();
            }
        } finally {
            server.close(Duration.ofSeconds(10)).join();
            assertThat(server.connectionCount()).isZero();
            loops.close();
        }
    }

    /** Offers half a million exports, and counts how many it was asked for. */
    private static final class Many implements ExportCatalog {
        private static final int COUNT = 500_000;
        private final AtomicInteger told = new AtomicInteger();

        @Override
        public CompletableFuture<ExportCatalog.Page> list(String after) {
            return ExportCatalog.Page.only(
                    IntStream.range(0, COUNT)
                            .peek(i -> told.incrementAndGet())
                            .mapToObj(
                                    i ->
                                            new ExportDescription(
                                                    "volume-" + i, 4096, false, "", List.of(), 1))
                            .iterator());
        }

        @Override
        public CompletableFuture<Optional<ExportDescription>> describe(String name) {
            return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletableFuture<NbdExport> open(String name) {
            throw new IllegalStateException(name);
        }
    }

    @Test
    @Tag("slow")
    void aListIsMadeAsFastAsItsReaderReads() throws IOException {
        EventLoops loops = EventLoops.start("nbd", 1);
        Many many = new Many();
        NbdServer server = new NbdServer(many, NbdLimits.DEFAULT, loops);
        try (RawClient client = RawClient.connect(server.listen(new NbdAddress.Tcp("::1", 0)))) {
            client.in.readFully(new byte[18]);
            client.out.writeInt(NbdProtocol.FLAG_C_FIXED_NEWSTYLE);
            client.out.write(
                    SessionClient.bytesOf(SessionClient.optionBytes(NbdProtocol.OPT_LIST)));
            client.in.readFully(new byte[20 + 4 + "volume-0".length()]);
            // Until the socket is full, with what its buffers take.
            AtomicInteger before = new AtomicInteger(-1);
            await().pollInterval(Duration.ofMillis(500))
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> before.getAndSet(many.told.get()) == many.told.get());
            assertThat(many.told.get()).isLessThan(Many.COUNT / 2);
            DataInputStream in = new DataInputStream(new BufferedInputStream(client.in, 1 << 20));
            for (int i = 1; i < Many.COUNT; i++) {
                in.readFully(new byte[20 + 4 + ("volume-" + i).length()]);
            }
            assertThat(in.readLong()).isEqualTo(NbdProtocol.OPTION_REPLY_MAGIC);
            assertThat(in.readInt()).isEqualTo(NbdProtocol.OPT_LIST);
            assertThat(in.readInt()).isEqualTo(NbdProtocol.REP_ACK);
        } finally {
            server.close(Duration.ofSeconds(10)).join();
            loops.close();
        }
    }

    @Test
    void informationThatIsAskedForAgainAndAgainIsToldOnce() {
        try (SessionClient client = new SessionClient(catalog)) {
            client.handshake();
            int[] names = new int[30_000];
            java.util.Arrays.fill(names, NbdProtocol.INFO_NAME);
            client.option(NbdProtocol.OPT_INFO, SessionClient.info("disk", names));
            assertThat(client.unseenBytes()).isLessThan(200);
        }
    }

    @Test
    void onlySoManyContextsAreSelectedThatAStatusStaysCheap() {
        catalog.setBitmaps(
                IntStream.range(0, 100).mapToObj(i -> new DirtyBitmap("s" + i, i)).toList());
        try (SessionClient client = new SessionClient(catalog)) {
            client.handshake();
            client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
            client.optionReply();
            String[] all =
                    IntStream.range(0, 100)
                            .mapToObj(i -> "qemu:dirty-bitmap:s" + i)
                            .toArray(String[]::new);
            client.option(NbdProtocol.OPT_SET_META_CONTEXT, SessionClient.metaContext("disk", all));
            assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ERR_TOO_BIG);
        }
    }
}
