package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and their replies: what is served, what is refused, and in which form. */
class TransmissionTest extends SessionOnSparseVolume {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void whatIsWrittenIsRead(boolean structured) {
        client.enter("disk", structured);
        assertThat(client.write(4000, bytes(10_000, 7)).errno()).isZero();
        assertThat(client.read(4000, 10_000)).isEqualTo(bytes(10_000, 7));
        assertThat(client.read(3999, 2)).containsExactly(0, 7);
        assertThat(client.read(13_999, 2)).containsExactly(7, 0);
    }

    @Test
    void readsAreAnsweredInTheFormThatWasAgreed() {
        client.enter("disk", true);
        client.write(0, (byte) 1);
        long cookie = client.request(READ, NbdProtocol.CMD_FLAG_DF, 0, 4096);
        SessionClient.Reply reply = client.reply();
        assertThat(reply.cookie()).isEqualTo(cookie);
        assertThat(reply.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_OFFSET_DATA);
        assertThat(client.write(0, (byte) 1).isSimple()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0,4711", "268435456,1", "0,33554433", "-1,1", "-9223372036854775808,512"})
    void evenARefusedReadIsStructuredOnceAgreed(long offset, long lengthOrFlags) {
        client.enter("disk", true);
        int flags = lengthOrFlags == 4711 ? NbdProtocol.CMD_FLAG_REQ_ONE : 0;
        SessionClient.Reply reply = client.call(READ, flags, offset, lengthOrFlags);
        assertThat(reply.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_ERROR);
        assertThat(reply.errno()).isNotZero();
        assertThat(reply.payload()).isNotEmpty();
        assertStillServes();
    }

    @Test
    void aFailedReadIsStructuredOnceAgreed() {
        client.enter("disk", true);
        volume.failWith(ErrorCode.CHECKSUM_MISMATCH);
        SessionClient.Reply reply = client.call(READ, 0, 0, 4096);
        assertThat(reply.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_ERROR);
        assertRefused(reply, NbdErrno.EIO);
        assertThat(new String(reply.payload(), StandardCharsets.UTF_8))
                .isEqualTo("CHECKSUM_MISMATCH: made to fail");
        volume.failWith(ErrorCode.OK);
        assertStillServes();
    }

    /** Offsets and lengths are unsigned: added up, these wrap around to something small. */
    @ParameterizedTest
    @CsvSource({
        "-512, 1024",
        "-1, 1",
        "-4294967296, 4294967295",
        "9223372036854775807, 4096",
        "-9223372036854775808, 4096",
        "268435455, 2",
        "268435457, 0"
    })
    void whatLiesOutsideTheExportIsRefused(long offset, long length) {
        client.enter("disk", true);
        assertRefused(client.call(NbdProtocol.CMD_TRIM, 0, offset, length), NbdErrno.EINVAL);
        assertRefused(
                client.call(NbdProtocol.CMD_WRITE_ZEROES, 0, offset, length), NbdErrno.ENOSPC);
        assertRefused(client.call(NbdProtocol.CMD_CACHE, 0, offset, length), NbdErrno.EINVAL);
        assertRefused(
                client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, offset, length), NbdErrno.EINVAL);
        if (length <= NbdProtocol.MAX_PAYLOAD_BYTES) {
            assertRefused(client.call(READ, 0, offset, length), NbdErrno.EINVAL);
            assertRefused(
                    client.call(WRITE, 0, offset, length, new byte[(int) length]), NbdErrno.ENOSPC);
        }
        assertThat(volume.calls()).isEmpty();
        assertStillServes();
    }

    @Test
    void theLastByteIsWithinTheExport() {
        client.enter("disk", false);
        assertThat(client.write(SIZE_BYTES - 1, (byte) 9).errno()).isZero();
        assertThat(client.read(SIZE_BYTES - 1, 1)).containsExactly(9);
        assertThat(client.read(SIZE_BYTES, 0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void emptyRequestsSucceed(boolean structured) {
        client.enter("disk", structured);
        assertThat(client.read(0, 0)).isEmpty();
        assertThat(client.call(WRITE, 0, 0, 0).errno()).isZero();
        assertThat(client.call(NbdProtocol.CMD_TRIM, 0, 0, 0).errno()).isZero();
        assertThat(client.call(NbdProtocol.CMD_WRITE_ZEROES, 0, 0, 0).errno()).isZero();
        assertThat(client.call(NbdProtocol.CMD_CACHE, 0, 0, 0).errno()).isZero();
        assertStillServes();
    }

    @Test
    void aWriteThatIsTooLargeIsReadToItsEndAndRefused() {
        client.enter("disk", true);
        int length = NbdProtocol.MAX_PAYLOAD_BYTES + 1;
        client.send(SessionClient.requestBytes(WRITE, 0, 5, 0, length));
        assertThat(client.unseenBytes()).isZero();
        ByteBuf piece = Unpooled.wrappedBuffer(new byte[1 << 20]);
        for (int i = 0; i < 32; i++) {
            client.send(piece.retainedDuplicate());
        }
        assertThat(client.unseenBytes()).isZero();
        client.send(Unpooled.wrappedBuffer(new byte[1]));
        assertRefused(client.reply(), NbdErrno.EINVAL);
        assertThat(volume.calls()).isEmpty();
        assertStillServes();
    }

    @Test
    void aReadThatIsTooLargeIsRefused() {
        client.enter("disk", true);
        assertRefused(client.call(READ, 0, 0, (32 << 20) + 1), NbdErrno.EOVERFLOW);
        assertStillServes();
    }

    @Test
    void aReadThatIsTooLargeIsInvalidInSimpleReplies() {
        client.enter("disk", false);
        assertRefused(client.call(READ, 0, 0, (32 << 20) + 1), NbdErrno.EINVAL);
        assertStillServes();
    }

    @Test
    void theLargestRequestsAreServed() {
        client.enter("disk", true);
        byte[] data = bytes(NbdProtocol.MAX_PAYLOAD_BYTES, 3);
        assertThat(client.call(WRITE, 0, 11, data.length, data).errno()).isZero();
        assertThat(client.read(11, data.length)).isEqualTo(data);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 100})
    void theFirstBytesOfARefusedWriteAreNotTakenForRequests(int length) {
        client.enter("disk", false);
        byte[] payload =
                length < 28
                        ? new byte[length]
                        : SessionClient.bytesOf(
                                SessionClient.requestBytes(WRITE, 0, 666, 0, 72, bytes(72, 0x66)));
        assertRefused(
                client.call(WRITE, NbdProtocol.CMD_FLAG_DF, 0, payload.length, payload),
                NbdErrno.EINVAL);
        assertStillServes();
        assertThat(client.read(0, 100)).doesNotContain(0x66);
    }

    @Test
    void anUnknownCommandIsInvalid() {
        client.enter("disk", true);
        assertRefused(client.call(77, 0, 0, 512), NbdErrno.EINVAL);
        assertStillServes();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 4, 5, 6, 7})
    void fuaIsAcceptedAndUnknownFlagsAreRefusedOnEveryCommand(int type) {
        client.enter("disk", true);
        long length = type == NbdProtocol.CMD_FLUSH ? 0 : 8;
        byte[] payload = type == WRITE ? new byte[8] : new byte[0];
        assertThat(client.call(type, NbdProtocol.CMD_FLAG_FUA, 0, length, payload).errno())
                .isZero();
        assertRefused(client.call(type, 1 << 9, 0, length, payload), NbdErrno.EINVAL);
        assertStillServes();
    }

    @Test
    void aVolumeThatGrowsIsLargerForOpenConnectionsToo() {
        client.enter("disk", true);
        assertRefused(client.write(SIZE_BYTES, (byte) 1), NbdErrno.ENOSPC);
        volume.resize(2 * SIZE_BYTES);
        assertThat(client.write(SIZE_BYTES, (byte) 1).errno()).isZero();
        assertThat(client.read(SIZE_BYTES, 1)).containsExactly(1);
    }

    @Test
    void dontFragmentNeedsStructuredReplies() {
        client.enter("disk", false);
        assertRefused(client.call(READ, NbdProtocol.CMD_FLAG_DF, 0, 8), NbdErrno.EINVAL);
    }

    @Test
    void aReadOnlyExportRefusesChangesAndReadsTheirPayload() {
        client.enter("frozen", true);
        assertRefused(client.write(0, bytes(5000, 1)), NbdErrno.EPERM);
        assertRefused(client.call(NbdProtocol.CMD_TRIM, 0, 0, 4096), NbdErrno.EPERM);
        assertRefused(client.call(NbdProtocol.CMD_WRITE_ZEROES, 0, 0, 4096), NbdErrno.EPERM);
        assertThat(client.read(0, 16)).isEqualTo(new byte[16]);
        assertThat(client.call(NbdProtocol.CMD_FLUSH, 0, 0, 0).errno()).isZero();
    }

    @Test
    void flushReachesTheVolumeWhateverItsRange() {
        client.enter("disk", true);
        assertThat(client.call(NbdProtocol.CMD_FLUSH, 0, 0, 0).errno()).isZero();
        assertThat(client.call(NbdProtocol.CMD_FLUSH, 0, SIZE_BYTES, 512).errno()).isZero();
        assertThat(volume.calls()).containsExactly("flush", "flush");
    }

    @Test
    void cacheReadsAheadInSteps() {
        client.enter("disk", true);
        assertThat(client.call(NbdProtocol.CMD_CACHE, 0, 5, (2 << 20) + 1).errno()).isZero();
        assertThat(volume.calls())
                .containsExactly("read 5 1048576", "read 1048581 1048576", "read 2097157 1");
    }

    @Test
    void repliesComeInTheOrderOfCompletion() {
        client.enter("disk", true);
        volume.hold();
        long first = client.request(READ, 0, 0, 16);
        long second = client.request(WRITE, 0, 50, 1, (byte) 1);
        long third = client.request(READ, 0, 32, 16);
        assertThat(client.unseenBytes()).isZero();
        volume.releaseNewest();
        assertThat(client.reply().cookie()).isEqualTo(third);
        volume.releaseNewest();
        assertThat(client.reply().cookie()).isEqualTo(second);
        volume.releaseNewest();
        assertThat(client.reply().cookie()).isEqualTo(first);
    }

    @ParameterizedTest
    @CsvSource({
        "NO_SPACE, ENOSPC",
        "READ_ONLY, EPERM",
        "OUT_OF_RANGE, ENOSPC",
        "INVALID_ARGUMENT, EINVAL",
        "UNREACHABLE, EIO",
        "UNKNOWN_OUTCOME, EIO",
        "INTERNAL, EIO",
        "DAMAGED_BLOCK, EIO"
    })
    void failuresOfAWriteHaveTheirErrno(ErrorCode code, NbdErrno errno) {
        client.enter("disk", false);
        volume.failWith(code);
        assertRefused(client.write(0, (byte) 1), errno);
        volume.failWith(ErrorCode.OK);
        assertStillServes();
    }
}
