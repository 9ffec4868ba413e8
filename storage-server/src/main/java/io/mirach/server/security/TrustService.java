package io.mirach.server.security;

import io.mirach.client.transport.NodeConnections;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.AuditHead;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.JsonBody;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.Opcode;
import io.mirach.protocol.cluster.Certify;
import io.mirach.protocol.cluster.GetTrust;
import io.mirach.server.cluster.FormerKeys;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import io.mirach.server.transport.RequestHandler;
import io.mirach.server.transport.WaitingReply;
import io.mirach.tls.Authenticator;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.netty.buffer.ByteBufAllocator;
import java.security.PublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** Answers the native requests about keys and certificates. Thread-safe; never blocks. */
public final class TrustService {
    private static final int MAX_WAIT_MS = 60_000;
    private static final Duration INSPECTION_TIMEOUT = Duration.ofSeconds(5);

    /**
     * The request INSPECT.
     *
     * @param trustVersion that the answer waits for, for a moment
     */
    public record Query(long trustVersion) {}

    /**
     * What a node says of itself.
     *
     * @param key its digest; empty without a state-dir
     * @param anonymous see {@link Authenticator#anonymousCallers}
     * @param audit the newest record of its replica of the meta group
     * @param publicKey in PEM
     * @param formerKeys the digests of its {@link FormerKeys}
     */
    public record Inspection(
            String key,
            long trustVersion,
            List<String> anonymous,
            AuditHead audit,
            Optional<String> publicKey,
            Optional<Set<String>> formerKeys) {}

    private final Authenticator authenticator;
    private final MetaGroup meta;
    private final ClusterMap map;
    private final Executor signer;
    private final ClusterClock clock;

    /**
     * @param signer makes certificates, which takes milliseconds
     */
    public TrustService(
            Authenticator authenticator,
            MetaGroup meta,
            ClusterMap map,
            Executor signer,
            ClusterClock clock) {
        this.authenticator = authenticator;
        this.meta = meta;
        this.map = map;
        this.signer = signer;
        this.clock = clock;
    }

    public Map<Opcode, RequestHandler> handlers() {
        return Map.of(
                Opcode.GET_TRUST, WaitingReply.ofJson(GetTrust.class, this::poll),
                Opcode.CERTIFY, RequestHandler.ofJson(Certify.class, this::certify),
                Opcode.INSPECT,
                        RequestHandler.ofJson(Query.class, (caller, query) -> inspect(query)),
                Opcode.MAY_USE,
                        RequestHandler.ofJson(
                                VolumeGuard.Question.class,
                                (caller, question) -> VolumeGuard.answer(map, meta, question)));
    }

    private CompletableFuture<Trust> poll(Caller caller, GetTrust request, WaitingReply reply) {
        Keyring keyring = authenticator.keyring();
        Duration patience = Duration.ofMillis(Math.min(request.waitMs(), MAX_WAIT_MS));
        return reply.whileWanted(keyring.reaches(request.knownVersion() + 1, patience))
                .thenApply(
                        newer ->
                                keyring.trust()
                                        .filter(trust -> newer)
                                        // One that was cut off meanwhile learns nothing more.
                                        .filter(
                                                trust ->
                                                        !trust.closed()
                                                                || trust.ofKey(caller.digest())
                                                                        .isPresent())
                                        .map(
                                                trust ->
                                                        caller.isUnchecked()
                                                                ? trust
                                                                : trust.toldTo(caller.role()))
                                        .orElse(null));
    }

    private CompletableFuture<String> certify(Caller caller, Certify request) {
        return meta.ready()
                .thenCompose(ready -> clock.started())
                .thenComposeAsync(
                        ready -> {
                            Security security =
                                    meta.state()
                                            .security()
                                            .map(meta.secrets()::withOpenCa)
                                            .orElseThrow(
                                                    () ->
                                                            new MirachException(
                                                                    ErrorCode.NOT_READY,
                                                                    "the cluster is still being formed"));
                            Grant grant =
                                    security.trust()
                                            .ofKey(caller.digest())
                                            .orElseThrow(
                                                    () ->
                                                            new MirachException(
                                                                    ErrorCode.UNAUTHENTICATED,
                                                                    "this key is revoked"));
                            AgreedTime time = clock.time();
                            String chain =
                                    issue(
                                            security,
                                            grant,
                                            keyOf(caller, request),
                                            request.hosts(),
                                            Instant.ofEpochMilli(time.earliestMs()),
                                            Duration.ofMillis(time.latestMs() - time.earliestMs()));
                            return meta.order(
                                            caller,
                                            Opcode.CERTIFY.name(),
                                            certified(security, caller.digest(), chain),
                                            clock.millis())
                                    .thenApply(MetaReply::orThrow)
                                    .thenApply(logged -> chain);
                        },
                        signer);
    }

    private PublicKey keyOf(Caller caller, Certify request) {
        try {
            PublicKey key = Pem.publicKey(request.publicKey());
            if (Sha256.ofKey(key).equals(caller.digest())) {
                return key;
            }
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, e.getMessage(), e);
        }
        authenticator.refused(caller, Opcode.CERTIFY.name(), ErrorCode.FORBIDDEN);
        throw new MirachException(
                ErrorCode.FORBIDDEN, "a certificate is for the key of the connection");
    }

    /**
     * A platform chooses the names of its gateways. As a host, a name could pose as a node to curl.
     *
     * @param claimed the hosts that the machine names; only a node is believed
     */
    static String issue(
            Security security,
            Grant grant,
            PublicKey key,
            List<String> claimed,
            Instant now,
            Duration doubt) {
        return Certificates.issue(
                security.authority(),
                security.trust().clusterId(),
                grant,
                key,
                grant.role() == Role.NODE
                        ? claimed
                        : Stream.concat(
                                        grant.ordersOf().isEmpty()
                                                ? Stream.of(grant.name())
                                                : Stream.empty(),
                                        grant.hosts().stream())
                                .toList(),
                now,
                doubt);
    }

    /** What is logged of a certificate. */
    public static TrustCommand.Certified certified(Security security, String digest, String chain) {
        return new TrustCommand.Certified(
                digest,
                new Security.Issued(
                        security.authority().id(),
                        Pem.certificates(chain).get(0).getNotAfter().toInstant().toEpochMilli()));
    }

    private CompletableFuture<Inspection> inspect(Query query) {
        Keyring keyring = authenticator.keyring();
        return keyring.reaches(query.trustVersion(), INSPECTION_TIMEOUT.dividedBy(2))
                .thenApplyAsync(
                        reached ->
                                new Inspection(
                                        keyring.key()
                                                .map(key -> Sha256.ofKey(key.getPublic()))
                                                .orElse(""),
                                        keyring.trustVersion(),
                                        authenticator.anonymousCallers(),
                                        meta.state().audit().head(),
                                        keyring.key().map(key -> Pem.of(key.getPublic())),
                                        keyring.key().map(any -> FormerKeys.of(keyring).keySet())),
                        signer);
    }

    /** Asks a node; empty if it does not answer. */
    public static CompletableFuture<Optional<Inspection>> inspect(
            NodeConnections connections, StorageNode node, Query query) {
        return connections
                .request(
                        node.nativeAddress(),
                        Opcode.INSPECT,
                        JsonBody.encode(query, ByteBufAllocator.DEFAULT),
                        INSPECTION_TIMEOUT)
                .thenApply(body -> Optional.of(JsonBody.decode(body, Inspection.class)))
                .exceptionally(silent -> Optional.empty());
    }
}
