package io.mirach.nbd;

import static io.mirach.nbd.SessionOnSparseVolume.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.testing.SparseVolume;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and replies with 64-bit lengths, and reads that tell their holes. */
class ExtendedHeadersTest {
    private static final long SIZE_BYTES = 64L << 30;
    private static final int MIB = 1 << 20;
    private static final int PAYLOAD = NbdProtocol.CMD_FLAG_PAYLOAD_LEN;

    private final SparseVolume volume = new SparseVolume("disk", SIZE_BYTES);
    private final FixedCatalog catalog = new FixedCatalog(volume);
    private final SessionClient client = new SessionClient(catalog);

    @AfterEach
    void close() {
        client.close();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void everyReplyComesInAChunkWithTheOffsetOfItsRequest() {
        client.enterExtended("disk");
        SessionClient.Reply written = client.write(8192, bytes(4096, 3));
        assertThat(written.isSimple()).isFalse();
        assertThat(written.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_NONE);
        assertThat(client.read(8191, 4098)[0]).isZero();
        assertThat(client.read(8192, 4096)).isEqualTo(bytes(4096, 3));
        assertThat(client.call(NbdProtocol.CMD_READ, 0, SIZE_BYTES, 1).errno())
                .isEqualTo(NbdErrno.EINVAL.number());
    }

    @Test
    void rangesOfMoreThanFourGibibytesAreZeroedDiscardedAndDescribedAtOnce() {
        client.enterExtended("disk", "base:allocation");
        client.write(5L << 30, bytes(4096, 3));
        client.write(6L << 30, bytes(4096, 3));
        ByteBuf status =
                Unpooled.wrappedBuffer(
                        client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, SIZE_BYTES).payload());
        assertThat(status.readInt()).as("context").isEqualTo(1);
        assertThat(status.readInt()).as("descriptors").isEqualTo(5);
        assertThat(status.readLong()).isEqualTo(5L << 30);
        assertThat(status.readLong()).isEqualTo(3);
        assertThat(status.readLong()).isEqualTo(4096);
        assertThat(status.readLong()).isZero();
        assertThat(status.readableBytes()).isEqualTo(3 * 16);
        assertThat(client.call(NbdProtocol.CMD_TRIM, 0, 0, (6L << 30) - 1).errno()).isZero();
        assertThat(volume.allocatedBlocks()).isEqualTo(1);
        assertThat(client.call(NbdProtocol.CMD_WRITE_ZEROES, 0, 0, SIZE_BYTES).errno()).isZero();
        assertThat(volume.allocatedBlocks()).isZero();
    }

    @Test
    void aLengthBeyondAllMeaningIsRefusedAndNothingElseHappens() {
        client.enterExtended("disk");
        for (long length : new long[] {-1, Long.MIN_VALUE, Long.MAX_VALUE}) {
            for (int type : new int[] {NbdProtocol.CMD_READ, NbdProtocol.CMD_TRIM}) {
                assertThat(client.call(type, 0, 4096, length).errno()).isNotZero();
            }
        }
        assertThat(volume.calls()).isEmpty();
    }

    @Test
    void aPayloadWhereNoneBelongsIsReadAndRefused() {
        client.enterExtended("disk");
        assertThat(client.call(NbdProtocol.CMD_TRIM, PAYLOAD, 0, 100, bytes(100, 1)).errno())
                .isEqualTo(NbdErrno.EINVAL.number());
        assertThat(client.write(0, bytes(10, 1)).errno()).isZero();
    }

    /** libnbd sets the flag, and QEMU does not. */
    @ParameterizedTest
    @ValueSource(ints = {0, PAYLOAD})
    void aWriteHasAPayloadWithOrWithoutTheFlag(int flags) {
        client.enterExtended("disk");
        assertThat(client.call(NbdProtocol.CMD_WRITE, flags, 0, 4096, bytes(4096, 7)).errno())
                .isZero();
        assertThat(client.read(0, 4096)).isEqualTo(bytes(4096, 7));
    }

    @Test
    void whateverItsFlagsTheDataOfAWriteIsNeverTakenForARequest() {
        client.enterExtended("disk");
        byte[] trim =
                SessionClient.bytesOf(
                        SessionClient.extendedRequestBytes(NbdProtocol.CMD_TRIM, 0, 99, 0, MIB));
        for (int bit = 0; bit < 16; bit++) {
            for (long offset : new long[] {0, SIZE_BYTES}) {
                client.call(NbdProtocol.CMD_WRITE, 1 << bit, offset, trim.length, trim);
                client.call(NbdProtocol.CMD_WRITE, 1 << bit | PAYLOAD, offset, trim.length, trim);
            }
        }
        assertThat(volume.calls()).containsOnly("write 0 32");
        assertThat(client.read(0, trim.length)).isEqualTo(trim);
    }

    @Test
    void anErrorIsShortEnoughForQemu() {
        client.enterExtended("disk");
        volume.failWith(ErrorCode.NO_SPACE, "x".repeat(4000));
        assertThat(client.write(0, bytes(8, 1)).payload()).hasSize(512);
    }

    @Test
    void structuredRepliesCannotTakeThePlaceOfExtendedHeaders() {
        client.handshake();
        client.option(NbdProtocol.OPT_EXTENDED_HEADERS, (byte) 1);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ERR_INVALID);
        client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ACK);
        client.option(NbdProtocol.OPT_EXTENDED_HEADERS);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ACK);
        client.option(NbdProtocol.OPT_STRUCTURED_REPLY);
        assertThat(client.optionReply().type()).isEqualTo(NbdProtocol.REP_ERR_EXT_HEADER_REQD);
    }

    @Test
    void aReadTellsItsHolesAndSendsOnlyData() {
        client.enter("disk", true);
        client.write(MIB, bytes(4096, 5));
        client.write(3L * MIB, bytes(4096, 6));
        client.request(NbdProtocol.CMD_READ, 0, 0, 4 * MIB);
        assertThat(client.unseenBytes()).isLessThan(2 * (4096 + 28) + 3 * 32 + 1);
        client.collectUnseen();
        byte[] expected = new byte[4 * MIB];
        Arrays.fill(expected, MIB, MIB + 4096, (byte) 5);
        Arrays.fill(expected, 3 * MIB, 3 * MIB + 4096, (byte) 6);
        assertThat(client.read(0, 4 * MIB)).isEqualTo(expected);
        assertThat(client.read(1, 4 * MIB - 1)).isEqualTo(Arrays.copyOfRange(expected, 1, 4 * MIB));
    }

    @Test
    void aReadThatMayNotBeFragmentedComesInOnePiece() {
        client.enter("disk", true);
        client.write(MIB, bytes(4096, 5));
        client.request(NbdProtocol.CMD_READ, NbdProtocol.CMD_FLAG_DF, 0, 2 * MIB);
        assertThat(client.reply().payload()).hasSize(2 * MIB);
        client.request(NbdProtocol.CMD_READ, NbdProtocol.CMD_FLAG_DF, 0, MIB);
        SessionClient.Reply hole = client.reply();
        assertThat(hole.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_OFFSET_HOLE);
    }
}
