package io.mirach.nbd;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Test;

/** Whoever ends a session: what is in flight is answered, and the export is given back. */
class SessionEndTest extends SessionOnSparseVolume {
    @Test
    void disconnectAnswersWhatIsInFlightAndNothingAfterIt() {
        client.enter("disk", true);
        volume.hold();
        long read = client.request(READ, 0, 0, 16);
        long write = client.request(WRITE, 0, 0, 4, (byte) 1, (byte) 2, (byte) 3, (byte) 4);
        client.request(NbdProtocol.CMD_DISC, 0, 0, 0);
        client.request(READ, 0, 0, 16);
        assertThat(client.isClosed()).isFalse();
        assertThat(volume.heldCount()).isEqualTo(2);
        volume.releaseNewest();
        assertThat(client.reply().cookie()).isEqualTo(write);
        assertThat(client.isClosed()).isFalse();
        volume.releaseNewest();
        assertThat(client.reply().cookie()).isEqualTo(read);
        assertThat(client.isClosed()).isTrue();
        assertThat(client.unseenBytes()).isZero();
    }

    @Test
    void disconnectWithNothingInFlightClosesAtOnce() {
        client.enter("disk", true);
        client.request(NbdProtocol.CMD_DISC, 0, 0, 0);
        assertThat(client.isClosed()).isTrue();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void anExportIsHeldUntilItsLastRequestCompleted() {
        client.enter("disk", true);
        volume.hold();
        client.request(WRITE, 0, 0, 1, (byte) 1);
        client.close();
        assertThat(catalog.holds()).hasSize(1);
        volume.releaseAll();
        client.channel.runPendingTasks();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void aWriteCutShortByTheEndOfTheConnectionHasNoEffect() {
        client.enter("disk", true);
        client.send(SessionClient.requestBytes(WRITE, 0, 1, 0, 5000, new byte[4999]));
        client.close();
        assertThat(volume.calls()).isEmpty();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void aWrongRequestMagicClosesTheConnection() {
        client.enter("disk", true);
        client.send(Unpooled.wrappedBuffer(new byte[28]));
        assertThat(client.isClosed()).isTrue();
    }

    @Test
    void aFencedVolumeAnswersShutdownAndEndsTheSession() {
        client.enter("disk", true);
        volume.hold();
        client.request(READ, 0, 0, 16);
        client.request(WRITE, 0, 0, 1, (byte) 1);
        volume.fence();
        volume.releaseOldest();
        assertRefused(client.reply(), NbdErrno.ESHUTDOWN);
        assertThat(client.isClosed()).isFalse();
        // Sent before the client learned of it.
        assertRefused(client.write(0, bytes(100, 1)), NbdErrno.ESHUTDOWN);
        volume.releaseOldest();
        assertRefused(client.reply(), NbdErrno.ESHUTDOWN);
        assertThat(client.isClosed()).isTrue();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void aHangUpWaitsForShortRequestsButNotForALongZeroing() {
        volume.resize(1L << 30);
        client.enter("disk", true);
        volume.hold();
        long write = client.request(WRITE, 0, 0, 1, (byte) 1);
        client.request(NbdProtocol.CMD_WRITE_ZEROES, NbdProtocol.CMD_FLAG_NO_HOLE, 4096, 1 << 29);
        catalog.holds().get(0).hangUp("the volume has grown");
        client.channel.runPendingTasks();
        assertThat(client.isClosed()).isFalse();
        volume.releaseOldest();
        assertThat(client.reply().cookie()).isEqualTo(write);
        assertThat(client.isClosed()).isTrue();
        assertThat(catalog.holds()).as("until its step has ended").hasSize(1);
        volume.failWith(ErrorCode.NOT_ATTACHED);
        volume.releaseOldest();
        assertThat(client.unseenBytes()).isZero();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void anEndedExportAnswersWhatIsInFlightAndCloses() {
        client.enter("disk", true);
        volume.hold();
        client.request(READ, 0, 0, 16);
        catalog.holds().get(0).end(new MirachException(ErrorCode.NOT_ATTACHED, "detached"));
        assertThat(client.isClosed()).isFalse();
        volume.releaseOldest();
        assertThat(client.reply().errno()).isZero();
        assertThat(client.isClosed()).isTrue();
    }

    /** A client that reconnects sends again what got no answer; an error it would pass on. */
    @Test
    void whoIsHungUpOnGetsAnswersToWhatCameBeforeAndNoneAfter() {
        client.enter("disk", true);
        volume.hold();
        long before = client.request(READ, 0, 0, 16);
        catalog.holds().get(0).hangUp("resized");
        client.runPending();
        client.request(READ, 0, 0, 16);
        client.send(SessionClient.requestBytes(WRITE, 0, 77, 0, 5000, new byte[1]));
        assertThat(client.isClosed()).isFalse();
        volume.releaseOldest();
        assertThat(client.reply().cookie()).isEqualTo(before);
        assertThat(client.unseenBytes()).isZero();
        assertThat(client.isClosed()).isTrue();
        assertThat(catalog.holds()).isEmpty();
    }

    @Test
    void whoSendsNothingIsHungUpOnAtOnce() {
        client.enter("disk", true);
        client.send(SessionClient.requestBytes(WRITE, 0, 1, 0, 5000, new byte[1]));
        catalog.holds().get(0).hangUp("resized");
        assertThat(client.isClosed()).isTrue();
        assertThat(client.unseenBytes()).isZero();
    }

    @Test
    void anEndedExportDoesNotWaitForAPayloadThatDoesNotCome() {
        client.enter("disk", true);
        client.send(SessionClient.requestBytes(WRITE, 0, 1, 0, 5000, new byte[1]));
        catalog.holds().get(0).end(new MirachException(ErrorCode.NOT_ATTACHED, "detached"));
        assertThat(client.isClosed()).isTrue();
        assertThat(catalog.holds()).isEmpty();
    }
}
