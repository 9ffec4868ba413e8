package io.mirach.server.transport;

import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Permission;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.Shares;
import io.netty.buffer.ByteBuf;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * What the clients of a node's native port share, beside the {@link RequestMemory}. Other nodes are
 * not counted: their requests keep the cluster together. Thread-safe.
 */
final class CallerLimits {
    // Never compressed, or with a limit of their own.
    private static final Set<Opcode> BINARY =
            EnumSet.of(
                    Opcode.WRITE,
                    Opcode.ZERO,
                    Opcode.READ,
                    Opcode.BLOCK_STATUS,
                    Opcode.PEEK,
                    Opcode.LEADS,
                    Opcode.LEADS_META,
                    Opcode.GET_PERMIT,
                    Opcode.RETURN_PERMIT,
                    Opcode.PROBE,
                    Opcode.LEASE_CLAIMS);
    // Enough to renew 50,000 attachments.
    private static final int MAX_MESSAGE_BYTES = 2 << 20;
    // In an open cluster, anybody can speak as a node.
    private static final int MAX_NODE_MESSAGE_BYTES = 8 << 20;
    // So clients never take all of the 16,384 places of those who wait for the cluster map.
    private static final int MIN_CHARGE_BYTES = 1 << 10;
    private static final int MIN_ARRIVING_BYTES = 8 << 20;

    final Shares connections;
    final Shares arrivingBytes;
    private final Shares messageBytes = new Shares("the memory for messages", 12 << 20, 2 << 20);

    CallerLimits(NativeServerConfig config) {
        int eighth = config.maxConnections() / 8;
        this.connections = new Shares("connections", config.maxConnections() - eighth, eighth / 2);
        this.arrivingBytes =
                new Shares(
                        "the memory for arriving frames",
                        Math.max(MIN_ARRIVING_BYTES, config.maxBytesInAll() / 3),
                        config.maxBytesInAll() / 24);
    }

    /** As {@link RequestHandler#handle}. A message counts as unpacked, until it is answered. */
    CompletableFuture<ByteBuf> handle(
            Opcode opcode,
            RequestHandler handler,
            Caller caller,
            Shares.Party party,
            ByteBuf body) {
        if (BINARY.contains(opcode) || caller.role() == Role.NODE) {
            return handler.handle(caller, body);
        }
        boolean ofNodes = opcode.permission() == Permission.REPLICATE;
        long bytes = JsonBody.unpackedBytes(body);
        int most = ofNodes ? MAX_NODE_MESSAGE_BYTES : MAX_MESSAGE_BYTES;
        if (bytes > most) {
            body.release();
            throw new MirachException(
                    ErrorCode.FRAME_TOO_LARGE,
                    "a message of " + bytes + " bytes when unpacked; at most " + most);
        }
        if (ofNodes) {
            return handler.handle(caller, body);
        }
        Shares.Held held;
        try {
            held = messageBytes.take(party, Math.max(bytes, MIN_CHARGE_BYTES));
        } catch (MirachException e) {
            body.release();
            throw e;
        }
        try {
            CompletableFuture<ByteBuf> answer = handler.handle(caller, body);
            answer.whenComplete((reply, failure) -> held.close());
            return answer;
        } catch (RuntimeException e) {
            held.close();
            throw e;
        }
    }
}
