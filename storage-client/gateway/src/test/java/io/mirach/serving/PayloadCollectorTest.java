package io.mirach.serving;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PayloadCollectorTest {
    private static final int RECEIVE_BYTES = 256 << 10;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(false);
    private final PayloadCollector collector = new PayloadCollector(allocator);

    /** Returns whether the receive buffer is still in use. */
    private boolean receive(int lengthBytes) {
        ByteBuf in = allocator.buffer(RECEIVE_BYTES).writeZero(lengthBytes);
        collector.take(in);
        return !in.release();
    }

    @ParameterizedTest
    @CsvSource({"4096, 4096, 1", "65536, 20000, 20000", "1048576, 1, 16384"})
    void aPayloadHoldsLittleMoreThanItsLength(int lengthBytes, int evenBytes, int oddBytes) {
        collector.expect(lengthBytes);
        for (int i = 0; !collector.isComplete(); i++) {
            receive(i % 2 == 0 ? evenBytes : oddBytes);
        }
        ByteBuf payload = collector.complete();
        assertThat(payload.readableBytes()).isEqualTo(lengthBytes);
        assertThat(allocator.metric().usedHeapMemory()).isLessThanOrEqualTo(lengthBytes * 4L / 3);
        payload.release();
    }

    @Test
    void aFullReceiveBufferIsNotCopied() {
        collector.expect(1 << 20);
        assertThat(receive(RECEIVE_BYTES)).isTrue();
        collector.release();
    }
}
