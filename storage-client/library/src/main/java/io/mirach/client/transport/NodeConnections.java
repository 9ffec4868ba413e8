package io.mirach.client.transport;

import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Frame;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.NodeNames;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Hello;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Credentials;
import io.mirach.tls.Token;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connections to nodes, made when something is to be sent and made again when they broke. An event
 * loop that reads or writes blocks has its own to each node, so that no request changes threads.
 * All else shares one per node. Thread-safe; never blocks. Only the simulation extends it.
 */
public class NodeConnections implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NodeConnections.class);

    // An address that cannot be reached is tried no more often than this, however many ask.
    private static final long RECONNECT_PAUSE_NANOS = Duration.ofMillis(50).toNanos();

    private static final long MISDIRECTED_MS = 1000;

    private record Route(String address, EventLoop loop) {}

    private record Entry(NodeConnection connection, long openedNanos) {}

    private final EventLoops loops;
    private final TransportConfig config;
    private final Supplier<Hello> greeting;
    private final Supplier<Optional<UUID>> clusterId;
    private final Map<Route, Entry> byRoute = new ConcurrentHashMap<>();
    private final Map<String, Route> sharedRoutes = new ConcurrentHashMap<>();
    private volatile Optional<RoundTrips> roundTrips = Optional.empty();
    private volatile Map<NodeAddress, String> nodesByHostName = Map.of();
    private volatile Consumer<String> silence = address -> {};
    private volatile boolean closed;

    /**
     * @param self this side's name, for the peers' logs
     * @param clusterId what cluster peers must belong to; empty while it is not known
     */
    public NodeConnections(
            EventLoops loops,
            TransportConfig config,
            String self,
            Supplier<Optional<UUID>> clusterId) {
        this(loops, config, self, clusterId, Optional.empty());
    }

    /** Of a node; see {@link Hello#metaGeneration}. */
    public NodeConnections(
            EventLoops loops,
            TransportConfig config,
            String self,
            Supplier<Optional<UUID>> clusterId,
            Optional<Long> metaGeneration) {
        this.loops = loops;
        this.config = config;
        this.greeting =
                () ->
                        new Hello(
                                Frame.PROTOCOL_VERSION,
                                clusterId.get(),
                                self,
                                config.credentials().token().map(Token::text),
                                metaGeneration);
        this.clusterId = clusterId;
    }

    /**
     * Sends a request. Takes ownership of {@code body}; the caller owns the reply's body. Completes
     * on the connection's event loop (at once on the caller's thread when nothing can be sent), and
     * fails with the peer's own refusal, or with BACK_PRESSURED (not sent), UNREACHABLE (no
     * connection, or it broke) or TIMEOUT. After the latter two it is unknown whether the request
     * took effect, unless {@link NeverSent} is the cause. WRONG_CLUSTER, NOT_INITIALISED and
     * UNSUPPORTED_VERSION may also mean the peer as a whole: then nothing was sent.
     *
     * @param address {@code host:port}
     */
    public CompletableFuture<ByteBuf> request(
            String address, Opcode opcode, ByteBuf body, Duration timeout) {
        return request(address, opcode, body, timeout, Optional::empty);
    }

    /**
     * Sends a request that its caller may give up.
     *
     * @param abandoned polled on the event loop while the request waits to be sent. If it gives a
     *     reason, the request fails with it and is not sent.
     */
    public CompletableFuture<ByteBuf> request(
            String address,
            Opcode opcode,
            ByteBuf body,
            Duration timeout,
            Supplier<Optional<MirachException>> abandoned) {
        NodeConnection connection;
        try {
            connection = connectionOf(route(address, opcode));
        } catch (MirachException e) {
            body.release();
            return CompletableFuture.failedFuture(e);
        }
        return connection.request(opcode, body, timeout, abandoned);
    }

    /**
     * Looks up the names of all nodes now. The first request to one may come with a failover, while
     * the name server is away too.
     */
    public void lookUpAhead(ClusterImage image) {
        Map<NodeAddress, String> named = new HashMap<>();
        for (StorageNode node : image.nodes().values()) {
            try {
                NodeAddress address = NodeAddress.parse(node.nativeAddress());
                NodeNames.SHARED.lookUpAhead(address.host());
                if (address.numeric().isEmpty()) {
                    // A node that is gone may have left its address to another.
                    named.merge(address, node.name(), (one, other) -> "");
                }
                NodeNames.SHARED.lookUpAhead(NodeAddress.parse(node.httpAddress()).host());
            } catch (MirachException toldByRequests) {
                LOG.debug("node {} has no address", node.name(), toldByRequests);
            }
        }
        named.values().removeIf(String::isEmpty);
        if (!named.equals(nodesByHostName)) {
            nodesByHostName = named;
            byRoute.forEach(
                    (route, entry) ->
                            closeIfMisdirected(
                                    NodeAddress.parse(route.address()), entry.connection()));
        }
    }

    /**
     * An outdated DNS answer may lead to another node, as when pods swap their addresses. That
     * connection would never break, so the wanted node would stay out of reach. It first lasts long
     * enough to fetch a map, because ours may be what is outdated.
     */
    private void closeIfMisdirected(NodeAddress address, NodeConnection connection) {
        connection
                .nodeName()
                .thenAccept(
                        name -> {
                            if (!nodesByHostName.getOrDefault(address, name).equals(name)) {
                                MirachException why =
                                        new MirachException(
                                                ErrorCode.UNREACHABLE,
                                                address + " leads to another node, " + name);
                                Scheduler.delayed(MISDIRECTED_MS, TimeUnit.MILLISECONDS)
                                        .execute(() -> connection.close(why));
                            }
                        });
    }

    public Credentials credentials() {
        return config.credentials();
    }

    /** From now on, times up to ten pings a second on each connection that carries requests. */
    public void timeRoundTrips(RoundTrips listener) {
        roundTrips = Optional.of(listener);
    }

    /**
     * From now on, tells the address of a connection that answers no ping, well before it is given
     * up. The listener runs on an event loop.
     */
    public void onSilence(Consumer<String> listener) {
        silence = listener;
    }

    private Route route(String address, Opcode opcode) {
        boolean forBlocks =
                opcode == Opcode.READ || opcode == Opcode.WRITE || opcode == Opcode.ZERO;
        Optional<EventLoop> own = forBlocks ? loops.current() : Optional.empty();
        return own.isPresent()
                ? new Route(address, own.get())
                : sharedRoutes.computeIfAbsent(address, first -> new Route(address, loops.next()));
    }

    private NodeConnection connectionOf(Route route) {
        Entry entry = byRoute.get(route);
        if (entry != null && entry.connection().closedBy().isEmpty()) {
            return entry.connection();
        }
        NodeAddress parsed = NodeAddress.parse(route.address());
        long now = System.nanoTime();
        return byRoute.compute(route, (key, current) -> current(parsed, route, current, now))
                .connection();
    }

    private Entry current(NodeAddress address, Route route, Entry current, long now) {
        if (closed) {
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "connections are closed");
        }
        if (current != null) {
            Optional<MirachException> closedBy = current.connection().closedBy();
            if (closedBy.isEmpty()) {
                return current;
            }
            if (!current.connection().wasGreeted()
                    && now - current.openedNanos() < RECONNECT_PAUSE_NANOS) {
                throw closedBy.get();
            }
        }
        NodeConnection connection =
                new NodeConnection(
                        address,
                        config,
                        greeting,
                        clusterId,
                        route.loop(),
                        new RoundTripProbe(() -> roundTrips),
                        new Silence(config, () -> silence.accept(route.address())));
        closeIfMisdirected(address, connection);
        open(connection, address);
        return new Entry(connection, now);
    }

    private void open(NodeConnection connection, NodeAddress address) {
        address.find()
                .whenComplete(
                        (found, failure) -> {
                            if (failure == null) {
                                connection.open(loops.socketChannel(), found);
                            } else {
                                connection.close(
                                        new MirachException(
                                                ErrorCode.UNREACHABLE,
                                                address + ": unknown host",
                                                failure));
                            }
                        });
    }

    /** Closes all; requests in flight fail with UNREACHABLE. */
    @Override
    public void close() {
        closed = true;
        MirachException cause = new MirachException(ErrorCode.UNREACHABLE, "closed by this side");
        byRoute.values().forEach(entry -> entry.connection().close(cause));
    }
}
