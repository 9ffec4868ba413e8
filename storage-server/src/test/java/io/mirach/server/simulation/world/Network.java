package io.mirach.server.simulation.world;

import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.ErrorReplyCodec;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.data.ReadPosition;
import io.mirach.protocol.data.ReadRequestCodec;
import io.mirach.server.transport.RequestHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Carries the native protocol's requests. It delays and reorders them, and in a storm also drops
 * and repeats them.
 */
public final class Network {
    // How long a real connection takes to notice that its peer is silent.
    private static final long SILENCE_NANOS =
            TransportConfig.DEFAULT.pingAfter().plus(TransportConfig.DEFAULT.deadAfter()).toNanos();
    private static final long SLOW_NANOS = 60 * World.MS;
    private static final long FAR_NANOS = 8 * World.MS;
    private static final long LATEST_NANOS = 20 * World.SECOND;

    /** A node's handlers, for callers of a generation of the meta group. */
    public interface Server {
        RequestHandler handler(Opcode opcode, Optional<Long> generation);
    }

    private record Listener(SimulatedThread loop, Server server) {}

    private final World world;
    private final Map<String, Listener> listeners = new HashMap<>();
    private final Map<Set<String>, Long> cutUntilNanos = new HashMap<>();
    private final Map<Map.Entry<String, Opcode>, Long> withheldUntilNanos = new HashMap<>();
    private Optional<String> muted = Optional.empty();
    private Optional<String> slowed = Optional.empty();
    private final Map<String, String> nearest = new HashMap<>();
    private long followerReads;
    private double faultRate;
    private long lastLateNanos;

    public Network(World world) {
        this.world = world;
    }

    /** Sets the chance of each kind of fault for a message; zero ends the storm. */
    public void storm(double rate) {
        faultRate = rate;
    }

    public void cut(String one, String other, long nanos) {
        if (!one.equals(other)) {
            cutUntilNanos.put(Set.of(one, other), world.now() + nanos);
        }
    }

    /** Loses what one process sends by the native protocol. It still receives, and replicates. */
    public void mute(Optional<String> process) {
        muted = process;
    }

    /** Loses the answers to one kind of a process's requests, until a time. */
    public void withhold(String process, Opcode opcode, long untilNanos) {
        withheldUntilNanos.put(Map.entry(process, opcode), untilNanos);
    }

    /** Delays all requests to one process, and all that it asks. */
    public void slowDown(Optional<String> process) {
        slowed = process;
    }

    /** Delays a client's requests to all nodes but one. */
    public void placeNear(String client, String node) {
        nearest.put(client, node);
    }

    /** How many reads were answered that named a follower. */
    public long followerReads() {
        return followerReads;
    }

    private boolean loses(SimulatedProcess from, SimulatedProcess to) {
        return isCut(from, to) || (!from.equals(to) && muted.equals(Optional.of(from.name())));
    }

    long latencyNanos(SimulatedProcess from, SimulatedProcess to) {
        boolean slow =
                slowed.filter(name -> name.equals(from.name()) != name.equals(to.name()))
                        .isPresent();
        boolean far = !nearest.getOrDefault(from.name(), to.name()).equals(to.name());
        return latencyNanos() + (slow ? SLOW_NANOS : 0) + (far ? FAR_NANOS : 0);
    }

    /** Whether all cuts have healed, and all late requests have arrived. */
    public boolean isCalm() {
        cutUntilNanos.values().removeIf(until -> until <= world.now());
        return cutUntilNanos.isEmpty() && world.now() > lastLateNanos;
    }

    boolean strikes() {
        return world.chance(faultRate);
    }

    long latencyNanos() {
        return world.random().nextLong(50_000, strikes() ? 500 * World.MS : 2 * World.MS);
    }

    boolean connects(SimulatedProcess one, SimulatedProcess other) {
        return !one.hasCrashed()
                && !other.hasCrashed()
                && !one.isFrozen()
                && !other.isFrozen()
                && !isCut(one, other);
    }

    private boolean isCut(SimulatedProcess one, SimulatedProcess other) {
        return !cutUntilNanos.isEmpty()
                && !one.name().equals(other.name())
                && cutUntilNanos.getOrDefault(Set.of(one.name(), other.name()), 0L) > world.now();
    }

    /** Serves an address until the result is run. */
    public Runnable listen(String address, SimulatedThread loop, Server server) {
        listeners.put(address, new Listener(loop, server));
        return () -> listeners.remove(address);
    }

    public NodeConnections connect(SimulatedThread loop, Caller caller, Optional<Long> generation) {
        return new NodeConnections(
                EventLoops.of(loop),
                TransportConfig.DEFAULT,
                loop.process().name(),
                Optional::empty) {
            @Override
            public CompletableFuture<ByteBuf> request(
                    String address,
                    Opcode opcode,
                    ByteBuf body,
                    Duration timeout,
                    Supplier<Optional<MirachException>> abandoned) {
                Call call = new Call(loop, caller, listeners.get(address), opcode, generation);
                call.send(take(body), timeout.toNanos());
                return call.reply;
            }
        };
    }

    static byte[] take(ByteBuf buffer) {
        byte[] bytes = ByteBufUtil.getBytes(buffer);
        buffer.release();
        return bytes;
    }

    /** It has no field for the body, since its timers keep it long after the answer. */
    private final class Call {
        private final CompletableFuture<ByteBuf> reply = new CompletableFuture<>();
        private final SimulatedThread from;
        private final Caller caller;
        private final Listener to;
        private final Opcode opcode;
        private final Optional<Long> generation;

        Call(
                SimulatedThread from,
                Caller caller,
                Listener to,
                Opcode opcode,
                Optional<Long> generation) {
            this.from = from;
            this.caller = caller;
            this.to = to;
            this.opcode = opcode;
            this.generation = generation;
        }

        void send(byte[] body, long timeoutNanos) {
            if (to == null || from.process().hasCrashed()) {
                failAfter(latencyNanos(), ErrorCode.UNREACHABLE);
                return;
            }
            failAfter(timeoutNanos, ErrorCode.TIMEOUT);
            if (loses(from.process(), to.loop.process()) || strikes()) {
                breakOff();
                return;
            }
            world.after(latencyNanos(from.process(), to.loop.process()), () -> deliver(body, true));
            world.after(SILENCE_NANOS, this::watch);
            // Orders to groups are few, and their late copies do the most harm.
            if (world.chance(opcode == Opcode.GROUP_ORDER ? 5 * faultRate : faultRate)) {
                // As the first try of a request that its sender has repeated since.
                long nanos = world.random().nextLong(LATEST_NANOS);
                lastLateNanos = Math.max(lastLateNanos, world.now() + nanos);
                world.after(nanos, () -> deliver(body, false));
            }
        }

        private void watch() {
            if (reply.isDone()) {
                return;
            }
            if (connects(from.process(), to.loop.process())) {
                world.after(SILENCE_NANOS, this::watch);
            } else {
                failAfter(0, ErrorCode.UNREACHABLE);
            }
        }

        private void breakOff() {
            failAfter(world.chance(0.8) ? 50 * World.MS : SILENCE_NANOS, ErrorCode.UNREACHABLE);
        }

        private void failAfter(long nanos, ErrorCode code) {
            world.after(
                    nanos,
                    () -> {
                        if (!reply.isDone()) {
                            from.offer(
                                    () ->
                                            reply.completeExceptionally(
                                                    new MirachException(
                                                            code, "no answer to " + opcode)));
                        }
                    });
        }

        private boolean readsFromFollower(byte[] body) {
            return opcode == Opcode.READ
                    && ReadRequestCodec.decode(Unpooled.wrappedBuffer(body))
                            .position()
                            .filter(ReadPosition::ofFollower)
                            .isPresent();
        }

        private void deliver(byte[] body, boolean awaited) {
            to.loop.offer(
                    () ->
                            CompletableFuture.completedFuture(Unpooled.wrappedBuffer(body.clone()))
                                    .thenCompose(
                                            request ->
                                                    to.server
                                                            .handler(opcode, generation)
                                                            .handle(caller, request))
                                    .thenApply(Network::take)
                                    .whenComplete(
                                            (answer, failure) -> {
                                                followerReads +=
                                                        failure == null && readsFromFollower(body)
                                                                ? 1
                                                                : 0;
                                                answered(answer, failure, awaited);
                                            }));
        }

        private void answered(byte[] answer, Throwable failure, boolean awaited) {
            if (to.loop.process().hasCrashed()) {
                return;
            }
            ErrorCode code = failure == null ? ErrorCode.OK : FutureFailure.named(failure).code();
            world.trace(
                    (awaited ? "answers " : "answers a late ")
                            + opcode
                            + " of "
                            + from.process().name()
                            + ": "
                            + code);
            if (failure != null && !(FutureFailure.cause(failure) instanceof MirachException)) {
                world.fail(failure);
            }
            if (!awaited) {
                return;
            }
            if (loses(to.loop.process(), from.process())
                    || world.now()
                            < withheldUntilNanos.getOrDefault(
                                    Map.entry(from.process().name(), opcode), 0L)
                    || strikes()) {
                breakOff();
                return;
            }
            Runnable arrive =
                    failure == null
                            ? () -> reply.complete(Unpooled.wrappedBuffer(answer))
                            : () ->
                                    reply.completeExceptionally(
                                            ErrorReplyCodec.decode(
                                                    code.number(),
                                                    ErrorReplyCodec.encode(
                                                            FutureFailure.named(failure),
                                                            ByteBufAllocator.DEFAULT)));
            world.after(latencyNanos(), () -> from.offer(arrive));
        }
    }
}
