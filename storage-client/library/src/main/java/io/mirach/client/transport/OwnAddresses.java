package io.mirach.client.transport;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the addresses that a process is about to listen on: after a power cut it may start
 * before this host's network, or the name server that knows its name.
 */
public final class OwnAddresses {
    private static final Logger LOG = LoggerFactory.getLogger(OwnAddresses.class);
    private static final long LOOK_INTERVAL_MS = 500;

    /** Long enough for a network that is late, short enough for whoever mistyped an address. */
    public static final Duration LIMIT = Duration.ofSeconds(60);

    private OwnAddresses() {}

    /**
     * Returns when this host has all of them, or after the limit: to listen there then says what is
     * wrong. Blocks.
     *
     * @param hosts names or addresses
     */
    public static void await(Collection<String> hosts, Duration limit) throws InterruptedException {
        long deadline = System.nanoTime() + limit.toNanos();
        Optional<String> said = Optional.empty();
        CountDownLatch never = new CountDownLatch(1);
        while (true) {
            Optional<String> missing =
                    hosts.stream().flatMap(host -> whyMissing(host).stream()).findFirst();
            if (missing.isEmpty() || System.nanoTime() - deadline >= 0) {
                return;
            }
            if (!missing.equals(said)) {
                LOG.warn("waiting {} s for the network: {}", limit.toSeconds(), missing.get());
                said = missing;
            }
            boolean ended = never.await(LOOK_INTERVAL_MS, TimeUnit.MILLISECONDS);
            assert !ended;
        }
    }

    private static Optional<String> whyMissing(String host) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(InetAddress.getByName(host), 0));
            return Optional.empty();
        } catch (UnknownHostException unknown) {
            return Optional.of("nobody knows the address of " + host);
        } catch (BindException notHere) {
            return Optional.of("this host has no address " + host);
        } catch (IOException other) {
            return Optional.empty();
        }
    }
}
