package io.mirach.client.transport;

import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** Sends requests to nodes, as {@link NodeConnections} does. */
public interface NodeRequests {
    /** Takes ownership of {@code body}; the caller owns the reply. */
    CompletableFuture<ByteBuf> request(
            String address, Opcode opcode, ByteBuf body, Duration timeout);
}
