package io.mirach.ops.storagepod;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.model.NodeDuty;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.forming.NodeFormation;
import io.mirach.tls.Keyring;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forms and grows the cluster, through the Secret that all storage pods share. A node that must
 * join writes a request there, and the founder or metadata leader replaces it with a join token.
 * Every step may be interrupted and repeated. Blocks.
 */
record Joining(
        AdminClient admin, NodeView self, Path stateDir, Entries shared, int placementGroups) {
    static final String CLUSTER_ID = "cluster-id";
    static final String MEMBERS = "members";
    static final String JOIN = "join.";
    static final String REQUESTED = "requested";
    private static final String FOUNDING = "founding";
    private static final String FOUNDER = Agent.STATEFUL_SET + "-0";
    private static final List<String> COFOUNDERS =
            List.of(Agent.STATEFUL_SET + "-1", Agent.STATEFUL_SET + "-2");
    private static final Logger LOG = LoggerFactory.getLogger(Joining.class);

    /** Takes this node's next step. Returns what it waits for, or empty if it is a member. */
    Optional<String> step() {
        Optional<String> recorded = shared.get(CLUSTER_ID);
        Optional<String> stored = self.clusterId().map(UUID::toString);
        Optional<String> trusted =
                Keyring.open(stateDir).trust().map(trust -> trust.clusterId().toString());
        Optional<String> own = stored.or(() -> trusted);
        if (recorded.isPresent() && own.isPresent() && !own.equals(recorded)) {
            return Optional.of(
                    "this node belongs to cluster %s, but the Secret %s names cluster %s; see docs/kubernetes-storage.md"
                            .formatted(own.get(), Agent.SHARED, recorded.get()));
        }
        // While a cluster is being founded, its nodes have keys and no data yet.
        (shared.get(FOUNDING).isPresent() ? stored : own)
                .ifPresent(id -> shared.put(CLUSTER_ID, id));
        if (Files.exists(stateDir.resolve(NodeFormation.FOUNDING_FILE))) {
            return Optional.of(continueFounding());
        }
        if (self.name().equals(FOUNDER) && shared.get(CLUSTER_ID).isEmpty()) {
            // A node with data or keys records its cluster before it requests anything.
            boolean allEmpty =
                    COFOUNDERS.stream().allMatch(name -> shared.get(JOIN + name).isPresent());
            return Optional.of(
                    allEmpty
                            ? found(COFOUNDERS)
                            : "waiting for " + String.join(" and ", COFOUNDERS));
        }
        if (self.name().equals(FOUNDER)) {
            shared.remove(FOUNDING);
        }
        if (stored.isPresent() && trusted.isPresent()) {
            shared.remove(JOIN + self.name());
            return Optional.empty();
        }
        return Optional.of(join());
    }

    private String continueFounding() {
        List<String> waiting = requests().stream().filter(COFOUNDERS::contains).toList();
        // Founding again revokes unused tokens. Once a node has the cluster's id, none is left.
        return waiting.isEmpty() && shared.get(CLUSTER_ID).isEmpty()
                ? "waiting for " + String.join(" and ", COFOUNDERS) + " to join"
                : found(waiting);
    }

    private String found(List<String> waiting) {
        shared.put(FOUNDING, FOUNDER);
        FoundingView view =
                new AccessClient(admin)
                        .found(
                                new FoundRequest(
                                        1 + COFOUNDERS.size(), placementGroups, Optional.empty()));
        for (int i = 0; i < Math.min(waiting.size(), view.codes().size()); i++) {
            shared.put(JOIN + waiting.get(i), view.codes().get(i));
        }
        return "forming cluster " + view.clusterId();
    }

    private String join() {
        String key = JOIN + self.name();
        String token = shared.get(key).orElse(REQUESTED);
        if (!token.equals(REQUESTED)) {
            try {
                return "joining cluster "
                        + new AccessClient(admin).joinNode(new NodeJoinRequest(token)).clusterId();
            } catch (MirachException e) {
                // A request also makes the founder try again, with its current settings.
                if (e.code() == ErrorCode.UNAUTHENTICATED
                        || (e.code().handling() == ErrorCode.Handling.FAIL
                                && shared.get(CLUSTER_ID).isEmpty())) {
                    shared.put(key, REQUESTED);
                }
                throw e;
            }
        }
        shared.put(key, REQUESTED);
        if (List.of(shared.get(MEMBERS).orElse("").split(" ")).contains(self.name())) {
            return "this node's disks or state directory are empty. Mount them; or, if they are lost, run 'mirach access revoke node %s' in another storage pod. If most nodes have lost their state directories, run 'mirach cluster rekey'"
                    .formatted(self.name());
        }
        return "waiting for a join token"
                + shared.get(CLUSTER_ID).map(id -> " of cluster " + id).orElse("");
    }

    private List<String> requests() {
        return shared.all().entrySet().stream()
                .filter(
                        entry ->
                                entry.getKey().startsWith(JOIN)
                                        && entry.getValue().equals(REQUESTED))
                .map(entry -> entry.getKey().substring(JOIN.length()))
                .toList();
    }

    /** For the metadata leader. */
    void admitOthers() {
        // An interrupted founder can finish only while the cluster has just its first nodes.
        if (shared.get(FOUNDING).isPresent()) {
            return;
        }
        List<String> members =
                admin.nodes().stream()
                        .filter(node -> node.duty() != NodeDuty.State.JOINING)
                        .map(NodeSummary::name)
                        .sorted()
                        .toList();
        shared.put(MEMBERS, String.join(" ", members));
        AccessClient access = new AccessClient(admin);
        for (String name : requests()) {
            // An empty member may only lack a mount. Revoking its key confirms the loss.
            if (members.contains(name) && hasKey(access, name)) {
                continue;
            }
            GrantRequest request =
                    new GrantRequest(
                            Role.NODE,
                            name,
                            List.of(),
                            List.of(),
                            OptionalLong.empty(),
                            Optional.of(true),
                            Optional.empty(),
                            Optional.empty());
            shared.put(JOIN + name, access.invite(request).code());
            LOG.info("Invited node {}", name);
        }
    }

    private static boolean hasKey(AccessClient access, String node) {
        return access.all().stream()
                .anyMatch(
                        each ->
                                each.kind() == AccessView.Kind.KEY
                                        && each.role() == Role.NODE
                                        && each.name().equals(node));
    }
}
