package io.mirach.client.transport;

import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.netty.buffer.ByteBuf;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A request on a {@link NodeConnection}, from its admission to its end. */
final class Call {
    final Opcode opcode;
    final int bodyBytes;
    final long deadlineNanos;
    final Supplier<Optional<MirachException>> abandoned;
    final CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
    // Until it is written.
    private ByteBuf body;

    Call(
            Opcode opcode,
            ByteBuf body,
            long deadlineNanos,
            Supplier<Optional<MirachException>> abandoned) {
        this.opcode = opcode;
        this.body = body;
        this.bodyBytes = body.readableBytes();
        this.deadlineNanos = deadlineNanos;
        this.abandoned = abandoned;
    }

    boolean isWritten() {
        return body == null;
    }

    ByteBuf takeBody() {
        ByteBuf taken = body;
        body = null;
        return taken;
    }

    void dropBody() {
        if (body != null) {
            takeBody().release();
        }
    }
}
