package io.mirach.raft.ratis.peer;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.ratis.thirdparty.com.google.protobuf.BytesValue;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.NullMarked;

/** Both ends of {@link io.mirach.raft.RaftHost#exchange}. Thread-safe; never blocks. */
@NullMarked
public final class Exchanges {
    private final Function<UUID, Optional<HostPort>> addresses;
    private final BiFunction<UUID, HostPort, PeerLink> newLink;
    private final Map<UUID, PeerLink> links = new ConcurrentHashMap<>();
    private volatile Optional<UnaryOperator<byte[]>> answering = Optional.empty();
    private volatile boolean closed;

    Exchanges(
            Function<UUID, Optional<HostPort>> addresses,
            BiFunction<UUID, HostPort, PeerLink> newLink) {
        this.addresses = addresses;
        this.newLink = newLink;
    }

    public CompletableFuture<byte[]> ask(UUID peer, byte[] message) {
        Optional<HostPort> address = addresses.apply(peer);
        if (closed || address.isEmpty()) {
            return CompletableFuture.failedFuture(new IOException("no way to peer " + peer));
        }
        PeerLink link = links.computeIfAbsent(peer, id -> newLink.apply(id, address.get()));
        link.address(address.get());
        return link.call(PeerFrame.EXCHANGE, wrap(message)).thenApply(Exchanges::unwrap);
    }

    public void answerBy(UnaryOperator<byte[]> answer) {
        answering = Optional.of(answer);
    }

    MessageLite answer(byte[] body) throws IOException {
        return wrap(
                answering
                        .orElseThrow(() -> new IOException("this host is starting"))
                        .apply(unwrap(body)));
    }

    /** On the loop of the links. */
    void close() {
        closed = true;
        links.values().forEach(PeerLink::close);
    }

    private static MessageLite wrap(byte[] message) {
        return BytesValue.of(UnsafeByteOperations.unsafeWrap(message));
    }

    private static byte[] unwrap(byte[] body) {
        try {
            return PeerFrame.decode(BytesValue.parser(), body).getValue().toByteArray();
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }
}
