package io.mirach.server.node.forming;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KnownNode;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.access.ResumeRequest;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.model.Replica;
import io.mirach.model.StorageNode;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.Json;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.node.ConnectBack;
import io.mirach.server.metadata.trust.Invitation;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.MapCache;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.security.Certificates;
import io.mirach.server.security.Redemption;
import io.mirach.tls.JoinCode;
import io.mirach.tls.PrivateFiles;
import io.mirach.tls.Token;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;

/**
 * Collects new keys for a cluster whose nodes have lost theirs. Its first node admits the others as
 * {@link Founding} does, and then gives all of them one temporary trust. With that they elect a
 * leader, which logs the keys. Blocks. Thread-safe.
 */
@NullMarked
final class Rekeying {
    private static final String FILE = "rekey.json";

    /**
     * @param security only its codes and keys count
     * @param awaited the other nodes that return, by name
     * @param entered the HTTP addresses of those among them that have joined
     */
    record Plan(Security security, Map<String, KnownNode> awaited, Map<String, String> entered) {
        List<String> missing() {
            return awaited.keySet().stream()
                    .filter(node -> !entered.containsKey(node))
                    .sorted()
                    .toList();
        }

        Trust trust() {
            return gathering(security.trust().grants());
        }

        /** For a node that joins. Others may yet be left out, and must not be able to resume it. */
        Trust trustBetween(String first, String joiner) {
            Map<String, Grant> both = new HashMap<>(security.trust().grants());
            both.values().removeIf(grant -> !List.of(first, joiner).contains(grant.name()));
            return gathering(both);
        }

        private Trust gathering(Map<String, Grant> grants) {
            return new Trust(Trust.GATHERING, security.trust().clusterId(), true, "", grants);
        }
    }

    private final NodeConfig config;
    private final NodeIdentity identity;
    private final NodeSecurity own;
    private final Runnable takePart;
    // Written under the lock.
    private volatile Optional<Plan> kept = Optional.empty();

    Rekeying(NodeConfig config, NodeIdentity identity, NodeSecurity own, Runnable takePart)
            throws IOException {
        this.config = config;
        this.identity = identity;
        this.own = own;
        this.takePart = takePart;
        if (own.keyring().hasTemporaryTrust()) {
            Optional<String> text = PrivateFiles.readSecret(file());
            if (text.isPresent()) {
                kept = Optional.of(Json.mapper().readValue(text.get(), Plan.class));
            }
        }
    }

    private Path file() {
        return own.keyring().folder().orElseThrow().resolve(FILE);
    }

    private String key() {
        return Sha256.ofKey(own.keyring().key().orElseThrow().getPublic());
    }

    /** Empty unless one is under way here. This node may have joined by another's token since. */
    Optional<Plan> plan() {
        return kept.filter(
                plan -> own.keyring().hasTemporaryTrust() && plan.security().trust().isNode(key()));
    }

    /** Repeated, it makes new codes for the nodes that are missing, and the old ones end. */
    synchronized RekeyView begin(RekeyRequest request) {
        if (identity.clusterId().isEmpty() || !identity.isSecured()) {
            throw new MirachException(
                            ErrorCode.CONFLICT, "this node has no disk of a cluster that uses keys")
                    .withRemedy("mount its disks, or run this on another node");
        }
        ClusterImage map = MapCache.lastKnown(identity);
        Map<String, KnownNode> awaited = awaited(map, request.without());
        List<String> returning =
                members(map).stream().filter(node -> !request.without().contains(node)).toList();
        if (resumeAgain()) {
            return new RekeyView(map.clusterId(), Map.of(), isMajority(returning, map));
        }
        requireNoOldMajority(plan().map(Plan::entered).orElse(Map.of()).keySet());
        Plan before = plan().orElseGet(() -> first(map));
        Security security = before.security().withoutOpenCodes();
        Map<String, String> entered = new HashMap<>(before.entered());
        for (String absent : request.without()) {
            security = security.revoke(Role.NODE.kind(), absent);
            entered.remove(absent);
        }
        Map<String, String> codes = new HashMap<>();
        for (String node : new Plan(security, awaited, entered).missing()) {
            String secret = Token.newSecret();
            security =
                    security.invite(
                            Sha256.ofText(secret),
                            new Invitation(Grant.ofNode(node), Scheduler.wallTimeMs(), true, ""));
            codes.put(
                    node,
                    new JoinCode(
                                    Role.NODE.kind(),
                                    secret,
                                    Map.of(config.httpAddress().toString(), key()))
                            .text());
        }
        goOn(new Plan(security, awaited, entered));
        return new RekeyView(map.clusterId(), codes, isMajority(returning, map));
    }

    private Map<String, KnownNode> awaited(ClusterImage map, List<String> without) {
        Map<String, KnownNode> others = new TreeMap<>();
        for (StorageNode node : map.nodes().values()) {
            List<UUID> disks = node.dataDirs().stream().map(DataDir::id).toList();
            others.put(
                    node.name(),
                    new KnownNode(
                            node.name(),
                            Optional.empty(),
                            node.zone(),
                            node.rack(),
                            disks,
                            List.of(),
                            true));
        }
        others.remove(config.name());
        if (!others.keySet().containsAll(without)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_NODE,
                    "--without takes the names of other nodes: "
                            + String.join(", ", others.keySet()));
        }
        without.forEach(others::remove);
        return others;
    }

    private static List<String> members(ClusterImage map) {
        return map.metaReplicas().replicas().stream().map(Replica::node).toList();
    }

    private static boolean isMajority(List<String> members, ClusterImage map) {
        return 2 * members.size() > members(map).size();
    }

    private void requireNoOldMajority(Set<String> entered) {
        ClusterImage map = MapCache.lastKnown(identity);
        List<String> running =
                members(map).stream()
                        .filter(name -> !entered.contains(name))
                        .filter(
                                name ->
                                        Optional.ofNullable(map.nodes().get(name))
                                                .filter(Rekeying::hasKey)
                                                .isPresent())
                        .sorted()
                        .toList();
        if (isMajority(running, map)) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "most metadata members are running with their keys: "
                                    + String.join(", ", running))
                    .withRemedy(
                            "there, run 'mirach node invite NAME --replace' for each node that has lost its key. If they have no quorum, stop them, and run this command again");
        }
    }

    private Plan first(ClusterImage map) {
        own.renewKey(config.name());
        return new Plan(
                Security.of(
                        map.clusterId(),
                        true,
                        Certificates.newAuthority(
                                map.clusterId(), Optional.empty(), Scheduler.now()),
                        Map.of(key(), Grant.ofNode(config.name()))),
                Map.of(),
                Map.of());
    }

    /** A node without a key does not open its native port. */
    private static boolean hasKey(StorageNode node) {
        try (Socket socket = new Socket()) {
            socket.connect(
                    NodeAddress.parse(node.nativeAddress()).resolve(),
                    Math.toIntExact(AdminClient.CONNECT_TIMEOUT.toMillis()));
            return true;
        } catch (IOException silent) {
            return false;
        }
    }

    Optional<JoinCheckView> check(JoinCheckRequest request) {
        return plan().map(
                        plan -> {
                            Grant grant =
                                    plan.security()
                                            .promised(request.secret(), Scheduler.wallTimeMs());
                            return new JoinCheckView(
                                    grant,
                                    List.of(config.httpAddress().toString()),
                                    identity.clusterId(),
                                    Optional.ofNullable(plan.awaited().get(grant.name())),
                                    Optional.empty());
                        });
    }

    /** The answer has no certificate: the CA's key is in the meta group. */
    synchronized Optional<JoinView> redeem(JoinRequest request) {
        return plan().map(
                        before -> {
                            Redemption redemption = new Redemption(request);
                            redemption.caller(before.security(), "", Scheduler.wallTimeMs());
                            Plan next =
                                    new Plan(
                                            redemption
                                                    .command(Scheduler.wallTimeMs())
                                                    .change(before.security()),
                                            before.awaited(),
                                            before.entered());
                            keep(next);
                            return new JoinView(
                                    Grant.ofNode(request.name()),
                                    next.trustBetween(config.name(), request.name()),
                                    "",
                                    List.of());
                        });
    }

    synchronized Optional<FoundingView> enter(String node, EnterRequest request) {
        return plan().map(
                        before -> {
                            NodeView view = ConnectBack.to(node, clientOf(request.httpAddress()));
                            Optional.ofNullable(before.awaited().get(node))
                                    .orElseThrow(
                                            () ->
                                                    new MirachException(
                                                            ErrorCode.CONFLICT,
                                                            "this rekey does not wait for node '"
                                                                    + node
                                                                    + "'"))
                                    .requireFit(
                                            Optional.empty(),
                                            view.dataDirs().stream()
                                                    .flatMap(dir -> dir.id().stream())
                                                    .toList(),
                                            !view.initialised());
                            Map<String, String> entered = new HashMap<>(before.entered());
                            entered.put(node, request.httpAddress());
                            Plan next = new Plan(before.security(), before.awaited(), entered);
                            if (!resumeAgain()) {
                                goOn(next);
                            }
                            return new FoundingView(
                                    next.security().trust().clusterId(),
                                    next.missing().size(),
                                    List.of());
                        });
    }

    private AdminClient clientOf(String httpAddress) {
        return new AdminClient(List.of(HttpEndpoint.parse(httpAddress)), own.credentials());
    }

    private void goOn(Plan plan) {
        if (!plan.missing().isEmpty()) {
            keep(plan);
            return;
        }
        requireNoOldMajority(plan.entered().keySet());
        plan.entered().forEach((node, address) -> requireAnswer(plan, node, address));
        keep(new Plan(plan.security().withoutOpenCodes(), plan.awaited(), plan.entered()));
        resumeAll(plan);
    }

    private void requireAnswer(Plan plan, String node, String address) {
        try {
            ConnectBack.to(node, clientOf(address));
        } catch (MirachException e) {
            Map<String, String> left = new HashMap<>(plan.entered());
            left.remove(node);
            keep(new Plan(plan.security(), plan.awaited(), left));
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "node '" + node + "' had joined, and is gone: " + e.getMessage(),
                            e)
                    .withRemedy(
                            "start it, and run its join command again. For a new token, or with --without, repeat the rekey on "
                                    + config.name());
        }
    }

    /** After a crash. A complete plan never changes, since some nodes may be logging its keys. */
    private boolean resumeAgain() {
        Optional<Plan> complete = plan().filter(plan -> plan.missing().isEmpty());
        complete.ifPresent(this::resumeAll);
        return complete.isPresent();
    }

    private void resumeAll(Plan plan) {
        List<String> endpoints = new ArrayList<>(plan.entered().values());
        endpoints.add(config.httpAddress().toString());
        Map<String, String> nodes = new HashMap<>();
        plan.trust().grants().forEach((key, grant) -> nodes.put(key, grant.name()));
        ResumeRequest request = new ResumeRequest(nodes, endpoints);
        Map<String, String> failed = new TreeMap<>();
        for (Map.Entry<String, String> node : plan.entered().entrySet()) {
            try {
                new AccessClient(clientOf(node.getValue())).resume(request);
            } catch (MirachException e) {
                failed.put(node.getKey(), String.valueOf(e.getMessage()));
            }
        }
        resume(request);
        kept = Optional.empty();
        try {
            Files.deleteIfExists(file());
        } catch (IOException e) {
            throw unusable(e);
        }
        if (!failed.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "all nodes have joined, but these did not start to serve: " + failed)
                    .withRemedy(
                            "if 'mirach status' lists one as down, run 'mirach node invite NAME --replace'. If there is no quorum, begin the rekey again");
        }
    }

    /** On every node. It takes no lock, since the first node holds its own while it calls. */
    void resume(ResumeRequest request) {
        if (!own.keyring().hasTemporaryTrust()) {
            return;
        }
        try {
            own.noteRekeyedAt(request.endpoints().stream().map(HttpEndpoint::parse).toList());
        } catch (IOException e) {
            throw unusable(e);
        }
        Map<String, Grant> grants = new HashMap<>();
        request.nodes().forEach((key, node) -> grants.put(key, Grant.ofNode(node)));
        own.keyring()
                .replaceTemporaryTrust(
                        new Trust(
                                Trust.GATHERED,
                                identity.clusterId().orElseThrow(),
                                true,
                                "",
                                grants));
        takePart.run();
    }

    private void keep(Plan next) {
        try {
            PrivateFiles.replace(file(), Json.mapper().writeValueAsString(next));
        } catch (IOException e) {
            throw unusable(e);
        }
        kept = Optional.of(next);
        own.keyring().replaceTrust(next.trust());
    }

    private static MirachException unusable(IOException e) {
        return new MirachException(ErrorCode.INTERNAL, "cannot write to the state-dir: " + e, e);
    }
}
