package io.mirach.client;

import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Certify;
import io.mirach.protocol.cluster.GetTrust;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a machine's keyring up to date: it follows the trust by long polls, and renews the
 * certificate. Any node can tell the trust. So a machine that was away finds a node that it still
 * knows, and learns of the others there. Confined to its thread, which blocks.
 */
public final class TrustFollower implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TrustFollower.class);
    private static final Duration POLL = Duration.ofSeconds(20);
    private static final Duration GRACE = Duration.ofSeconds(5);
    private static final long PAUSE_MS = 500;
    private static final int FEWEST_MEMBERS = 3;

    /** Sends {@link Opcode#CERTIFY} to the meta leader. The caller owns the reply. */
    public interface Leader {
        CompletableFuture<ByteBuf> certify(Certify request, Duration deadline);
    }

    private final Keyring keyring;
    private final NodeConnections connections;
    private final Supplier<List<String>> nodes;
    private final Leader leader;
    private final List<String> hosts;
    private final ScheduledExecutorService thread =
            Scheduler.timer(new DefaultThreadFactory("mirach-trust", true));
    private int turn = Scheduler.random().nextInt(FEWEST_MEMBERS);
    private int failuresInARow;
    private final RenewalDates dates = new RenewalDates();

    /**
     * @param nodes native addresses, those of the meta group's members first
     * @param hosts what a node's certificate has to name; empty for a gateway
     */
    public TrustFollower(
            Keyring keyring,
            NodeConnections connections,
            Supplier<List<String>> nodes,
            Leader leader,
            List<String> hosts) {
        this.keyring = keyring;
        this.connections = connections;
        this.nodes = nodes;
        this.leader = leader;
        this.hosts = hosts;
    }

    /** The native addresses of all nodes, those of the meta group's members first. */
    public static List<String> addressesIn(ClusterImage image) {
        return Stream.concat(
                        image.metaAddresses().stream(),
                        image.nodes().values().stream().map(StorageNode::nativeAddress))
                .distinct()
                .toList();
    }

    /** Does nothing for a program without a state-dir. */
    public void start() {
        if (keyring.folder().isPresent()) {
            thread.execute(this::round);
        }
    }

    private void round() {
        long begun = Scheduler.nanoTime();
        long before = keyring.trustVersion();
        try {
            // A gateway that has not joined has nothing to follow. A node hears when its cluster is
            // secured.
            if (keyring.trust().isPresent() || !hosts.isEmpty()) {
                poll(Pulse.shorten(renewIfDue() ? POLL : Duration.ofSeconds(1)));
            }
        } catch (InterruptedException closing) {
            return;
        } catch (RuntimeException e) {
            // It must go on, or revocations would not arrive.
            LOG.error("following the trust failed", e);
        }
        // A node that refuses at once must not make this spin.
        long leftMs = PAUSE_MS - TimeUnit.NANOSECONDS.toMillis(Scheduler.nanoTime() - begun);
        Scheduler.scheduleUnlessStopped(
                thread,
                this::round,
                keyring.trustVersion() > before ? 0 : leftMs,
                TimeUnit.MILLISECONDS);
    }

    private void poll(Duration wait) throws InterruptedException {
        List<String> all = nodes.get();
        if (all.isEmpty()) {
            return;
        }
        // Members hear of a change first.
        int among =
                failuresInARow < FEWEST_MEMBERS ? Math.min(FEWEST_MEMBERS, all.size()) : all.size();
        GetTrust request = new GetTrust(keyring.trustVersion(), (int) wait.toMillis());
        try {
            ByteBuf reply =
                    Scheduler.get(
                            connections.request(
                                    all.get(Math.floorMod(turn++, among)),
                                    Opcode.GET_TRUST,
                                    JsonBody.encode(request, ByteBufAllocator.DEFAULT),
                                    wait.plus(GRACE)));
            if (reply.isReadable()) {
                take(JsonBody.decode(reply, Trust.class));
            } else {
                reply.release();
            }
            failuresInARow = 0;
        } catch (ExecutionException | MirachException e) {
            LOG.debug("no news of the trust", e);
            failuresInARow++;
        }
    }

    /** A node that tells a logged trust with this node's new key has seen the rekey end. */
    private void take(Trust told) {
        if (!told.temporary()
                && keyring.key()
                        .filter(own -> told.isNode(Sha256.ofKey(own.getPublic())))
                        .isPresent()) {
            keyring.replaceTemporaryTrust(told);
        }
        keyring.adopt(told);
    }

    /** False if it is due, and could not be renewed. */
    private boolean renewIfDue() throws InterruptedException {
        Optional<Trust> trust = keyring.trust().filter(known -> !known.temporary());
        if (trust.isEmpty() || !isDue(keyring.chain().get(0), trust.get())) {
            return true;
        }
        try {
            Certify request = new Certify(Pem.of(keyring.key().orElseThrow().getPublic()), hosts);
            keyring.certify(
                    JsonBody.decode(Scheduler.get(leader.certify(request, GRACE)), String.class));
            LOG.info(
                    "The certificate is renewed, until {}",
                    keyring.chain().get(0).getNotAfter().toInstant());
            dates.renewed(Scheduler.nanoTime());
            return true;
        } catch (ExecutionException | MirachException e) {
            LOG.debug("the certificate is not renewed yet", e);
            return false;
        }
    }

    private boolean isDue(X509Certificate own, Trust trust) {
        return dates.isDue(own.getNotBefore().toInstant(), Scheduler.now(), Scheduler.nanoTime())
                || !isFrom(Pem.certificates(trust.authority()).get(0), keyring.chain())
                || !names(own).containsAll(hosts.stream().map(TrustFollower::normal).toList());
    }

    /** An operator may renew a CA under its name, with a new key or with the same. */
    private static boolean isFrom(X509Certificate authority, List<X509Certificate> chain) {
        return Pem.isSignedBy(chain.get(0), authority.getPublicKey())
                && (chain.size() == 1
                        || Pem.isOwnAuthority(authority)
                        || chain.contains(authority));
    }

    private static List<String> names(X509Certificate certificate) {
        try {
            return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .map(name -> normal(String.valueOf(name.get(1))))
                    .toList();
        } catch (CertificateParsingException e) {
            return List.of();
        }
    }

    /** An IPv6 address has many spellings. */
    private static String normal(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null ? host : NetUtil.bytesToIpAddress(address);
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
