package io.mirach.client.transport;

import io.netty.channel.Channel;
import io.netty.channel.DefaultSelectStrategyFactory;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SelectStrategyFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The threads that do a process's network I/O, and the channel classes that go with them: epoll
 * where the platform has it, NIO elsewhere. Few threads serve all connections: a request that stays
 * on one of them costs no hand-off. Thread-safe.
 */
public final class EventLoops implements AutoCloseable {
    private static final long CLOSE_TIMEOUT_SECONDS = 5;

    private final EventLoopGroup group;
    private final List<EventLoop> loops = new ArrayList<>();
    private final boolean epoll;

    private EventLoops(EventLoopGroup group, boolean epoll) {
        this.group = group;
        this.epoll = epoll;
        group.forEach(loop -> loops.add((EventLoop) loop));
    }

    /**
     * Starts daemon threads that sleep whenever they have nothing to do.
     *
     * @param name of the threads, a number follows
     */
    public static EventLoops start(String name, int threads) {
        return start(name, threads, DefaultSelectStrategyFactory.INSTANCE);
    }

    /** The same for a node or gateway, whose threads may poll where there is epoll. */
    public static EventLoops start(String name, LoopConfig config) {
        return start(
                name,
                config.threads(),
                config.busyPoll() ? BusyPoll::new : DefaultSelectStrategyFactory.INSTANCE);
    }

    /** Event loops that the caller has made, and that do not use epoll. */
    public static EventLoops of(EventLoopGroup group) {
        return new EventLoops(group, false);
    }

    private static EventLoops start(String name, int threads, SelectStrategyFactory waiting) {
        boolean epoll = Epoll.isAvailable();
        IoHandlerFactory io = epoll ? SteadyEpoll.newFactory(waiting) : NioIoHandler.newFactory();
        DefaultThreadFactory factory = new DefaultThreadFactory(name, true);
        return new EventLoops(new MultiThreadIoEventLoopGroup(threads, factory, io), epoll);
    }

    /** For channels of other kinds; see {@link #isEpoll}. */
    public EventLoopGroup group() {
        return group;
    }

    public EventLoop next() {
        return group.next();
    }

    public int count() {
        return loops.size();
    }

    /** The one that the caller runs on, if any. */
    Optional<EventLoop> current() {
        for (EventLoop loop : loops) {
            if (loop.inEventLoop()) {
                return Optional.of(loop);
            }
        }
        return Optional.empty();
    }

    public boolean isEpoll() {
        return epoll;
    }

    public Class<? extends Channel> socketChannel() {
        return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
    }

    public Class<? extends ServerChannel> serverSocketChannel() {
        return epoll ? EpollServerSocketChannel.class : NioServerSocketChannel.class;
    }

    /** Ends the threads; waits a few seconds at most. Never called on one of them. */
    @Override
    public void close() {
        group.shutdownGracefully(0, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }
}
