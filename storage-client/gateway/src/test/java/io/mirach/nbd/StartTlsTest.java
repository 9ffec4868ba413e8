package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * STARTTLS as far as the handshake goes; real clients speak TLS itself in {@code ClosedClusterIT}.
 */
class StartTlsTest {
    private final Door door = new Door();
    private final EmbeddedChannel channel =
            new EmbeddedChannel(
                    new NbdSession(
                            NbdLimits.DEFAULT, NbdSession.newBudget(NbdLimits.DEFAULT), door));

    private static final class Door implements Reception {
        boolean strict;
        boolean started;

        @Override
        public ExportCatalog catalog() {
            return new FixedCatalog(new SparseVolume("disk", 1 << 20));
        }

        @Override
        public boolean offersTls() {
            return true;
        }

        @Override
        public boolean needsTls() {
            return strict && !started;
        }

        @Override
        public void startTls() {
            started = true;
        }
    }

    @BeforeEach
    void greet() {
        channel.releaseOutbound();
        channel.writeInbound(Unpooled.copyInt(NbdProtocol.FLAG_C_FIXED_NEWSTYLE));
    }

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private static ByteBuf option(int number) {
        return Unpooled.buffer().writeLong(NbdProtocol.IHAVEOPT).writeInt(number).writeInt(0);
    }

    /** The type of the first reply. */
    private int ask(int number) {
        channel.writeInbound(option(number));
        ByteBuf reply = channel.readOutbound();
        int type = reply.getInt(12);
        reply.release();
        channel.releaseOutbound();
        return type;
    }

    @Test
    void whereItIsNeededNothingIsToldBeforeIt() {
        door.strict = true;
        for (int number :
                List.of(
                        NbdProtocol.OPT_LIST,
                        NbdProtocol.OPT_GO,
                        NbdProtocol.OPT_STRUCTURED_REPLY,
                        999)) {
            assertThat(ask(number)).isEqualTo(NbdProtocol.REP_ERR_TLS_REQD);
        }
        assertThat(ask(NbdProtocol.OPT_STARTTLS)).isEqualTo(NbdProtocol.REP_ACK);
        assertThat(ask(NbdProtocol.OPT_STARTTLS)).isEqualTo(NbdProtocol.REP_ERR_INVALID);
        assertThat(ask(NbdProtocol.OPT_LIST)).isEqualTo(NbdProtocol.REP_SERVER);
    }

    @Test
    void theOldestWayToNameAnExportIsNoWayAroundIt() {
        door.strict = true;
        channel.writeInbound(
                Unpooled.buffer()
                        .writeLong(NbdProtocol.IHAVEOPT)
                        .writeInt(NbdProtocol.OPT_EXPORT_NAME)
                        .writeInt(4)
                        .writeBytes("disk".getBytes(StandardCharsets.US_ASCII)));

        assertThat(channel.isOpen()).isFalse();
        assertThat(channel.outboundMessages()).isEmpty();
    }

    @Test
    void whatWasAgreedInPlainTextIsForgotten() {
        ask(NbdProtocol.OPT_EXTENDED_HEADERS);
        assertThat(ask(NbdProtocol.OPT_STRUCTURED_REPLY))
                .isEqualTo(NbdProtocol.REP_ERR_EXT_HEADER_REQD);
        ask(NbdProtocol.OPT_STARTTLS);

        assertThat(ask(NbdProtocol.OPT_STRUCTURED_REPLY)).isEqualTo(NbdProtocol.REP_ACK);
    }

    @Test
    void bytesBehindItCloseTheConnection() {
        channel.writeInbound(
                option(NbdProtocol.OPT_STARTTLS).writeBytes(option(NbdProtocol.OPT_LIST)));

        assertThat(channel.isOpen()).isFalse();
        assertThat(door.started).isFalse();
    }
}
