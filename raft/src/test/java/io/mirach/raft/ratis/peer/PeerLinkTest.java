package io.mirach.raft.ratis.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.raft.LogSpace;
import io.mirach.raft.PeerConnections;
import io.mirach.raft.RaftMemory;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFactory;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How much a link lets wait for its socket; on a channel in memory, whose clock stands. */
class PeerLinkTest {
    private static final int PIECE_BYTES = 16 << 10;

    private final RaftMemory memory = new RaftMemory(1 << 30, 64 << 20);
    private final EmbeddedChannel channel = new EmbeddedChannel();

    @AfterEach
    void close() {
        channel.finishAndReleaseAll();
    }

    private PeerLink connect() {
        return connect(Character.toString(PeerFrame.EXCHANGE));
    }

    private PeerLink connect(String welcome) {
        channel.freezeTime();
        channel.deregister();
        channel.runPendingTasks();
        ChannelFactory<EmbeddedChannel> factory = () -> channel;
        PeerSettings settings =
                new PeerSettings(
                        UUID.randomUUID(),
                        null,
                        1 << 20,
                        0,
                        0,
                        null,
                        null,
                        PeerConnections.PLAIN,
                        memory,
                        LogSpace.UNLIMITED);
        PeerLink link =
                new PeerLink(
                        settings,
                        UUID.randomUUID(),
                        HostPort.parse("127.0.0.1:1"),
                        channel.eventLoop(),
                        new Bootstrap().channelFactory(factory).disableResolver(),
                        true);
        link.call(PeerFrame.HISTORY, PeerFrame.PADDING);
        channel.runPendingTasks();
        channel.writeInbound(
                PeerFrame.text(channel.alloc(), PeerFrame.WELCOME, PeerFrame.VERSION, welcome));
        return link;
    }

    private int bytesUntilFull(PeerLink link) {
        int bytes = 0;
        while (link.hasRoom()) {
            channel.write(channel.alloc().heapBuffer().writeZero(PIECE_BYTES));
            bytes += PIECE_BYTES;
        }
        channel.flush();
        return bytes;
    }

    private void openReplicas(int count) {
        for (int i = 0; i < count; i++) {
            memory.entries().open();
        }
        channel.advanceTimeBy(1, TimeUnit.SECONDS);
        channel.runPendingTasks();
    }

    @Test
    void lessMayWaitTheMoreReplicasTheNodeHas() {
        PeerLink link = connect();
        assertThat(bytesUntilFull(link)).isEqualTo(2 << 20);
        openReplicas(16);
        assertThat(bytesUntilFull(link)).isEqualTo(256 << 10);
        openReplicas(1000);
        assertThat(bytesUntilFull(link)).isEqualTo(64 << 10);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\1"})
    void aPeerOlderThan060IsNotLinked(String welcome) {
        assertThat(connect(welcome).isUp()).isFalse();
    }

    @Test
    void aPeerOf060IsNotAskedForItsStanding() {
        var standing = connect().callIfKnown(PeerFrame.STANDING, PeerFrame.NOTHING);
        channel.runPendingTasks();
        assertThat(standing).isCompletedWithValue(Optional.empty());
    }

    /** The turn would end with it, and nobody would call the senders that wait behind it. */
    @Test
    void anErrorInASendersTurnEndsTheConnection() {
        PeerLink link = connect();
        link.call(PeerFrame.APPEND, BytesValue.of(ByteString.copyFrom(new byte[3 << 20])));
        channel.runPendingTasks();
        PeerLink.User failing =
                new PeerLink.User() {
                    @Override
                    public void ready() {
                        throw new OutOfMemoryError("no direct memory for a frame");
                    }

                    @Override
                    public void lost() {}
                };
        assertThat(link.takeTurn(failing)).isFalse();
        assertThat(link.isUp()).isTrue();

        // The mark follows the probe, the history and the entries.
        channel.writeInbound(PeerFrame.text(channel.alloc(), PeerFrame.REPLY, 4, ""));

        assertThat(link.isUp()).isFalse();
    }
}
