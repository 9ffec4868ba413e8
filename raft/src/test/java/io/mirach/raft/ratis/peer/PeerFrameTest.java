package io.mirach.raft.ratis.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class PeerFrameTest {
    @Test
    void aRefusedBacklogHasTheBytesOfItsFirstRelease() {
        byte[] released =
                "java.io.IOException: no disk space to catch up by the log".getBytes(UTF_8);

        assertThat(body(new BacklogRefusedException())).isEqualTo(released);
        assertThat(PeerFrame.failure(released)).isInstanceOf(BacklogRefusedException.class);
    }

    @Test
    void aFailureThatQuotesThatRefusalIsAnOrdinaryOne() {
        IOException quoting = new IOException("disk-1: no disk space to catch up by the log");

        assertThat(PeerFrame.failure(body(quoting)))
                .isExactlyInstanceOf(PeerLink.PeerFailedException.class)
                .hasMessage(quoting.toString());
    }

    private static byte[] body(IOException failure) {
        ByteBuf frame = PeerFrame.failed(ByteBufAllocator.DEFAULT, 1, failure);
        try {
            return ByteBufUtil.getBytes(frame.skipBytes(PeerFrame.HEADER_BYTES));
        } finally {
            frame.release();
        }
    }
}
