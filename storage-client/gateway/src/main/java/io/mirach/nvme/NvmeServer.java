package io.mirach.nvme;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.NvmeAddress;
import io.mirach.os.LocalPeers;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.serving.MemoryBudget;
import io.mirach.serving.ReceiveBuffers;
import io.mirach.serving.TcpListeners;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the subsystems of a catalog over NVMe/TCP, on any number of addresses. Thread-safe. */
public final class NvmeServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NvmeServer.class);
    private static final long COMPLAINT_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int COMPLAINTS_AT_ONCE = 10;
    private static final int LEAST_IO_QUEUES = 4;

    private final SubsystemCatalog catalog;
    private final NvmeLimits limits;
    private final MemoryBudget budget;
    private final EventLoops loops;
    private final LocalPeers localPeers;
    // Each connection has one task at most. A flood of handshakes takes one core, and no event
    // loop.
    private final ExecutorService arithmetic;
    private final ChannelGroup channels =
            new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
    // Guarded by this, as all below. The oldest first.
    private final Set<QueueConnection> connecting = new LinkedHashSet<>();
    private final Set<QueueConnection> connected = new LinkedHashSet<>();
    private long complainingSinceNanos = System.nanoTime();
    private int complaints;
    private volatile int connections;

    /**
     * @param budget for payloads; may be shared with other servers
     * @param loops serve all connections, and outlive this
     */
    public NvmeServer(
            SubsystemCatalog catalog, NvmeLimits limits, MemoryBudget budget, EventLoops loops) {
        this(catalog, limits, budget, loops, new LocalPeers());
    }

    NvmeServer(
            SubsystemCatalog catalog,
            NvmeLimits limits,
            MemoryBudget budget,
            EventLoops loops,
            LocalPeers localPeers) {
        this.catalog = catalog;
        this.limits = limits;
        this.budget = budget;
        this.loops = loops;
        this.localPeers = localPeers;
        this.arithmetic =
                Scheduler.workers(
                        1,
                        Duration.ofMinutes(1),
                        new LinkedBlockingQueue<>(limits.maxConnections()),
                        task -> Scheduler.daemon("nvme-auth", task));
    }

    /**
     * Listens on one more address. Blocks until bound.
     *
     * @return the address with the port in place of 0
     * @throws MirachException INVALID_CONFIG if the address cannot be had
     */
    public NvmeAddress listen(NvmeAddress address) {
        ServerBootstrap bootstrap =
                new ServerBootstrap()
                        .group(loops.group())
                        .channel(loops.serverSocketChannel())
                        .option(ChannelOption.SO_BACKLOG, TcpListeners.BACKLOG)
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                new ReceiveBuffers(() -> connections))
                        .childHandler(
                                new ChannelInitializer<SocketChannel>() {
                                    @Override
                                    protected void initChannel(SocketChannel channel) {
                                        accept(channel, address.plain());
                                    }
                                });
        TcpListeners.configure(bootstrap, loops, limits.peerTimeout());
        ChannelFuture binding = bootstrap.bind(address.ip(), address.port()).awaitUninterruptibly();
        if (!binding.isSuccess()) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG,
                    "cannot listen on " + address + ": " + binding.cause().getMessage(),
                    binding.cause());
        }
        channels.add(binding.channel());
        int port = ((InetSocketAddress) binding.channel().localAddress()).getPort();
        NvmeAddress actual = new NvmeAddress(address.ip(), port, address.plain());
        LOG.info("serving NVMe/TCP on {}", actual);
        return actual;
    }

    private void accept(SocketChannel channel, boolean plain) {
        RemoteEnd peer =
                new RemoteEnd(
                        channel.remoteAddress(), channel.localAddress(), plain, Optional.empty());
        QueueConnection connection = new QueueConnection(channel, peer, this);
        if (!admit(connection)) {
            complain(peer, limits.maxConnections() + " connections are open");
            channel.close();
            return;
        }
        channel.closeFuture().addListener(closed -> forget(connection));
        channel.pipeline().addLast(connection);
        channels.add(channel);
    }

    /** Who has yet to say what it wants gives way to who comes. */
    private synchronized boolean admit(QueueConnection connection) {
        if (connections >= limits.maxConnections()) {
            if (connecting.isEmpty()) {
                return false;
            }
            QueueConnection oldest = connecting.iterator().next();
            connecting.remove(oldest);
            oldest.onLoop(() -> oldest.channel().close());
        }
        connecting.add(connection);
        connections = connecting.size() + connected.size();
        return true;
    }

    synchronized void connected(QueueConnection connection) {
        if (connecting.remove(connection)) {
            connected.add(connection);
        }
    }

    private synchronized void forget(QueueConnection connection) {
        connecting.remove(connection);
        connected.remove(connection);
        connections = connecting.size() + connected.size();
    }

    /**
     * A host that is refused comes again each second, for ever: so only a few a minute are told.
     */
    synchronized void complain(RemoteEnd peer, String why) {
        long now = System.nanoTime();
        if (now - complainingSinceNanos > COMPLAINT_PAUSE_NANOS) {
            complainingSinceNanos = now;
            complaints = 0;
        }
        if (++complaints <= COMPLAINTS_AT_ONCE) {
            LOG.warn("closing the NVMe/TCP connection of {}: {}", peer, why);
        } else {
            LOG.debug("closing the NVMe/TCP connection of {}: {}", peer, why);
        }
    }

    Queue connecting(QueueConnection connection) {
        return new Connecting(connection, catalog, localPeers, arithmetic);
    }

    /**
     * For a new controller: one for each loop, so that a volume can use them all. Each is a
     * connection, so only the first controllers get many.
     */
    int offeredIoQueues() {
        return connections < limits.maxConnections() / 8
                ? Math.max(LEAST_IO_QUEUES, loops.count())
                : LEAST_IO_QUEUES;
    }

    NvmeLimits limits() {
        return limits;
    }

    MemoryBudget budget() {
        return budget;
    }

    /**
     * Closes all connections, and blocks until they are. Nothing needs an answer: hosts repeat it,
     * and whoever serves them next has a newer epoch.
     */
    @Override
    public void close() {
        channels.close().awaitUninterruptibly();
        localPeers.close();
        arithmetic.shutdownNow();
    }
}
