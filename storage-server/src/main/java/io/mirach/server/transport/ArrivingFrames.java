package io.mirach.server.transport;

import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.Shares;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Charges a caller for a frame that it has begun: a header alone makes the node allocate the whole
 * body. Beyond the caller's share the frame is skipped, and its sender told to retry. Confined to
 * the channel's event loop.
 */
final class ArrivingFrames extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ArrivingFrames.class);
    // A write of one block comes with the connection.
    private static final int FREE_BYTES = 5 << 10;

    private final FrameDecoder frames;
    private final Shares memory;
    private final Shares.Party party;
    private final IntPredicate isCharged;
    private final Duration stallTimeout;
    private Optional<Shares.Held> held = Optional.empty();
    private int chargedBytes;
    private long reads;
    private boolean watching;

    /**
     * @param isCharged by opcode
     * @param stallTimeout a frame of which nothing arrives for so long gives its memory back
     */
    ArrivingFrames(
            FrameDecoder frames,
            Shares memory,
            Shares.Party party,
            IntPredicate isCharged,
            Duration stallTimeout) {
        this.frames = frames;
        this.memory = memory;
        this.party = party;
        this.isCharged = isCharged;
        this.stallTimeout = stallTimeout;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        reads++;
        int bytes =
                isCharged.test(frames.arrivingOpcode())
                        ? Math.max(0, frames.arrivingBytes() - FREE_BYTES)
                        : 0;
        if (bytes == chargedBytes || !ctx.channel().isActive()) {
            return;
        }
        release();
        if (bytes > 0) {
            held = memory.tryTake(party, bytes);
            if (held.isPresent()) {
                chargedBytes = bytes;
                watch(ctx);
            } else {
                frames.skipArriving();
            }
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // It ends by itself.
    private void watch(ChannelHandlerContext ctx) {
        if (!watching && held.isPresent()) {
            watching = true;
            long readsBefore = reads;
            ctx.executor()
                    .schedule(
                            () -> skipIfStalled(ctx, readsBefore),
                            stallTimeout.toMillis(),
                            TimeUnit.MILLISECONDS);
        }
    }

    private void skipIfStalled(ChannelHandlerContext ctx, long readsBefore) {
        watching = false;
        if (held.isPresent() && reads == readsBefore) {
            LOG.debug("{} has stalled within a frame", party.name());
            frames.skipArriving();
            release();
        }
        watch(ctx);
    }

    private void release() {
        held.ifPresent(Shares.Held::close);
        held = Optional.empty();
        chargedBytes = 0;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        release();
    }
}
