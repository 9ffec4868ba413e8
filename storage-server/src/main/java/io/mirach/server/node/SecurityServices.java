package io.mirach.server.node;

import io.mirach.client.TrustFollower;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.Pulse;
import io.mirach.model.ClusterImage;
import io.mirach.protocol.Opcode;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.AuditCommand;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.KeptTime;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.node.forming.NodeSecurity;
import io.mirach.server.security.AuditFeed;
import io.mirach.server.security.LogoutExchange;
import io.mirach.server.security.NewKeys;
import io.mirach.server.security.SecretKeeper;
import io.mirach.server.security.TrustService;
import io.mirach.server.security.VolumeGuard;
import io.mirach.server.time.ClockExchange;
import io.mirach.server.transport.RequestHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * What a member of a cluster runs for its security, and to know the time by which things expire.
 * Wiring only. Thread-safe.
 */
final class SecurityServices implements AutoCloseable {
    private static final Duration NOTE_DEADLINE = Duration.ofSeconds(30);

    private final NodeSecurity own;
    private final MetaGroup meta;
    private final TrustService service;
    private final ClockExchange clocks;
    private final KeptTime keptTime;
    private final VolumeGuard guard;
    private final TrustFollower follower;
    private final NewKeys newKeys;
    private final SecretKeeper secrets;
    private final LogoutExchange logouts;
    private final Optional<AuditFeed> feed;

    SecurityServices(
            NodeConfig config,
            NodeIdentity identity,
            ClusterLinks links,
            MetaGroup meta,
            MemberThreads threads,
            EventLoops loops) {
        this.own = links.security();
        this.meta = meta;
        this.keptTime = KeptTime.open(identity, own.clock());
        this.clocks =
                new ClockExchange(
                        config.name(),
                        own.clock(),
                        links.addresses()::image,
                        links.connections()::request);
        this.service =
                new TrustService(own.authenticator(), meta, links.map(), threads.keys, own.clock());
        this.guard =
                new VolumeGuard(
                        links.map(),
                        meta,
                        links.addresses(),
                        links.connections(),
                        own.authenticator(),
                        loops.group());
        this.follower =
                new TrustFollower(
                        own.keyring(),
                        links.connections(),
                        () -> tellers(links.addresses().image(), config.name()),
                        (request, deadline) -> meta.call(Opcode.CERTIFY, request, deadline),
                        own.hosts());
        this.newKeys = new NewKeys(config.name(), own.keyring(), meta, own.clock());
        this.logouts =
                new LogoutExchange(
                        own.logouts(),
                        links.connections(),
                        () -> tellers(links.addresses().image(), config.name()),
                        threads.keys);
        this.secrets =
                new SecretKeeper(
                        config.name(),
                        meta,
                        links.connections(),
                        links.addresses()::image,
                        own.clock());
        this.feed =
                config.security()
                        .auditSyslog()
                        .map(daemon -> new AuditFeed(daemon, config.name(), meta));
    }

    /**
     * Whom a node asks for the trust. A long poll at itself would keep it from learning of a leader
     * whose key it lacks.
     */
    static List<String> tellers(ClusterImage image, String self) {
        List<String> others = new ArrayList<>(TrustFollower.addressesIn(image));
        Optional.ofNullable(image.nodes().get(self))
                .ifPresent(node -> others.remove(node.nativeAddress()));
        return others;
    }

    Map<Opcode, RequestHandler> handlers() {
        Map<Opcode, RequestHandler> handlers = new EnumMap<>(service.handlers());
        handlers.putAll(clocks.handlers());
        handlers.put(Opcode.LOGOUTS, logouts.handler());
        return handlers;
    }

    /** See {@link SecretKeeper#sealed(Security)}. */
    Security sealed(Security first) {
        return secrets.sealed(first);
    }

    RequestHandler guarded(Opcode opcode, RequestHandler handler) {
        return guard.guarded(opcode, handler);
    }

    void start(ScheduledExecutorService thread) {
        Pulse.start(thread, Duration.ZERO, ClockExchange.INTERVAL, clocks::tick);
        Pulse.start(thread, ClockExchange.INTERVAL, ClockExchange.INTERVAL, keptTime::tick);
        follower.start();
        feed.ifPresent(AuditFeed::start);
        if (own.keyring().folder().isPresent()) {
            thread.scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
        }
    }

    private void tick() {
        newKeys.tick();
        secrets.tick();
        logouts.tick();
        own.refusals()
                .sendDue(
                        events ->
                                own.keyring().trust().isEmpty()
                                        ? CompletableFuture.completedFuture(null)
                                        : meta.change(
                                                new AuditCommand.Noted(events, AuditLog.KEPT),
                                                NOTE_DEADLINE));
    }

    @Override
    public void close() {
        follower.close();
        feed.ifPresent(AuditFeed::close);
    }
}
