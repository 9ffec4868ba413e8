package io.mirach.ops.chaos.members;

import io.mirach.raft.PeerConnections;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The connections of one host with its peers, from its start to its kill. Thread-safe. */
final class Links implements PeerConnections {
    private final Set<Channel> open = ConcurrentHashMap.newKeySet();
    private final Set<Integer> deafPorts = ConcurrentHashMap.newKeySet();
    private volatile boolean dead;

    /** Takes a connection before anything passes it. */
    @Override
    public void connected(Channel channel) {
        accepted(channel);
    }

    @Override
    public void accepted(Channel channel) {
        channel.pipeline().addFirst(new Loss(channel));
        open.add(channel);
        channel.closeFuture().addListener(closed -> open.remove(channel));
        if (dead) {
            channel.close();
        }
    }

    /** From now on nothing that this host asks of the peer on that port is heard or answered. */
    void loseTo(int port) {
        deafPorts.add(port);
    }

    /** Nothing leaves or reaches this host any more, not even a farewell. */
    void cut() {
        dead = true;
        open.forEach(Channel::close);
    }

    private final class Loss extends ChannelDuplexHandler {
        // Of a peer that connected to this host, no port on which anybody listens.
        private final int port;

        Loss(Channel channel) {
            this.port = ((InetSocketAddress) channel.remoteAddress()).getPort();
        }

        private boolean passes() {
            return !dead && !deafPorts.contains(port);
        }

        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            if (passes()) {
                ctx.write(message, promise);
            } else {
                ReferenceCountUtil.release(message);
                promise.trySuccess();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (passes()) {
                ctx.fireChannelRead(message);
            } else {
                ReferenceCountUtil.release(message);
            }
        }
    }
}
