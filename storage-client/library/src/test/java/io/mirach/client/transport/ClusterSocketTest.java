package io.mirach.client.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ClusterSocketTest {
    private final EventLoops loops = EventLoops.start("sockets", 1);
    private EpollSocketChannel connection;

    @BeforeEach
    void connect() throws Exception {
        assumeTrue(loops.isEpoll(), "no epoll on this platform");
        Channel listening =
                new ServerBootstrap()
                        .group(loops.group())
                        .channel(loops.serverSocketChannel())
                        .childHandler(new ChannelInboundHandlerAdapter())
                        .bind("127.0.0.1", 0)
                        .sync()
                        .channel();
        connection =
                (EpollSocketChannel)
                        new Bootstrap()
                                .group(loops.group())
                                .channel(loops.socketChannel())
                                .handler(new ChannelInboundHandlerAdapter())
                                .connect(listening.localAddress())
                                .sync()
                                .channel();
    }

    @AfterEach
    void close() {
        loops.close();
    }

    private void setUp() throws Exception {
        loops.next().submit(() -> ClusterSocket.setUp(connection)).get(10, TimeUnit.SECONDS);
    }

    @Test
    void noBbrWithinAMachine() throws Exception {
        assumeTrue(ClusterSocket.choose(connection, "bbr"), "this system has no BBR to leave");
        setUp();
        String now = ClusterSocket.congestionControl(connection);
        assertTrue(now.equals("cubic") || now.equals("reno"), now);
    }

    @Test
    void anyOtherChoiceOfTheSystemStays() throws Exception {
        assertTrue(ClusterSocket.choose(connection, "reno"));
        setUp();
        assertEquals("reno", ClusterSocket.congestionControl(connection));
    }
}
