package io.mirach.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** Which users of a node's own machine may connect to it. Thread-safe; never blocks. */
@NullMarked
public interface Neighbours {
    Neighbours ALL = (remote, local) -> CompletableFuture.completedFuture(true);

    /** True for other machines. A failure counts as a refusal. */
    CompletableFuture<Boolean> admit(InetSocketAddress remote, InetSocketAddress local);

    /** Lets nothing of a new connection through until it is admitted. On its event loop. */
    default void guard(Channel channel) {
        if (this == ALL) {
            return;
        }
        if (!(channel.remoteAddress() instanceof InetSocketAddress remote
                && channel.localAddress() instanceof InetSocketAddress local)) {
            channel.close();
            return;
        }
        // Epoll reads what a client has sent before its end, although nobody asks for it.
        var gate =
                new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object message) {
                        ReferenceCountUtil.release(message);
                        ctx.close();
                    }
                };
        channel.config().setAutoRead(false);
        channel.pipeline().addFirst(gate);
        admit(remote, local)
                .exceptionally(unknown -> false)
                .thenAccept(
                        admitted ->
                                Visitor.onLoop(
                                        channel,
                                        () -> {
                                            if (admitted && channel.isOpen()) {
                                                channel.pipeline().remove(gate);
                                                channel.config().setAutoRead(true);
                                            } else {
                                                channel.close();
                                            }
                                        }));
    }
}
