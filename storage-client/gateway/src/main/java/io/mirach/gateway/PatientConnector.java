package io.mirach.gateway;

import io.mirach.client.MirachClient;
import io.mirach.client.transport.EventLoops;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.tls.Credentials;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a gateway to a cluster that may not be there yet: after a power cut machines start in
 * any order, and some after hours. Tries again until it succeeds, or fails in a way that time does
 * not heal; says what it waits for. Thread-safe.
 */
final class PatientConnector implements ClusterConnector {
    private static final Logger LOG = LoggerFactory.getLogger(PatientConnector.class);
    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration REMINDER = Duration.ofMinutes(5);

    /** A cluster that starts, is about to be made, or is about to be joined. */
    private static final Set<ErrorCode> PASSING =
            Set.of(
                    ErrorCode.UNREACHABLE,
                    ErrorCode.TIMEOUT,
                    ErrorCode.SHUTTING_DOWN,
                    ErrorCode.NOT_READY,
                    ErrorCode.NOT_LEADER,
                    ErrorCode.NOT_INITIALISED,
                    ErrorCode.UNAUTHENTICATED);

    private final ClusterConnector once;
    private final Duration pause;

    PatientConnector(ClusterConnector once) {
        this(once, PAUSE);
    }

    PatientConnector(ClusterConnector once, Duration pause) {
        this.once = once;
        this.pause = pause;
    }

    @Override
    public CompletableFuture<MirachClient> connect(
            GatewayConfig config,
            String host,
            String ownerSecret,
            Credentials credentials,
            EventLoops loops) {
        CompletableFuture<MirachClient> connected = new CompletableFuture<>();
        new Attempts(config, host, ownerSecret, credentials, loops, connected).next();
        return connected;
    }

    /** One attempt follows the other, so the fields need no lock. */
    private final class Attempts {
        private final GatewayConfig config;
        private final String host;
        private final String ownerSecret;
        private final Credentials credentials;
        private final EventLoops loops;
        private final CompletableFuture<MirachClient> connected;
        private String saidWhy = "";
        private long saidAtNanos;

        private Attempts(
                GatewayConfig config,
                String host,
                String ownerSecret,
                Credentials credentials,
                EventLoops loops,
                CompletableFuture<MirachClient> connected) {
            this.config = config;
            this.host = host;
            this.ownerSecret = ownerSecret;
            this.credentials = credentials;
            this.loops = loops;
            this.connected = connected;
        }

        private void next() {
            try {
                credentials.keyring().reloadUnlessJoined();
            } catch (MirachException e) {
                connected.completeExceptionally(e);
                return;
            }
            once.connect(config, host, ownerSecret, credentials, loops)
                    .whenComplete(
                            (client, failure) -> {
                                if (failure == null) {
                                    connected.complete(client);
                                } else {
                                    failed(failure);
                                }
                            });
        }

        private void failed(Throwable failure) {
            Throwable cause = FutureFailure.cause(failure);
            if (!(cause instanceof MirachException known) || !PASSING.contains(known.code())) {
                connected.completeExceptionally(cause);
                return;
            }
            say(known.getMessage());
            CompletableFuture.delayedExecutor(pause.toNanos(), TimeUnit.NANOSECONDS)
                    .execute(this::next);
        }

        private void say(String why) {
            long now = System.nanoTime();
            if (!why.equals(saidWhy) || now - saidAtNanos >= REMINDER.toNanos()) {
                LOG.warn("waiting for the cluster, to serve once it answers: {}", why);
                saidWhy = why;
                saidAtNanos = now;
            }
        }
    }
}
