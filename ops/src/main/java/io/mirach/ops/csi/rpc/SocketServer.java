package io.mirach.ops.csi.rpc;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** Serves gRPC on a unix socket. */
public final class SocketServer implements AutoCloseable {
    private static final int PATIENCE_SECONDS = 20;

    private final EventLoopGroup loop;
    private final Server server;

    /** Listens when it returns. Fails with INVALID_CONFIG. */
    public SocketServer(Path socket, ServerServiceDefinition... services) {
        if (!Epoll.isAvailable()) {
            throw new MirachException(
                    ErrorCode.INVALID_CONFIG,
                    "the CSI driver needs Linux's epoll: " + Epoll.unavailabilityCause());
        }
        this.loop = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try {
            makePlace(socket);
            this.server =
                    NettyServerBuilder.forAddress(new DomainSocketAddress(socket.toString()))
                            .channelType(EpollServerDomainSocketChannel.class)
                            .bossEventLoopGroup(loop)
                            .workerEventLoopGroup(loop)
                            // Else gRPC sets this option of TCP, and Netty warns of it.
                            .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                            .addServices(List.of(services))
                            .build()
                            .start();
        } catch (IOException e) {
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
            throw new MirachException(
                            ErrorCode.INVALID_CONFIG,
                            "cannot listen on "
                                    + socket
                                    + ": "
                                    + Objects.requireNonNullElse(e.getCause(), e),
                            e)
                    .withRemedy(
                            "name an unused path of at most 107 bytes, in a folder that this user may write to");
        }
    }

    /** Netty removes whatever has the name: right only for the socket of a killed plug-in. */
    private static void makePlace(Path socket) throws IOException {
        Path folder = socket.toAbsolutePath().resolveSibling("");
        if (!Files.isDirectory(folder)) {
            Files.createDirectories(folder);
        }
        if (Files.isRegularFile(socket) || Files.isDirectory(socket)) {
            throw new IOException("it is no socket");
        }
        if (answers(socket)) {
            throw new IOException("another process listens there");
        }
    }

    private static boolean answers(Path socket) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return channel.isConnected();
        } catch (IOException nobody) {
            return false;
        }
    }

    /** Lets the calls that are under way finish, for a while. */
    @Override
    public void close() {
        try {
            server.shutdown().awaitTermination(PATIENCE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        server.shutdownNow();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
