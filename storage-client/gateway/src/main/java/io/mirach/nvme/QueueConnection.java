package io.mirach.nvme;

import io.mirach.model.HostOrder;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.serving.MemoryBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One TCP connection, which is one queue of a controller once its Connect is accepted. It moves
 * PDUs, and ends the connection of a host that breaks a rule or stops in the middle.
 */
// Confined to the channel's event loop, but for the methods that say "soon".
final class QueueConnection extends ChannelInboundHandlerAdapter implements PduReader.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(QueueConnection.class);
    private static final long LINGER_MS = 2000;
    private static final long LONGEST_CHECK_MS = 5000;

    private final Channel channel;
    private volatile RemoteEnd peer;
    private final NvmeServer server;
    private final PduReader reader;
    private final PduWriter writer;
    private final long checkMs;
    private Queue queue;
    private @Nullable Authentication authentication;
    private int queueId;
    private int entries = 2;
    private int head;

    /** Commands whose response has yet to leave for the socket, and of these the answered ones. */
    private int open;

    private int unsent;

    // Counted in checks, not by a clock: a gateway that was stopped must not blame its hosts.
    private long connectingMs;
    private long stalledMs;
    private long silentMs;
    private boolean ended;

    QueueConnection(Channel channel, RemoteEnd peer, NvmeServer server) {
        this.channel = channel;
        this.peer = peer;
        this.server = server;
        this.reader = new PduReader(channel.alloc(), this);
        this.writer = new PduWriter(channel, this::sent);
        this.queue = server.connecting(this);
        Duration shortest =
                Collections.min(List.of(limits().stallTimeout(), limits().handshakeTimeout()));
        this.checkMs = Math.max(1, Math.min(LONGEST_CHECK_MS, shortest.toMillis() / 4));
    }

    Channel channel() {
        return channel;
    }

    RemoteEnd peer() {
        return peer;
    }

    NvmeLimits limits() {
        return server.limits();
    }

    MemoryBudget budget() {
        return server.budget();
    }

    int offeredIoQueues() {
        return server.offeredIoQueues();
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        Future<?> checks =
                channel.eventLoop()
                        .scheduleWithFixedDelay(
                                this::check, checkMs, checkMs, TimeUnit.MILLISECONDS);
        channel.closeFuture()
                .addListener(
                        closed -> {
                            checks.cancel(false);
                            end();
                            writer.flush();
                        });
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        try {
            reader.consume(bytes);
        } catch (TransportError error) {
            writer.termination(error, reader.header());
            giveUp(error.toString());
        } finally {
            bytes.release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        writer.flush();
    }

    @Override
    public void onInitialize(Framing framing) {
        writer.initialized(framing);
    }

    @Override
    public void onCommand(Command command) throws TransportError {
        stalledMs = 0;
        silentMs = 0;
        // The host may have seen answers of which the socket has not yet taken the whole batch.
        if (++open - unsent > entries || open > 2 * entries) {
            command.takeData().release();
            throw new TransportError(
                    TransportError.Kind.SEQUENCE, 0, "more commands than its queue holds");
        }
        head = (head + 1) % entries;
        writer.queueIsAt(queueId, head);
        if (authentication != null && authentication.takes(command)) {
            authentication.onCommand(command);
        } else {
            queue.onCommand(command);
        }
    }

    @Override
    public void onDataHeader(PduReader.DataHeader header) throws TransportError {
        queue.onDataHeader(header);
    }

    @Override
    public void onData(PduReader.DataHeader header, ByteBuf data) {
        stalledMs = 0;
        queue.onData(header, data);
    }

    @Override
    public void onWrongDataDigest(int commandId) {
        answer(commandId, Status.TRANSIENT_TRANSPORT_ERROR, 0);
        giveUp("a wrong data digest");
    }

    @Override
    public void onTermination(int fatalStatus) {
        giveUp("the host reports the transport error " + fatalStatus);
    }

    /** Its Connect is accepted. */
    void number(int id, int size) {
        queueId = id;
        entries = size;
        writer.queueIsAt(id, head);
    }

    void require(Authentication required) {
        authentication = required;
    }

    void hasProvenSecretOf(HostOrder order) {
        peer = new RemoteEnd(peer.remote(), peer.local(), peer.plain(), order.secretsVersion());
    }

    /** Its host is admitted. */
    void become(Queue connected) {
        queue = connected;
        // Anybody may ask for discovery, so such connections keep giving way to new ones.
        if (!(connected instanceof DiscoveryQueue)) {
            server.connected(this);
        }
    }

    /** In doubt the connection is closed: the host tries again, and keeps its disk. */
    <T> void after(CompletableFuture<T> step, Consumer<T> next) {
        step.whenComplete(
                (value, failure) ->
                        onLoop(
                                () -> {
                                    if (failure != null) {
                                        giveUp("it cannot be judged: " + failure);
                                    } else if (!ended) {
                                        next.accept(value);
                                    }
                                }));
    }

    void answer(int commandId, Status status, long result) {
        if (!ended) {
            unsent++;
            writer.response(commandId, status, result);
        }
    }

    void answer(int commandId, ByteBuf data, Runnable onDataSent) {
        if (ended) {
            data.release();
            onDataSent.run();
        } else {
            unsent++;
            writer.data(commandId, data, onDataSent);
        }
    }

    void askForData(int commandId, int tag, int lengthBytes) {
        writer.readyToTransfer(commandId, tag, lengthBytes);
    }

    void answerSoon(int commandId, long result) {
        onLoop(() -> answer(commandId, Status.SUCCESS, result));
    }

    /** Runs a task on the event loop, and sends what it has answered. Callable from any thread. */
    void onLoop(Runnable task) {
        Scheduler.executeUnlessStopped(
                channel.eventLoop(),
                () -> {
                    task.run();
                    writer.flush();
                });
    }

    void flush() {
        writer.flush();
    }

    private void sent(int responses) {
        open -= responses;
        unsent -= responses;
        stalledMs = 0;
    }

    private void check() {
        boolean reads = channel.config().isAutoRead();
        boolean waitsForHost = unsent > 0 || queue.awaitsData() || (reads && reader.isInPdu());
        stalledMs = waitsForHost ? stalledMs + checkMs : 0;
        connectingMs = queue instanceof Connecting ? connectingMs + checkMs : 0;
        silentMs += checkMs;
        if (connectingMs > limits().handshakeTimeout().toMillis()) {
            giveUp("it is no queue after " + limits().handshakeTimeout().toSeconds() + " s");
        } else if (stalledMs > limits().stallTimeout().toMillis()) {
            giveUp("the host has stopped in the middle");
        } else if (queue.keepAliveMs() > 0 && silentMs > queue.keepAliveMs() + 2 * checkMs) {
            giveUp("the host sends no Keep Alive");
        }
    }

    void giveUp(String why) {
        if (!ended) {
            server.complain(peer, why);
            finish();
        }
    }

    void finishSoon() {
        onLoop(this::finish);
    }

    /**
     * Ends the connection after what was written. It reads on for a moment: closing a socket with
     * unread bytes resets it, which could lose the last answer.
     */
    void finish() {
        if (ended) {
            return;
        }
        end();
        writer.flush();
        channel.config().setAutoRead(true);
        channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                .addListener(sent -> ((DuplexChannel) channel).shutdownOutput());
        channel.eventLoop().schedule(() -> channel.close(), LINGER_MS, TimeUnit.MILLISECONDS);
    }

    private void end() {
        if (!ended) {
            ended = true;
            reader.stop();
            queue.onEnd();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (cause instanceof IOException) {
            LOG.debug("{} broke: {}", peer, cause.toString());
        } else {
            LOG.error("closing {} after an unexpected failure", peer, cause);
        }
        context.close();
    }
}
