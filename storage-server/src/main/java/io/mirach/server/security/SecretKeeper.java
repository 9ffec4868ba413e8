package io.mirach.server.security;

import io.mirach.client.transport.NodeConnections;
import io.mirach.model.ClusterImage;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.cluster.FormerKeys;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.SealCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.Sealing;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.security.TrustService.Inspection;
import io.mirach.server.time.ClusterClock;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import java.security.PublicKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the meta group's secrets sealed, and its members able to open them. Every member passes the
 * key on, since the leader may be the one that lacks it. It keeps no state, so any later leader
 * finishes the work. {@link #tick} is confined to one thread, and blocks only on the state-dir.
 */
@NullMarked
public final class SecretKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(SecretKeeper.class);
    private static final Duration DEADLINE = Duration.ofSeconds(10);
    private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

    private final String self;
    private final Keyring keyring;
    private final MetaGroup meta;
    private final NodeConnections connections;
    private final Supplier<ClusterImage> topology;
    private final ClusterClock clock;
    private CompletableFuture<?> step = DONE;

    public SecretKeeper(
            String self,
            MetaGroup meta,
            NodeConnections connections,
            Supplier<ClusterImage> topology,
            ClusterClock clock) {
        this.self = self;
        this.keyring = connections.credentials().keyring();
        this.meta = meta;
        this.connections = connections;
        this.topology = topology;
        this.clock = clock;
    }

    /** The nodes with a replica of the meta group, also one that does not vote yet. */
    public static List<StorageNode> members(ClusterImage image) {
        return image.metaReplicas().holders().stream()
                .flatMap(replica -> Optional.ofNullable(image.nodes().get(replica.node())).stream())
                .distinct()
                .toList();
    }

    /** The first state of a cluster, as it may be logged. */
    public static Security sealed(Security first, List<Inspection> members) {
        SealingKey key = SealingKey.random();
        Authority ca = first.authority();
        return first.with(
                Optional.of(
                        new Sealing(
                                key.id(), copies(key, members, first.trust()), Optional.empty())),
                ca.withKey(key.seal(ca.privateKey())),
                first.sso());
    }

    /** The same after asking the members. Blocks; fails with NOT_READY unless most answer. */
    public Security sealed(Security first) {
        List<StorageNode> members = members(topology.get());
        Security sealed = sealed(first, Scheduler.join(inspect(members)));
        requireMajority(sealed.sealing().orElseThrow().copies(), members);
        return sealed;
    }

    /** Blocks on the state-dir. */
    private Optional<SealingKey> key() {
        return meta.secrets()
                .key()
                .or(
                        () ->
                                FormerKeys.of(keyring).entrySet().stream()
                                        .flatMap(
                                                former ->
                                                        meta
                                                                .secrets()
                                                                .keyBy(
                                                                        former.getKey(),
                                                                        former.getValue())
                                                                .stream())
                                        .findAny());
    }

    public void tick() {
        if (!step.isDone() || keyring.key().isEmpty() || keyring.hasTemporaryTrust()) {
            return;
        }
        try {
            step =
                    next().whenComplete(
                                    (done, failure) -> {
                                        if (failure != null) {
                                            LOG.info(
                                                    "The sealing of secrets is tried again: {}",
                                                    failure.toString());
                                        }
                                    });
        } catch (RuntimeException e) {
            // A task that throws is not run again.
            LOG.error("The cluster's secrets cannot be kept sealed", e);
        }
    }

    private CompletableFuture<?> next() {
        List<StorageNode> members = members(topology.get());
        if (!meta.secrets().areSealed()
                || members.stream().noneMatch(node -> node.name().equals(self))) {
            return DONE;
        }
        Security security = meta.state().security().orElseThrow();
        Trust trust = security.trust();
        List<String> holders = security.sealing().map(now -> now.holders(trust)).orElse(List.of());
        List<StorageNode> lacking =
                members.stream()
                        .filter(node -> trust.keyOf(Role.NODE, node.name()).isPresent())
                        .filter(node -> !holders.contains(node.name()))
                        .toList();
        Optional<SealingKey> key = key();
        if (key.isEmpty()) {
            return holders.isEmpty() && meta.leads() ? makeKey(lacking, security) : DONE;
        }
        forgetFormerKeys(security.sealing().orElseThrow());
        CompletableFuture<?> shared = lacking.isEmpty() ? DONE : share(key.get(), lacking, trust);
        return meta.leads() ? CompletableFuture.allOf(shared, seal(key.get())) : shared;
    }

    private void forgetFormerKeys(Sealing sealing) {
        String own = Sha256.ofKey(keyring.key().orElseThrow().getPublic());
        if (sealing.copies().containsKey(own)) {
            FormerKeys.of(keyring).keySet().stream()
                    .filter(former -> !former.equals(own))
                    .forEach(former -> FormerKeys.delete(keyring, former));
        }
    }

    /** The first, or one in place of a lost key. */
    private CompletableFuture<?> makeKey(List<StorageNode> members, Security security) {
        return inspect(members)
                .thenCompose(
                        answers -> {
                            if (security.sealing()
                                    .filter(old -> mayReturn(old, members, answers))
                                    .isPresent()) {
                                return CompletableFuture.completedFuture(null);
                            }
                            SealingKey key = SealingKey.random();
                            Map<String, String> copies = copies(key, answers, security.trust());
                            requireMajority(copies, members);
                            return meta.propose(new SealCommand.ShareKey(key.id(), copies))
                                    .thenApply(MetaReply::orThrow);
                        });
    }

    /** After a rekey, any member may still open the old key, also one that is slow to start. */
    private static boolean mayReturn(
            Sealing old, List<StorageNode> members, List<Inspection> answers) {
        return answers.size() < members.size()
                || answers.stream()
                        .flatMap(told -> told.formerKeys().orElse(Set.of()).stream())
                        .anyMatch(old.copies()::containsKey);
    }

    private static void requireMajority(Map<String, String> copies, List<StorageNode> members) {
        if (2 * copies.size() <= members.size()) {
            throw new MirachException(
                            ErrorCode.NOT_READY,
                            "too few metadata members answer to take the key for the cluster's secrets")
                    .withRemedy("start them, and repeat the command");
        }
    }

    private CompletableFuture<?> share(SealingKey key, List<StorageNode> lacking, Trust trust) {
        return inspect(lacking)
                .thenApply(answers -> copies(key, answers, trust))
                .thenCompose(
                        copies ->
                                copies.isEmpty()
                                        ? CompletableFuture.completedFuture(null)
                                        : meta.change(
                                                new SealCommand.ShareKey(key.id(), copies),
                                                DEADLINE));
    }

    /**
     * Only the trust says that a key is a node's: in an open cluster, anybody may have answered.
     */
    private static Map<String, String> copies(
            SealingKey key, List<Inspection> answers, Trust trust) {
        Map<String, String> copies = new HashMap<>();
        for (Inspection told : answers) {
            Optional<PublicKey> node = told.publicKey().map(Pem::publicKey);
            node.map(Sha256::ofKey)
                    .filter(trust::isNode)
                    .ifPresent(digest -> copies.put(digest, key.copyFor(node.orElseThrow())));
        }
        return copies;
    }

    private boolean isCaLost() {
        Security security = meta.state().security().orElseThrow();
        return security.sealing().orElseThrow().hasLost(security.authority().privateKey());
    }

    private CompletableFuture<?> seal(SealingKey key) {
        if (isCaLost()) {
            return meta.ready()
                    .thenCompose(ready -> clock.started())
                    .thenCompose(started -> replaceLostCa(key));
        }
        Optional<SealCommand.SealSecrets> rest = SealCommand.SealSecrets.of(meta.state(), key);
        return rest.isPresent() ? meta.propose(rest.get()) : DONE;
    }

    private CompletableFuture<MetaReply> replaceLostCa(SealingKey key) {
        // An earlier leader may have done it.
        if (!isCaLost()) {
            return CompletableFuture.completedFuture(null);
        }
        LOG.warn("The CA's key was lost with the nodes' keys. The cluster gets a new CA");
        Authority next =
                Certificates.newAuthority(
                        topology.get().clusterId(), Optional.empty(), clock.instant());
        return meta.order(
                Caller.local("root", self),
                "rekey",
                new TrustCommand.Rotate(next.withKey(key.seal(next.privateKey()))),
                clock.millis());
    }

    private CompletableFuture<List<Inspection>> inspect(List<StorageNode> nodes) {
        List<CompletableFuture<Optional<Inspection>>> asked =
                nodes.stream()
                        .map(
                                node ->
                                        TrustService.inspect(
                                                connections, node, new TrustService.Query(0)))
                        .toList();
        return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                .thenApply(
                        all ->
                                asked.stream()
                                        .flatMap(answer -> answer.getNow(Optional.empty()).stream())
                                        .toList());
    }
}
