package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests that make holes, and the one that tells where they are. */
class HolesTest extends SessionOnSparseVolume {
    @Test
    void trimLeavesTheEdgesAlone() {
        client.enter("disk", true);
        client.write(0, bytes(4 * 4096, 5));
        assertThat(client.call(NbdProtocol.CMD_TRIM, 0, 100, 3 * 4096).errno()).isZero();
        assertThat(client.read(0, 4096)).isEqualTo(bytes(4096, 5));
        assertThat(client.read(4096, 8192)).isEqualTo(new byte[8192]);
        assertThat(client.read(3 * 4096, 4096)).isEqualTo(bytes(4096, 5));
        client.call(NbdProtocol.CMD_TRIM, 0, 1, 4095);
        client.call(NbdProtocol.CMD_TRIM, 0, 3 * 4096, 4095);
        assertThat(volume.allocatedBlocks()).isEqualTo(2);
    }

    @Test
    void writeZeroesZeroesExactlyItsRange() {
        client.enter("disk", true);
        client.write(0, bytes(3 * 4096, 5));
        assertThat(client.call(NbdProtocol.CMD_WRITE_ZEROES, 0, 100, 8192).errno()).isZero();
        assertThat(client.read(99, 2)).containsExactly(5, 0);
        assertThat(client.read(8291, 2)).containsExactly(0, 5);
        assertThat(volume.allocatedBlocks()).isEqualTo(2);
    }

    @Test
    void noHoleKeepsTheZeroesAllocated() {
        client.enter("disk", true);
        client.call(NbdProtocol.CMD_WRITE_ZEROES, NbdProtocol.CMD_FLAG_NO_HOLE, 0, 8192);
        assertThat(volume.calls()).containsExactly("zero 0 8192 keep");
        assertThat(volume.allocatedBlocks()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        // flags besides FAST_ZERO, offset, length, whether it is fast
        "0, 0, 4096, true",
        "0, 100, 8192, true",
        "0, 0, 268435456, true",
        "0, 1, 4096, false",
        "0, 4095, 4097, true",
        "0, 0, 512, false",
        "2, 0, 1048576, false"
    })
    void fastZeroIsRefusedWhereItIsNoFasterThanWriting(
            int flags, long offset, long length, boolean fast) {
        client.enter("disk", true);
        SessionClient.Reply reply =
                client.call(
                        NbdProtocol.CMD_WRITE_ZEROES,
                        flags | NbdProtocol.CMD_FLAG_FAST_ZERO,
                        offset,
                        length);
        assertRefused(reply, fast ? NbdErrno.OK : NbdErrno.ENOTSUP);
        assertThat(volume.calls()).hasSize(fast ? 1 : 0);
    }

    @Test
    void blockStatusNeedsItsContext() {
        client.enter("disk", false);
        assertRefused(client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 4096), NbdErrno.EINVAL);
        assertStillServes();
    }

    @Test
    void blockStatusOfNothingIsInvalid() {
        client.enter("disk", true);
        assertRefused(client.call(NbdProtocol.CMD_BLOCK_STATUS, 0, 0, 0), NbdErrno.EINVAL);
    }

    @Test
    void blockStatusCoversAnUnalignedRangeExactly() {
        client.enter("disk", true);
        client.write(2 * 4096, bytes(4096, 1));
        client.write(5 * 4096, bytes(8192, 1));
        assertThat(status(0, 100, 7 * 4096))
                .isEqualTo("8092 hole, 4096 data, 8192 hole, 8192 data, 100 hole");
        assertThat(status(0, 2 * 4096 + 7, 10)).isEqualTo("10 data");
        assertThat(status(0, 2 * 4096 - 1, 2)).isEqualTo("1 hole, 1 data");
        assertThat(status(0, 0, SIZE_BYTES))
                .isEqualTo(
                        "8192 hole, 4096 data, 8192 hole, 8192 data, "
                                + (SIZE_BYTES - 7 * 4096)
                                + " hole");
        int one = NbdProtocol.CMD_FLAG_REQ_ONE;
        assertThat(status(one, 100, 7 * 4096)).isEqualTo("8092 hole");
        assertThat(status(one, 2 * 4096 + 1, 4096)).isEqualTo("4095 data");
        assertThat(status(one, 7 * 4096, 4096)).isEqualTo("4096 hole");
    }

    private String status(int flags, long offset, long length) {
        SessionClient.Reply reply =
                client.call(NbdProtocol.CMD_BLOCK_STATUS, flags, offset, length);
        assertThat(reply.chunkType()).isEqualTo(NbdProtocol.REPLY_TYPE_BLOCK_STATUS);
        ByteBuf payload = Unpooled.wrappedBuffer(reply.payload());
        assertThat(payload.readInt()).isEqualTo(1);
        StringBuilder text = new StringBuilder();
        while (payload.isReadable()) {
            text.append(text.isEmpty() ? "" : ", ").append(payload.readUnsignedInt());
            text.append(payload.readInt() == 3 ? " hole" : " data");
        }
        return text.toString();
    }
}
