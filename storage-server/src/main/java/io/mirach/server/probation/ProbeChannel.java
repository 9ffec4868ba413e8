package io.mirach.server.probation;

import io.mirach.client.transport.NodeRequests;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.RaftHost;
import io.mirach.server.probation.ProbePath.Network;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Carries probes over both networks. Thread-safe; never blocks. */
interface ProbeChannel {
    /** A connection is given up sooner if it is silent. Any later answer counts. */
    Duration TIMEOUT = Duration.ofSeconds(30);

    /** The last is the answer of a node whose data dir is closed. */
    Set<ErrorCode> NO_ANSWER =
            Set.of(ErrorCode.UNREACHABLE, ErrorCode.TIMEOUT, ErrorCode.NO_SUCH_NODE);

    /**
     * Fails without an answer. Empty if the node refuses, or this one has no Raft host to send by.
     */
    CompletableFuture<Optional<byte[]>> send(Probers.Target to, Network network, byte[] probe);

    /**
     * @param client connections that carry nothing else
     * @param replication any Raft host of this node
     */
    static ProbeChannel of(NodeRequests client, Supplier<Optional<RaftHost>> replication) {
        return (to, network, probe) ->
                network == Network.REPLICATION
                        ? replication
                                .get()
                                .map(host -> host.exchange(to.dataDir(), probe))
                                .map(ProbeChannel::limited)
                                .orElseGet(
                                        () -> CompletableFuture.completedFuture(Optional.empty()))
                        : client.request(
                                        to.nativeAddress(),
                                        Opcode.PROBE,
                                        Unpooled.wrappedBuffer(probe),
                                        TIMEOUT)
                                .thenApply(reply -> Optional.of(take(reply)))
                                .exceptionally(ProbeChannel::refusal);
    }

    /** A host whose disk hangs may never end an exchange. The next one may use another host. */
    private static CompletableFuture<Optional<byte[]>> limited(CompletableFuture<byte[]> exchange) {
        return Scheduler.orTimeout(exchange, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(Optional::of);
    }

    private static Optional<byte[]> refusal(Throwable failure) {
        MirachException cause = FutureFailure.named(failure);
        if (NO_ANSWER.contains(cause.code())) {
            throw cause;
        }
        return Optional.empty();
    }

    /** Takes ownership. */
    static byte[] take(ByteBuf body) {
        try {
            return ByteBufUtil.getBytes(body);
        } finally {
            body.release();
        }
    }
}
