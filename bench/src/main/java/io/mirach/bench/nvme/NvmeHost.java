package io.mirach.bench.nvme;

import static io.mirach.bench.nvme.HostQueue.require;

import io.mirach.client.transport.EventLoops;
import io.mirach.model.NvmeAddress;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The first namespace of a subsystem, by one controller. It has one path, never reconnects and
 * repeats nothing.
 *
 * <p>Requests are made on {@link #loop} alone, never block, and complete there. Offsets and lengths
 * are multiples of the sector size. Requests fail with the code that is nearest to the target's
 * status, with UNREACHABLE if the path or the connection is gone, and with MALFORMED if the target
 * broke the protocol.
 */
public final class NvmeHost implements AutoCloseable {
    private static final long LIMIT_SECONDS = 30;
    private static final int KEEP_ALIVE_MS = 5000;
    private static final int ADMIN_ENTRIES = 32;
    private static final int ADMIN_INLINE_BYTES = 8192;
    private static final int IO_ENTRIES = 128;
    private static final int ANY_CONTROLLER = 0xffff;

    private static final int CAPABILITIES = 0x00;
    private static final int CONFIGURATION = 0x14;
    private static final int STATUS = 0x1c;
    // Entries of 64 and of 16 bytes.
    private static final int ENABLED = (6 << 16) | (4 << 20) | 1;
    private static final int SHUT_DOWN = 1 << 14;

    private static final int QUEUE_COUNT = 0x07;
    private static final int EVENTS = 0x0b;
    private static final int WANTED_EVENTS = (1 << 8) | (1 << 11);
    private static final int NAMESPACE_NOTICE = 0x00_02;
    private static final int PATH_NOTICE = 0x03_02;
    private static final int NAMESPACES_LOG = 0x04;
    private static final int PATHS_LOG = 0x0c;

    /**
     * @param subsystem its NQN
     * @param host the NQN that this gives itself
     * @param queues for I/O, of 127 requests each; the target may grant fewer
     * @param digests of both headers and data
     */
    public record Settings(
            NvmeAddress address, String subsystem, String host, int queues, boolean digests) {
        public Settings {
            if (queues < 1 || subsystem.length() > 223 || host.length() > 223) {
                throw new IllegalArgumentException("no queue, or an NQN beyond 223 characters");
            }
        }
    }

    private final Settings settings;
    private final Bootstrap bootstrap;
    private final EventLoop loop;
    private final UUID hostId = UUID.randomUUID();
    // The admin queue, then those for I/O.
    private final List<HostQueue> queues = new CopyOnWriteArrayList<>();
    private volatile long sizeBytes;
    private volatile boolean readOnly;
    private volatile int sectorShift;
    private volatile int maxTransferBytes;
    private volatile int pathsLogBytes;
    private int lastQueue;

    private NvmeHost(Settings settings, EventLoops loops) {
        this.settings = settings;
        this.loop = loops.next();
        this.bootstrap =
                new Bootstrap()
                        .group(loop)
                        .channel(loops.socketChannel())
                        .option(ChannelOption.TCP_NODELAY, true);
    }

    /**
     * Blocks until it is ready for I/O; never called on an event loop. Fails as requests do, with
     * NO_SUCH_VOLUME or FORBIDDEN if the Connect is refused, and with TIMEOUT.
     */
    public static NvmeHost connect(Settings settings, EventLoops loops) {
        NvmeHost host = new NvmeHost(settings, loops);
        try {
            host.start();
            return host;
        } catch (RuntimeException e) {
            host.loop.execute(() -> host.end(FutureFailure.named(e)));
            throw e;
        }
    }

    private void start() {
        int controller = connectQueue(0, ANY_CONTROLLER, ADMIN_ENTRIES, ADMIN_INLINE_BYTES);
        long capabilities = result(Request.getProperty(CAPABILITIES, true));
        result(Request.setProperty(CONFIGURATION, ENABLED));
        long deadlineNanos = System.nanoTime() + (((capabilities >> 24) & 0xff) + 1) * 500_000_000;
        while ((result(Request.getProperty(STATUS, false)) & 1) == 0) {
            require(System.nanoTime() - deadlineNanos < 0, "it does not become ready");
        }
        ByteBuf identity = await(admin(Request.identifyController()));
        loop.execute(this::keepAlive);
        int transferShift = identity.getUnsignedByte(77); // MDTS
        maxTransferBytes = 4096 << (transferShift == 0 ? 12 : Math.min(12, transferShift));
        if ((identity.getByte(76) & 8) != 0) { // CMIC; NANAGRPID and MNAN
            pathsLogBytes = 16 + 32 * identity.getIntLE(348) + 4 * identity.getIntLE(540);
            await(admin(Request.logPage(PATHS_LOG, pathsLogBytes)));
        }
        long granted = result(Request.setFeature(QUEUE_COUNT, (settings.queues() - 1) * 0x1_0001));
        long count = Math.min(granted & 0xffff, (granted >> 16) & 0xffff) + 1;
        int entries = Math.min(IO_ENTRIES, (int) (capabilities & 0xffff) + 1);
        entries = Math.min(entries, identity.getUnsignedShortLE(514)); // MAXCMD
        for (int id = 1; id <= Math.min(count, settings.queues()); id++) {
            connectQueue(id, controller, entries, 16 * identity.getIntLE(1792) - 64); // IOCCSZ
        }
        result(Request.setFeature(EVENTS, identity.getIntLE(92) & WANTED_EVENTS)); // OAES
        loop.execute(this::requestEvent);
        await(readNamespace());
    }

    /** Returns the controller's id. */
    private int connectQueue(int id, int controller, int entries, int inlineBytes) {
        Channel channel =
                bootstrap
                        .handler(new ChannelInboundHandlerAdapter())
                        .register()
                        .syncUninterruptibly()
                        .channel();
        HostQueue queue = new HostQueue(channel, settings.digests(), entries, inlineBytes);
        queues.add(queue);
        channel.pipeline().addLast(queue);
        channel.connect(new InetSocketAddress(settings.address().ip(), settings.address().port()))
                .addListener(
                        done -> {
                            if (!done.isSuccess()) {
                                queue.end(nobodyThere(done.cause()));
                            }
                        });
        await(queue.initialized);
        ByteBuf names = Unpooled.wrappedBuffer(new byte[1024]);
        names.setLong(0, hostId.getMostSignificantBits())
                .setLong(8, hostId.getLeastSignificantBits())
                .setShortLE(16, controller);
        names.setCharSequence(256, settings.subsystem(), StandardCharsets.US_ASCII);
        names.setCharSequence(512, settings.host(), StandardCharsets.US_ASCII);
        Request connect = Request.connect(id, entries, id == 0 ? KEEP_ALIVE_MS : 0, names);
        await(submit(queue, connect));
        return (int) (connect.result & 0xffff);
    }

    private MirachException nobodyThere(Throwable cause) {
        return new MirachException(
                        ErrorCode.UNREACHABLE,
                        "no NVMe target answers at "
                                + settings.address()
                                + ": "
                                + cause.getMessage(),
                        cause)
                .withRemedy("check that the gateway runs, and where: 'mirach gateway ls'");
    }

    /** From any thread. What it reads is copied to the heap, so nobody has to release it. */
    private CompletableFuture<ByteBuf> submit(HostQueue queue, Request request) {
        CompletableFuture<ByteBuf> reply =
                request.done.thenApply(
                        data -> {
                            byte[] bytes = ByteBufUtil.getBytes(data);
                            data.release();
                            return Unpooled.wrappedBuffer(bytes);
                        });
        loop.execute(() -> queue.submit(request));
        return reply;
    }

    private CompletableFuture<ByteBuf> admin(Request request) {
        return submit(queues.get(0), request);
    }

    private long result(Request request) {
        await(admin(request));
        return request.result;
    }

    private <T> T await(CompletableFuture<T> reply) {
        try {
            return reply.orTimeout(LIMIT_SECONDS, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof TimeoutException
                    ? new MirachException(
                            ErrorCode.TIMEOUT,
                            "no reply from " + settings.address() + " in " + LIMIT_SECONDS + " s")
                    : FutureFailure.named(e);
        }
    }

    private void keepAlive() {
        admin(Request.keepAlive())
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                loop.schedule(
                                        this::keepAlive, KEEP_ALIVE_MS / 2, TimeUnit.MILLISECONDS);
                            } else {
                                end(FutureFailure.named(failure));
                            }
                        });
    }

    /** One is always open. The target may hold I/O until it gets the next. */
    private void requestEvent() {
        Request request = Request.event();
        admin(request)
                .thenRun(
                        () -> {
                            requestEvent();
                            int event = (int) (request.result & 0xff07);
                            if (event == PATH_NOTICE) {
                                admin(Request.logPage(PATHS_LOG, pathsLogBytes));
                            } else if (event == NAMESPACE_NOTICE) {
                                admin(Request.logPage(NAMESPACES_LOG, 4096))
                                        .thenRun(this::readNamespace);
                            }
                        });
    }

    private CompletableFuture<Void> readNamespace() {
        return admin(Request.identifyNamespace())
                .thenAccept(
                        identity -> {
                            int format = identity.getByte(26) & 0xf; // FLBAS
                            int shift = identity.getUnsignedByte(130 + 4 * format); // LBADS
                            require(shift >= 9 && shift <= 12, "a wrong sector size");
                            sectorShift = shift;
                            readOnly = (identity.getByte(99) & 1) != 0; // NSATTR
                            sizeBytes = identity.getLongLE(0) << shift; // NSZE
                        });
    }

    /** Follows a resize. */
    public long sizeBytes() {
        return sizeBytes;
    }

    public boolean readOnly() {
        return readOnly;
    }

    /** The thread that requests are made on. */
    public EventLoop loop() {
        return loop;
    }

    /** The caller owns the buffer, which has that many bytes. */
    public CompletableFuture<ByteBuf> read(long offsetBytes, int lengthBytes) {
        if (!isAligned(offsetBytes, lengthBytes)) {
            return unaligned();
        }
        if (lengthBytes <= maxTransferBytes) {
            return io(
                    Request.read(
                            offsetBytes >> sectorShift, lengthBytes >> sectorShift, lengthBytes));
        }
        ByteBuf whole = Unpooled.buffer(lengthBytes).writerIndex(lengthBytes);
        List<CompletableFuture<?>> parts = new ArrayList<>();
        for (int at = 0; at < lengthBytes; at += maxTransferBytes) {
            int index = at;
            parts.add(
                    read(offsetBytes + at, Math.min(maxTransferBytes, lengthBytes - at))
                            .thenAccept(
                                    part -> {
                                        whole.setBytes(index, part);
                                        part.release();
                                    }));
        }
        return all(parts).thenApply(done -> whole);
    }

    /** Takes ownership of the data. */
    public CompletableFuture<Void> write(long offsetBytes, ByteBuf data) {
        int lengthBytes = data.readableBytes();
        if (!isAligned(offsetBytes, lengthBytes)) {
            data.release();
            return unaligned();
        }
        if (lengthBytes <= maxTransferBytes) {
            return io(Request.write(offsetBytes >> sectorShift, lengthBytes >> sectorShift, data))
                    .thenAccept(ByteBuf::release);
        }
        List<CompletableFuture<?>> parts = new ArrayList<>();
        for (int at = 0; at < lengthBytes; at += maxTransferBytes) {
            int bytes = Math.min(maxTransferBytes, lengthBytes - at);
            parts.add(write(offsetBytes + at, data.readRetainedSlice(bytes)));
        }
        data.release();
        return all(parts);
    }

    public CompletableFuture<Void> discard(long offsetBytes, int lengthBytes) {
        return isAligned(offsetBytes, lengthBytes)
                ? io(Request.discard(offsetBytes >> sectorShift, lengthBytes >> sectorShift))
                        .thenAccept(ByteBuf::release)
                : unaligned();
    }

    private boolean isAligned(long offsetBytes, int lengthBytes) {
        return offsetBytes >= 0
                && lengthBytes > 0
                && Long.numberOfTrailingZeros(offsetBytes | lengthBytes) >= sectorShift;
    }

    private <T> CompletableFuture<T> unaligned() {
        return CompletableFuture.failedFuture(
                new MirachException(
                        ErrorCode.INVALID_ARGUMENT,
                        "a request covers whole sectors of " + (1 << sectorShift) + " bytes"));
    }

    private static CompletableFuture<Void> all(List<CompletableFuture<?>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<ByteBuf> io(Request request) {
        lastQueue = lastQueue % (queues.size() - 1) + 1;
        return queues.get(lastQueue).submit(request);
    }

    private void end(MirachException cause) {
        queues.forEach(queue -> queue.end(cause));
    }

    /** Shuts the controller down; any thread but the loop. What is outstanding fails. */
    @Override
    public void close() {
        MirachException closed = new MirachException(ErrorCode.UNREACHABLE, "the host is closed");
        loop.execute(() -> queues.stream().skip(1).forEach(queue -> queue.end(closed)));
        admin(Request.setProperty(CONFIGURATION, ENABLED | SHUT_DOWN))
                .orTimeout(KEEP_ALIVE_MS, TimeUnit.MILLISECONDS)
                .handleAsync(
                        (reply, failure) -> {
                            end(closed);
                            return closed;
                        },
                        loop)
                .join();
    }
}
