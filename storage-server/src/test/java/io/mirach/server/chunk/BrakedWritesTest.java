package io.mirach.server.chunk;

import static io.mirach.server.chunk.Commands.EXTENT_BYTES;
import static io.mirach.server.chunk.ServedVolume.anyWrite;
import static io.mirach.server.chunk.ServedVolume.await;
import static io.mirach.server.chunk.ServedVolume.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.WriteRequest;
import io.mirach.protocol.data.WriteRequestCodec;
import io.mirach.raft.RefusedException;
import io.mirach.server.ManualClock;
import io.mirach.server.chunk.service.VolumeTimes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** When a group's log is told to let go of a backfill's brake. */
class BrakedWritesTest {
    @RegisterExtension final ManualClock clock = new ManualClock();

    @TempDir Path dir;
    private ServedVolume served;
    private long sequence;

    @BeforeEach
    void open() {
        served =
                new ServedVolume(
                        dir, () -> 0, head -> CompletableFuture.completedFuture(Optional.empty()));
    }

    @AfterEach
    void close() {
        served.log.release();
        served.close();
    }

    private void writeFor(long ms) {
        served.log.hold();
        ByteBuf body = WriteRequestCodec.encode(anyWrite(++sequence), ByteBufAllocator.DEFAULT);
        CompletableFuture<ByteBuf> answer =
                served.service
                        .handlers(VolumeTimes.NONE)
                        .get(Opcode.WRITE)
                        .handle(Caller.anyone(""), body);
        clock.passMs(ms);
        served.log.release();
        await(answer).release();
    }

    private CompletableFuture<Void> writeExtent() {
        WriteRequest write =
                Commands.writeRequest(
                        Commands.identity(0, ++sequence),
                        0,
                        Commands.filled(EXTENT_BYTES, 1),
                        false);
        return served.service.write(write);
    }

    private void beRefusedAfter(long... pausesMs) {
        for (long ms : pausesMs) {
            clock.passMs(ms);
            assertThat(failure(writeExtent())).isEqualTo(ErrorCode.BACK_PRESSURED);
        }
    }

    private void assertTwoSecondsOfRefusalsLetItGo() {
        beRefusedAfter(0, 999, 999, 1);
        assertThat(served.log.hurried).isFalse();
        beRefusedAfter(1);
        assertThat(served.log.hurried).isTrue();
    }

    private void fillTheLog() {
        served.log.refuse(
                new RefusedException(RefusedException.Reason.BACK_PRESSURED, Optional.empty()));
    }

    @Test
    void aWriteThatHasWaitedForTwoSecondsLetsItGo() {
        writeFor(1_999);
        writeFor(1_999);
        assertThat(served.log.hurried).isFalse();
        writeFor(2_000);
        assertThat(served.log.hurried).isTrue();
    }

    @Test
    void twoSecondsOfAFullLogLetItGo() {
        fillTheLog();
        assertTwoSecondsOfRefusalsLetItGo();
    }

    @Test
    void twoSecondsOfTooManyWritesInFlightLetItGo() {
        served.log.hold();
        for (int i = 1; i < ServedVolume.CONFIG.maxWriteBytesInFlight() / EXTENT_BYTES; i++) {
            assertThat(writeExtent()).isNotDone();
        }
        assertTwoSecondsOfRefusalsLetItGo();
    }

    @Test
    void aSecondWithoutARefusalEndsTheSeries() {
        fillTheLog();
        beRefusedAfter(0, 999, 999);
        clock.passMs(1_000);
        assertTwoSecondsOfRefusalsLetItGo();
    }
}
