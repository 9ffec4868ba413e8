package io.mirach.client.transport;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.RawUnixChannelOption;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Sets up the TCP connections within a cluster, which carry large messages over short ways. */
public final class ClusterSocket {
    // A large write, and what is behind it, in one piece; small messages get small buffers.
    private static final int MAX_RECEIVE_BYTES = 512 << 10;

    // From linux/in.h and linux/tcp.h.
    private static final int IPPROTO_TCP = 6;
    private static final int TCP_CONGESTION = 13;
    private static final int NAME_BYTES = 16;
    private static final RawUnixChannelOption CONGESTION_CONTROL =
            new RawUnixChannelOption("TCP_CONGESTION", IPPROTO_TCP, TCP_CONGESTION, NAME_BYTES);

    private ClusterSocket() {}

    /** To be called on its event loop, when the connection stands and nothing was read yet. */
    public static void setUp(Channel connected) {
        connected
                .config()
                .setRecvByteBufAllocator(
                        new AdaptiveRecvByteBufAllocator(512, 16 << 10, MAX_RECEIVE_BYTES));
        if (connected instanceof EpollSocketChannel tcp
                && tcp.remoteAddress() != null
                && tcp.remoteAddress().getAddress().isLoopbackAddress()) {
            leaveBbr(tcp);
        }
    }

    /**
     * Where a system has BBR for all connections, those within a machine are better off without: it
     * limits what is on its way by how long the way is, here some microseconds, though the other
     * side may wait milliseconds for a processor; and each segment costs a timer.
     */
    private static void leaveBbr(EpollSocketChannel tcp) {
        if (congestionControl(tcp).startsWith("bbr") && !choose(tcp, "cubic")) {
            choose(tcp, "reno"); // Allowed to every user.
        }
    }

    /** Returns whether it is there and allowed. */
    static boolean choose(EpollSocketChannel tcp, String congestionControl) {
        byte[] name = congestionControl.getBytes(StandardCharsets.US_ASCII);
        try {
            return tcp.config()
                    .setOption(
                            CONGESTION_CONTROL, ByteBuffer.wrap(Arrays.copyOf(name, NAME_BYTES)));
        } catch (ChannelException e) {
            return false;
        }
    }

    /** Empty if the system does not tell. */
    static String congestionControl(EpollSocketChannel tcp) {
        try {
            ByteBuffer name = tcp.config().getOption(CONGESTION_CONTROL);
            return StandardCharsets.US_ASCII.decode(name).toString().trim();
        } catch (ChannelException e) {
            return "";
        }
    }
}
