package io.mirach.nbd.client;

import io.mirach.client.transport.EventLoops;
import io.mirach.nbd.NbdProtocol;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * An export of any NBD server, over one connection that has any number of requests outstanding.
 * Requests are made on {@link #loop} alone, never block, and complete there. They fail with {@link
 * NbdErrorException} if the server says so, with UNREACHABLE once the connection is gone, and with
 * MALFORMED if the server broke the protocol, which ends the connection.
 */
public final class NbdConnection implements AutoCloseable {
    private static final long LIMIT_SECONDS = 30;
    private static final int CONNECT_LIMIT_MS = 5_000;

    private final Channel channel;
    private final Requests requests;
    private final Handshake.Agreed agreed;

    /**
     * A run of one state.
     *
     * @param flags {@code STATE_...} of {@link NbdProtocol}
     */
    public record Status(long lengthBytes, int flags) {}

    private NbdConnection(Channel channel, Requests requests, Handshake.Agreed agreed) {
        this.channel = channel;
        this.requests = requests;
        this.agreed = agreed;
    }

    /**
     * Connects and negotiates; fails with UNREACHABLE, TIMEOUT, NO_SUCH_VOLUME or MALFORMED.
     *
     * @param forStatus to ask for {@link #blockStatus}, if the server has it, and not to read: that
     *     needs replies of another kind
     */
    public static CompletableFuture<NbdConnection> open(
            NbdUriParts uri, EventLoops loops, boolean forStatus) {
        CompletableFuture<Handshake.Agreed> agreed = new CompletableFuture<>();
        Requests requests = new Requests();
        Bootstrap bootstrap =
                bootstrap(uri.socket().isPresent(), loops)
                        .handler(
                                new ChannelInitializer<>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        channel.pipeline()
                                                .addLast(
                                                        new Handshake(
                                                                uri.export(), forStatus, agreed))
                                                .addLast(requests);
                                    }
                                });
        Channel channel =
                bootstrap
                        .connect(address(uri, loops))
                        .addListener(
                                done -> {
                                    if (!done.isSuccess()) {
                                        agreed.completeExceptionally(nobodyAt(uri, done.cause()));
                                    }
                                })
                        .channel();
        return agreed.orTimeout(LIMIT_SECONDS, TimeUnit.SECONDS)
                .handle(
                        (its, failure) -> {
                            if (failure == null) {
                                return new NbdConnection(channel, requests, its);
                            }
                            channel.close();
                            throw failure instanceof MirachException known
                                    ? known
                                    : noReply(uri, failure);
                        });
    }

    private static Bootstrap bootstrap(boolean unix, EventLoops loops) {
        Bootstrap bootstrap = new Bootstrap().group(loops.group());
        if (unix) {
            return bootstrap.channel(
                    loops.isEpoll()
                            ? EpollDomainSocketChannel.class
                            : NioDomainSocketChannel.class);
        }
        return bootstrap
                .channel(loops.socketChannel())
                .option(ChannelOption.TCP_NODELAY, true)
                .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_LIMIT_MS);
    }

    private static SocketAddress address(NbdUriParts uri, EventLoops loops) {
        if (uri.socket().isEmpty()) {
            return new InetSocketAddress(uri.host(), uri.port());
        }
        Path socket = uri.socket().get();
        return loops.isEpoll()
                ? new DomainSocketAddress(socket.toString())
                : UnixDomainSocketAddress.of(socket);
    }

    private static MirachException nobodyAt(NbdUriParts uri, Throwable cause) {
        return new MirachException(
                        ErrorCode.UNREACHABLE,
                        "no NBD server answers at " + uri.server() + ": " + cause.getMessage(),
                        cause)
                .withRemedy("check that the gateway runs: 'mirach gateway ls'");
    }

    private static MirachException noReply(NbdUriParts uri, Throwable cause) {
        return new MirachException(
                cause instanceof TimeoutException ? ErrorCode.TIMEOUT : ErrorCode.INTERNAL,
                "no reply from " + uri.server() + " in " + LIMIT_SECONDS + " s",
                cause);
    }

    public long sizeBytes() {
        return agreed.sizeBytes();
    }

    public boolean readOnly() {
        return agreed.readOnly();
    }

    /** Whether {@link #blockStatus} can be asked for. */
    public boolean tellsStatus() {
        return agreed.allocation();
    }

    /** The thread that requests are made on. */
    public EventLoop loop() {
        return channel.eventLoop();
    }

    /** The caller owns the buffer, which has that many bytes. */
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        return requests.send(NbdProtocol.CMD_READ, offsetBytes, lengthBytes, lengthBytes);
    }

    /**
     * Takes ownership of the data.
     *
     * @param fua to be durable when it is complete, whatever the server promises without
     */
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data, boolean fua) {
        return requests.write(offsetBytes, data, fua).thenAccept(ByteBuf::release);
    }

    /** Once it is complete, every write that was complete before is durable. */
    public CompletableFuture<Void> flush() {
        return requests.send(NbdProtocol.CMD_FLUSH, 0, 0, 0).thenAccept(ByteBuf::release);
    }

    /** Of at most that many bytes; the server may tell less, or more of the last run. */
    public CompletableFuture<List<Status>> blockStatus(long offsetBytes, int lengthBytes) {
        return requests.send(NbdProtocol.CMD_BLOCK_STATUS, offsetBytes, lengthBytes, 0)
                .thenApply(NbdConnection::statuses);
    }

    private static List<Status> statuses(ByteBuf data) {
        try {
            data.skipBytes(Integer.BYTES);
            List<Status> statuses = new ArrayList<>();
            while (data.readableBytes() >= 2 * Integer.BYTES) {
                statuses.add(new Status(data.readUnsignedInt(), data.readInt()));
            }
            return statuses;
        } finally {
            data.release();
        }
    }

    /** Says goodbye; any thread but the loop. What is outstanding fails. */
    @Override
    public void close() {
        loop().execute(requests::disconnect);
        channel.close().awaitUninterruptibly(LIMIT_SECONDS, TimeUnit.SECONDS);
    }
}
