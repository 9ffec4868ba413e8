package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.nbd.ExportDescription.DirtyBitmap;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DirtyBitmapTest {
    private static final long SIZE_BYTES = 64L << 20;
    private static final int LIST = NbdProtocol.OPT_LIST_META_CONTEXT;
    private static final int SET = NbdProtocol.OPT_SET_META_CONTEXT;

    private final SparseVolume volume = new SparseVolume("disk", SIZE_BYTES);
    private final FixedCatalog catalog = new FixedCatalog(volume);
    private final SessionClient client = new SessionClient(catalog);

    @AfterEach
    void everyHoldIsGivenBack() {
        client.close();
        assertThat(catalog.holds()).isEmpty();
    }

    private void begin(DirtyBitmap... bitmaps) {
        catalog.setBitmaps(List.of(bitmaps));
        client.handshake();
        client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ACK);
    }

    /** The contexts that the server answers, each as its id and name. */
    private List<String> contexts(int option, String... queries) {
        client.option(option, SessionClient.metaContext("disk", queries));
        List<String> contexts = new ArrayList<>();
        SessionClient.OptionReply reply = client.optionReply();
        while (reply.type() == NbdProtocol.REP_META_CONTEXT) {
            ByteBuf body = reply.bytes();
            contexts.add(body.readInt() + " " + body.toString(StandardCharsets.UTF_8));
            reply = client.optionReply();
        }
        assertThat(reply.type()).isEqualTo(NbdProtocol.REP_ACK);
        return contexts;
    }

    private void go() {
        client.option(NbdProtocol.OPT_GO, SessionClient.info("disk"));
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_INFO);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ACK);
    }

    private static String statusOf(SessionClient.Reply reply) {
        assertThat(reply.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_BLOCK_STATUS);
        ByteBuf payload = Unpooled.wrappedBuffer(reply.payload());
        StringBuilder text = new StringBuilder().append(payload.readInt()).append(':');
        while (payload.isReadable()) {
            text.append(' ').append(payload.readUnsignedInt() / 4096);
            text.append('/').append(payload.readInt());
        }
        return text.toString();
    }

    @Test
    void wildcardsListBitmapsAndSelectNone() {
        begin(new DirtyBitmap("sunday", 7), new DirtyBitmap("monday", 9));
        String sunday = "0 qemu:dirty-bitmap:sunday";
        String monday = "0 qemu:dirty-bitmap:monday";
        String depth = "0 qemu:allocation-depth";
        assertThat(contexts(LIST)).containsExactly("0 base:allocation", depth, sunday, monday);
        assertThat(contexts(LIST, "qemu:")).containsExactly(depth, sunday, monday);
        assertThat(contexts(LIST, "qemu:dirty-bitmap:")).containsExactly(sunday, monday);
        assertThat(contexts(LIST, "qemu:dirty-bitmap:monday", "base:"))
                .containsExactly("0 base:allocation", monday);
        assertThat(contexts(LIST, "qemu:dirty-bitmap:mon", "qemu:allocation")).isEmpty();
        assertThat(contexts(SET, "qemu:", "qemu:dirty-bitmap:", "base:")).isEmpty();
        assertThat(contexts(SET, "qemu:dirty-bitmap:monday"))
                .containsExactly("1 qemu:dirty-bitmap:monday");
    }

    @Test
    void aBitmapTellsWhatChangedSinceItsSnapshot() {
        volume.write(0, Unpooled.wrappedBuffer(filled(4 * 4096, 1)));
        volume.takeSnapshot(7);
        volume.write(4096, Unpooled.wrappedBuffer(filled(4096, 2)));
        volume.discard(3 * 4096, 4096);
        volume.write(8 * 4096, Unpooled.wrappedBuffer(filled(4096, 2)));
        begin(new DirtyBitmap("sunday", 7));
        assertThat(contexts(SET, "qemu:dirty-bitmap:sunday")).hasSize(1);
        go();
        assertThat(statusOf(client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 10 * 4096)))
                .isEqualTo("1: 1/0 1/1 1/0 1/1 4/0 1/1 1/0");
    }

    @Test
    void theDepthTellsWhatWasWrittenSinceTheNewestSnapshot() {
        volume.write(0, Unpooled.wrappedBuffer(filled(4 * 4096, 1)));
        volume.takeSnapshot(7);
        volume.write(4096, Unpooled.wrappedBuffer(filled(4096, 2)));
        volume.discard(3 * 4096, 4096);
        volume.write(8 * 4096, Unpooled.wrappedBuffer(filled(4096, 2)));
        begin();
        assertThat(contexts(SET, "qemu:allocation-depth")).hasSize(1);
        go();
        assertThat(statusOf(client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 10 * 4096)))
                .isEqualTo("1: 1/2 1/1 1/2 5/0 1/1 1/0");
    }

    @Test
    void severalContextsAreAnsweredWithAChunkEach() {
        volume.write(0, Unpooled.wrappedBuffer(filled(4096, 1)));
        volume.takeSnapshot(7);
        volume.write(2 * 4096, Unpooled.wrappedBuffer(filled(4096, 1)));
        begin(new DirtyBitmap("sunday", 7));
        assertThat(contexts(SET, "qemu:dirty-bitmap:sunday", "base:allocation"))
                .containsExactly("1 base:allocation", "2 qemu:dirty-bitmap:sunday");
        go();
        client.request(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 4 * 4096);
        assertThat(statusOf(client.chunk(false))).isEqualTo("1: 1/0 1/3 1/0 1/3");
        assertThat(statusOf(client.chunk(true))).isEqualTo("2: 2/0 1/1 1/0");
        client.request(NbdProtocol.CMD_BLOCK_STATUS, NbdProtocol.CMD_FLAG_REQ_ONE, 0, 4 * 4096);
        assertThat(statusOf(client.chunk(false))).isEqualTo("1: 1/0");
        assertThat(statusOf(client.chunk(true))).isEqualTo("2: 2/0");
    }

    @Test
    void aSnapshotTakenAMomentAgoIsAskedForAnew() {
        begin();
        catalog.setUnseenBitmaps(List.of(new DirtyBitmap("now", 8)));
        assertThat(contexts(LIST, "qemu:dirty-bitmap:")).isEmpty();
        assertThat(contexts(SET, "qemu:dirty-bitmap:now"))
                .containsExactly("1 qemu:dirty-bitmap:now");
    }

    /** A backup fails then, and not the guest that may use the same session. */
    @Test
    void theExportOutlivesTheSnapshotThatItIsComparedWith() {
        volume.takeSnapshot(7);
        begin(new DirtyBitmap("sunday", 7));
        assertThat(contexts(SET, "qemu:dirty-bitmap:sunday")).hasSize(1);
        go();
        volume.deleteSnapshot(7);
        assertThat(client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 4096).errno())
                .isEqualTo(NbdErrno.EIO.number());
        assertThat(client.write(0, (byte) 1).errno()).isZero();
    }

    private static byte[] filled(int length, int value) {
        byte[] bytes = new byte[length];
        Arrays.fill(bytes, (byte) value);
        return bytes;
    }
}
