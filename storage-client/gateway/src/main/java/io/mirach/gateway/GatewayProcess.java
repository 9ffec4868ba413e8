package io.mirach.gateway;

import io.mirach.backup.worker.BackupWorker;
import io.mirach.client.MirachClient;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.Pulse;
import io.mirach.config.HostName;
import io.mirach.metrics.Metrics;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.NvmeAddress;
import io.mirach.model.trust.Trust;
import io.mirach.nbd.NbdAddress;
import io.mirach.nbd.NbdLimits;
import io.mirach.nbd.NbdServer;
import io.mirach.nvme.NvmeLimits;
import io.mirach.nvme.NvmeServer;
import io.mirach.os.LocalPeers;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running gateway: one client of the cluster, servers of NBD and NVMe/TCP, and what they offer.
 * Thread-safe; {@link #start} and {@link #close} block.
 */
final class GatewayProcess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GatewayProcess.class);
    private static final long DETACH_TIMEOUT_SECONDS = 15;
    // For the clients of a former life to come back.
    private static final long RECONNECT_SECONDS = 5;

    private final GatewayConfig config;
    private final String host;
    private final StateDir stateDir;
    private final Keyring keyring;
    // NBD clients and nodes are served by the same few threads: a request changes hands less often.
    private final EventLoops loops;
    private final MirachClient client;
    private final GatewayMetrics metrics = new GatewayMetrics();
    private final GatewayExports exports;
    private final NbdServer server;
    private final LocalPeers localPeers = new LocalPeers();
    private final NbdClients clients;
    private final VolumeSockets sockets;
    private final ServedHosts hosts;
    private final NvmeServer target;
    // Where it listens by its configuration, with the real ports.
    private volatile List<NbdAddress> addresses = List.of();
    private volatile List<NvmeAddress> nvmeAddresses = List.of();
    private final ScheduledExecutorService announcer =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("announce", true));
    private final AtomicBoolean announceDue = new AtomicBoolean();
    private final AtomicBoolean registered = new AtomicBoolean();
    private final CountDownLatch closed = new CountDownLatch(1);
    private Optional<GatewayHttp> http = Optional.empty();
    private Optional<Metrics.Beans> beans = Optional.empty();
    private Optional<BackupWorker> worker = Optional.empty();
    private AutoCloseable following;
    // An announcement before that would lack addresses.
    private volatile boolean listening;
    private boolean closing;
    private volatile boolean clean = true;

    // Confined to the announcer, and to the thread that completes its request.
    private volatile boolean announced = true;

    private GatewayProcess(
            GatewayConfig config,
            String host,
            StateDir stateDir,
            Keyring keyring,
            EventLoops loops,
            MirachClient client) {
        this.keyring = keyring;
        this.config = config;
        this.host = host;
        this.stateDir = stateDir;
        this.client = client;
        this.exports =
                new GatewayExports(client, config.name(), config.autoAttach(), metrics, announcer);
        this.loops = loops;
        this.server = new NbdServer(exports, config.limits(), loops);
        this.hosts =
                new ServedHosts(
                        client, config.name(), metrics, this::announceSoon, System::nanoTime);
        NbdLimits limits = config.limits();
        this.target =
                new NvmeServer(
                        hosts,
                        new NvmeLimits(
                                limits.maxConnections(),
                                limits.handshakeTimeout(),
                                limits.stallTimeout(),
                                limits.peerTimeout(),
                                limits.maxPooledBytesPerConnection(),
                                config.nvmeWithoutSecret(),
                                config.authenticateNvmeDiscovery()),
                        server.budget(),
                        loops);
        this.clients = new NbdClients(exports, exports::audienceOf, keyring, localPeers);
        this.sockets =
                new VolumeSockets(
                        server,
                        clients,
                        config.listen().stream()
                                .filter(NbdAddress.Unix.class::isInstance)
                                .map(unix -> ((NbdAddress.Unix) unix).path())
                                .findFirst());
    }

    /**
     * Takes the state-dir, connects to the cluster, then serves. Fails with a MirachException, and
     * leaves nothing behind.
     */
    static GatewayProcess start(GatewayConfig config, ClusterConnector connector) {
        String host = HostName.find().orElse("unknown");
        StateDir stateDir = StateDir.open(config.stateDir());
        EventLoops loops = EventLoops.start("mirach-gateway", config.loops());
        GatewayProcess gateway = null;
        try {
            Keyring keyring = Keyring.open(config.stateDir());
            config.ca().ifPresent(ca -> new Enrolment(config, ca, keyring).await());
            MirachClient client =
                    connect(
                            config,
                            host,
                            stateDir.ownerSecret(),
                            Credentials.ofMachine(keyring),
                            loops,
                            connector);
            gateway = new GatewayProcess(config, host, stateDir, keyring, loops, client);
            if (config.listens()) {
                gateway.serve();
            }
            gateway.workOnBackups();
            return gateway;
        } catch (RuntimeException failure) {
            if (gateway == null) {
                loops.close();
                stateDir.close();
            } else {
                gateway.close();
            }
            throw failure;
        }
    }

    private static MirachClient connect(
            GatewayConfig config,
            String host,
            String ownerSecret,
            Credentials credentials,
            EventLoops loops,
            ClusterConnector connector) {
        LOG.info("gateway {} connects to {}", config.name(), config.endpoints());
        try {
            return connector.connect(config, host, ownerSecret, credentials, loops).join();
        } catch (CompletionException failure) {
            throw FutureFailure.named(failure);
        }
    }

    private void serve() {
        client.timeRoundTrips(metrics::roundTrip);
        client.runsAt(stateDir.place(), exports::serving);
        if (config.autoAttach()) {
            exports.releaseLeftovers(
                    task -> announcer.schedule(task, RECONNECT_SECONDS, TimeUnit.SECONDS));
        }
        client.tellPaths(hosts::paths);
        metrics.showPaths(hosts::all);
        following = client.onImage(this::follow);
        addresses =
                config.listen().stream()
                        .map(address -> server.listen(address, clients::atSharedSocket))
                        .toList();
        nvmeAddresses = config.listenNvme().stream().map(target::listen).toList();
        if (!nvmeAddresses.isEmpty()) {
            Pulse.start(loops.next(), Duration.ZERO, ServedHosts.LOOK_INTERVAL, hosts::look);
        }
        MetricsReaders readers =
                new MetricsReaders(localPeers, config.metricsUser(), this::isInClosedCluster);
        http =
                config.httpAddress()
                        .map(address -> GatewayHttp.start(address, metrics::page, readers::admit));
        exports.onOrderServed(this::announceSoon);
        listening = true;
        Pulse.start(announcer, Duration.ZERO, GatewayConfig.ANNOUNCE_INTERVAL, this::tick);
        LOG.info(
                "gateway {} serves {}{}",
                config.name(),
                uris(),
                config.autoAttach() ? ", every volume by name" : "");
    }

    private void workOnBackups() {
        worker =
                config.backups()
                        .map(
                                backups ->
                                        BackupWorker.start(
                                                backups,
                                                config.name(),
                                                host,
                                                this::nodes,
                                                Credentials.ofMachine(keyring),
                                                Clock.systemUTC()));
    }

    /** The configured ones may all have been replaced. */
    private List<HttpEndpoint> nodes() {
        return Stream.concat(
                        config.endpoints().stream(),
                        client.image().nodes().values().stream()
                                .map(node -> HttpEndpoint.parse(node.httpAddress())))
                .distinct()
                .toList();
    }

    /** Shows the metrics by JMX, too. Not a part of {@link #start}, since it takes a while. */
    synchronized void showByJmx() {
        if (!closing && beans.isEmpty()) {
            beans = Optional.of(metrics.showByJmx());
        }
    }

    private void follow(ClusterImage image) {
        // First, so that a socket is there once its volume is attached.
        sockets.follow(exports.owners(image), false);
        exports.follow(image);
        clients.judgeAgain();
        if (!config.listenNvme().isEmpty()) {
            hosts.follow(image);
        }
    }

    private boolean isInClosedCluster() {
        return keyring.trust().filter(Trust::closed).isPresent();
    }

    private void tick() {
        exports.retryOrders();
        announce();
    }

    /** Whoever gave an order may wait to hear of it. */
    private void announceSoon() {
        if (listening && announceDue.compareAndSet(false, true)) {
            Scheduler.executeUnlessStopped(announcer, this::announce);
        }
    }

    private void announce() {
        announceDue.set(false);
        try {
            keyring.reloadUnlessJoined();
            sockets.follow(exports.owners(client.image()), true);
            client.registerGateway(
                            new Gateway(config.name(), host, nbdUris(), nvmeUris()),
                            exports.ended(),
                            http.map(server -> Advertising.http(config, server.port())),
                            clients.plainOfOtherHosts())
                    .whenComplete((done, failure) -> announced(failure));
        } catch (RuntimeException failure) {
            // A task that throws is not run again.
            announced(failure);
        }
    }

    /** Says it once when the cluster cannot be told, and once when it can be again. */
    private void announced(Throwable failure) {
        if (failure != null && announced) {
            LOG.warn(
                    "cannot announce this gateway to the cluster, and goes on serving: {}",
                    String.valueOf(failure.getMessage()));
        } else if (failure == null && !announced) {
            LOG.info("announced to the cluster again");
        }
        announced = failure == null;
        if (announced) {
            hosts.heardLeader();
            if (registered.compareAndSet(false, true)) {
                Scheduler.executeUnlessStopped(announcer, this::markRegistered);
            }
        }
    }

    private synchronized void markRegistered() {
        try {
            if (!closing) {
                Files.writeString(GatewayJoin.registrationMark(config.stateDir()), "");
            }
        } catch (IOException failure) {
            LOG.warn("cannot write to the state-dir: {}", failure.toString());
        }
    }

    List<String> nbdUris() {
        return Advertising.uris(config, addresses, isInClosedCluster());
    }

    List<String> nvmeUris() {
        return nvmeAddresses.stream().map(address -> Advertising.uri(config, address)).toList();
    }

    List<String> uris() {
        return Stream.concat(nbdUris().stream(), nvmeUris().stream()).toList();
    }

    List<NbdAddress> addresses() {
        return addresses;
    }

    /** Blocks until {@link #close} is over. */
    void awaitClosed() throws InterruptedException {
        closed.await();
    }

    /** Whether, once closed, every connection had ended and every volume given back in time. */
    boolean closedCleanly() {
        return clean;
    }

    /**
     * Stops accepting, answers what is in flight, detaches what was attached for clients. Further
     * calls wait for the first.
     */
    @Override
    public void close() {
        synchronized (this) {
            if (closing) {
                awaitOther();
                return;
            }
            closing = true;
        }
        LOG.info("gateway {} is shutting down", config.name());
        announcer.shutdownNow();
        worker.ifPresent(BackupWorker::close);
        http.ifPresent(GatewayHttp::close);
        beans.ifPresent(Metrics.Beans::close);
        exports.refuseOpens();
        try {
            if (following != null) {
                following.close();
            }
            hosts.close();
            target.close();
            server.close(config.shutdownTimeout()).join();
            clean = server.closedCleanly();
            exports.close().get(DETACH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException late) {
            clean = false;
            LOG.warn("volumes are not detached after {} s", DETACH_TIMEOUT_SECONDS);
        } catch (InterruptedException interrupted) {
            clean = false;
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            clean = false;
            LOG.error("shutting down failed", failure);
        } finally {
            client.close();
            loops.close();
            localPeers.close();
            stateDir.close();
            LOG.info("gateway {} has ended", config.name());
            closed.countDown();
        }
    }

    private void awaitOther() {
        try {
            closed.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
