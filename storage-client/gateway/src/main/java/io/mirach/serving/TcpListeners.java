package io.mirach.serving;

import io.mirach.client.transport.EventLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import java.time.Duration;

/** The options of a TCP socket that serves blocks. */
public final class TcpListeners {
    /** A host that starts connects all of its disks at once. */
    public static final int BACKLOG = 4096;

    private TcpListeners() {}

    /**
     * @param peerTimeout without a word from a host for so long, neither to a probe nor to a reply,
     *     its connection ends
     */
    public static void configure(
            ServerBootstrap bootstrap, EventLoops loops, Duration peerTimeout) {
        bootstrap
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true);
        if (loops.isEpoll()) {
            int seconds = (int) Math.max(4, peerTimeout.toSeconds());
            bootstrap
                    .childOption(EpollChannelOption.TCP_KEEPIDLE, seconds / 4)
                    .childOption(EpollChannelOption.TCP_KEEPINTVL, seconds / 4)
                    .childOption(EpollChannelOption.TCP_KEEPCNT, 3)
                    .childOption(EpollChannelOption.TCP_USER_TIMEOUT, seconds * 1000);
        }
    }
}
