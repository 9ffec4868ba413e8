package io.mirach.server.transport;

import io.mirach.protocol.FrameDecoder;
import io.mirach.protocol.Shares;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Charges a caller for a frame that it has begun: a header alone makes the node allocate the whole
 * body. Beyond the caller's share, the connection is closed. Confined to the channel's event loop.
 */
final class ArrivingFrames extends ChannelInboundHandlerAdapter {
    private static final Logger LOG = LoggerFactory.getLogger(ArrivingFrames.class);
    // A write of one block comes with the connection.
    private static final int FREE_BYTES = 5 << 10;

    private final FrameDecoder frames;
    private final Shares memory;
    private final Shares.Party party;
    private Optional<Shares.Held> held = Optional.empty();
    private int chargedBytes;

    ArrivingFrames(FrameDecoder frames, Shares memory, Shares.Party party) {
        this.frames = frames;
        this.memory = memory;
        this.party = party;
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        int bytes = Math.max(0, frames.arrivingBytes() - FREE_BYTES);
        if (bytes == chargedBytes || !ctx.channel().isActive()) {
            return;
        }
        chargedBytes = bytes;
        held.ifPresent(Shares.Held::close);
        held = bytes == 0 ? Optional.empty() : memory.tryTake(party, bytes);
        if (bytes > 0 && held.isEmpty()) {
            LOG.warn(
                    "closing {}: {} has begun too many frames",
                    ctx.channel().remoteAddress(),
                    party.name());
            ctx.close();
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        held.ifPresent(Shares.Held::close);
    }
}
