package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.protocol.ErrorCode;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Bytes that go ahead of a reply leave the stream of replies whole, and every probe ends. */
class ClientProbeTest extends SessionOnSparseVolume {
    private final SlowSocket socket = new SlowSocket();

    @ParameterizedTest
    @EnumSource
    void anyReplyCanFollow(HeaderStyle style) {
        if (style == HeaderStyle.EXTENDED) {
            client.enterExtended("disk", "base:allocation");
            requireAnswerAfterProbes(NbdProtocol.CMD_BLOCK_STATUS, 2);
        } else {
            client.enter("disk", style == HeaderStyle.STRUCTURED);
        }
        for (int probes = 1; probes <= Integer.BYTES; probes++) {
            requireAnswerAfterProbes(NbdProtocol.CMD_TRIM, probes);
        }
        assertStillServes();
    }

    /** Its own reply is the next one, so no further byte could ever go ahead. */
    @Test
    void newSessionsDoNotUseUpTheBytesThatAWaitingWriteNeeds() {
        client.enter("disk", false).channel.pipeline().addFirst(socket);
        volume.hold();
        volume.failWith(ErrorCode.TIMEOUT);
        client.request(READ, 0, 0, 32 << 20);
        client.request(READ, 0, 0, 32 << 20);
        client.request(WRITE, 0, 0, 5 << 20, new byte[5 << 20]);
        client.request(READ, 0, 0, 1);
        assertThat(volume.heldCount()).isEqualTo(2);
        socket.stick();
        CompletableFuture<Void> before = newSessions();
        volume.releaseOldest();
        volume.releaseOldest();
        client.runPending();
        assertThat(volume.heldCount()).as("the write has its memory").isOne();

        CompletableFuture<Void> mayWrite = catalog.newestClient().confirm();
        CompletableFuture<Void> after = newSessions();
        socket.flow();
        letProbesLook();
        assertThat(mayWrite).isCompleted();

        volume.releaseAll();
        letProbesLook();
        assertThat(CompletableFuture.allOf(before, after)).isCompleted();
    }

    @Test
    void aByteThatWasSentBeforeTheQuestionProvesNothing() {
        client.enter("disk", false).channel.pipeline().addFirst(socket);
        client.channel.freezeTime();
        volume.hold();
        client.request(READ, 0, 0, 1);
        socket.stick();
        catalog.newestClient().confirm();
        client.runPending();
        socket.flow();
        socket.stick();
        CompletableFuture<Void> there = catalog.newestClient().confirm();
        letProbesLook();
        assertThat(there).isNotDone();
        socket.flow();
        letProbesLook();
        assertThat(there).isCompleted();
    }

    /** Other connections' writes to the same bytes wait behind the one that asks. */
    @Test
    void aClientWhoseSocketStaysFullIsClosed() {
        Duration minute = Duration.ofMinutes(1);
        NbdLimits limits =
                new NbdLimits(
                        1,
                        8,
                        8 << 10,
                        minute,
                        8,
                        32 << 20,
                        128 << 20,
                        Duration.ofMillis(1),
                        minute);
        try (SessionClient deaf =
                new SessionClient(catalog, limits, NbdSession.newBudget(limits), socket)) {
            NbdSession session = deaf.enter("disk", false).channel.pipeline().get(NbdSession.class);
            volume.hold();
            socket.stick();
            deaf.request(NbdProtocol.CMD_TRIM, 0, 0, 4096);
            CompletableFuture<Void> there = catalog.newestClient().confirm();
            await().pollInSameThread()
                    .untilAsserted(
                            () -> {
                                session.closeIfStalled(false);
                                deaf.runPending();
                                assertThat(there).isCompletedExceptionally();
                            });
            socket.flow();
            volume.releaseAll();
        }
    }

    /** More of them than bytes can go ahead. */
    private CompletableFuture<Void> newSessions() {
        return CompletableFuture.allOf(
                Stream.generate(() -> NbdExport.settled(catalog.holds()))
                        .limit(2 * Integer.BYTES)
                        .toArray(CompletableFuture<?>[]::new));
    }

    private void letProbesLook() {
        for (int i = 0; i < 20; i++) {
            client.channel.advanceTimeBy(1, TimeUnit.SECONDS);
            client.runPending();
        }
    }

    private void requireAnswerAfterProbes(int type, int probes) {
        volume.hold();
        long cookie = client.request(type, 0, 0, 4096);
        for (int i = 0; i < probes; i++) {
            CompletableFuture<Void> there = catalog.newestClient().confirm();
            client.runPending();
            assertThat(there).isCompleted();
        }
        assertThat(client.unseenBytes()).isEqualTo(probes);
        volume.releaseAll();
        assertThat(client.reply().cookie()).isEqualTo(cookie);
    }
}
