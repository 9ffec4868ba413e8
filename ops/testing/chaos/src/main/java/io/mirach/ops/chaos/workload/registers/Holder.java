package io.mirach.ops.chaos.workload.registers;

import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.cipher.SectorCipher;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Epoch;
import io.mirach.model.Volume;
import io.mirach.ops.chaos.history.History;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;

/**
 * One attachment, with the ordinary client and a direct one at work under it. They write different
 * slots, since each counts its own sequence numbers.
 */
final class Holder implements AutoCloseable {
    // Longer than any stop of a node: what was sent to it waits in its socket and is delivered.
    private static final TransportConfig PATIENT =
            new TransportConfig(
                    Duration.ofSeconds(3),
                    Duration.ofSeconds(10),
                    Duration.ofSeconds(20),
                    16_384,
                    64L << 20,
                    Credentials.NONE);

    private final String gateway;
    private final MirachClient client;
    private final Volume volume;
    private final AttachedVolume attached;
    private final NodeConnections connections;
    private final SessionClient session;
    private final DirectClient direct;
    private volatile boolean closed;

    Holder(
            String name,
            String gateway,
            MirachClient client,
            AttachedVolume attached,
            EventLoops loops,
            Credentials credentials,
            Function<Volume, Optional<SectorCipher>> ciphers,
            History history,
            Pace pace,
            Random random) {
        this.gateway = gateway;
        this.client = client;
        this.volume = client.image().volumeNamed(attached.name()).orElseThrow();
        this.attached = attached;
        this.session = new SessionClient(name + "-session", attached, history);
        this.connections =
                new NodeConnections(
                        loops,
                        PATIENT.with(credentials),
                        name,
                        () -> Optional.of(client.image().clusterId()));
        this.direct =
                new DirectClient(
                        name + "-direct",
                        attached.epoch(),
                        volume,
                        ciphers.apply(volume),
                        client::image,
                        connections,
                        history,
                        pace,
                        random);
    }

    String gateway() {
        return gateway;
    }

    /** As it was when it was attached. */
    Volume volume() {
        return volume;
    }

    long epoch() {
        return attached.epoch().value();
    }

    /** Whether no placement group admits an attachment any more, as far as this client knows. */
    boolean isGone(long epoch) {
        return client.image().accessTo(volume.id()).attachment(new Epoch(epoch)).isEmpty();
    }

    SessionClient session() {
        return session;
    }

    DirectClient direct() {
        return direct;
    }

    boolean isClosed() {
        return closed;
    }

    /** Ends without detaching, as a client that is killed. */
    @Override
    public void close() {
        closed = true;
        connections.close();
        client.close();
    }
}
