package io.mirach.server.admin.access;

import io.mirach.admin.access.SecurityView;
import io.mirach.model.ClusterLevel;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.RegisterGateway;
import io.mirach.server.admin.health.SecurityReport;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.metadata.trust.Security;
import io.mirach.server.security.Certificates;
import io.mirach.server.security.SecretKeeper;
import io.mirach.server.security.TrustService;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/** Takes a running cluster from open to closed, and back; on the meta leader. Blocks. */
public final class ClosingAdmin {
    private static final int OBSTACLES_TOLD = 10;

    private final MetaLeader leader;
    private final NodeObservations observations;
    private final SecurityReport report;
    private final Clock clock;

    public ClosingAdmin(
            MetaLeader leader, NodeObservations observations, SecurityReport report, Clock clock) {
        this.leader = leader;
        this.observations = observations;
        this.report = report;
        this.clock = clock;
    }

    /** Makes the CA, and trusts the keys that the nodes have. Returns once they all use TLS. */
    public SecurityView secure() {
        leader.awaitReady();
        if (leader.state().security().isEmpty()) {
            Map<String, Grant> keys = new HashMap<>();
            List<String> obstacles = new ArrayList<>();
            Map<String, Optional<TrustService.Inspection>> answers =
                    leader.inspect(leader.image().nodes().values(), new TrustService.Query(0));
            answers.forEach(
                    (node, answer) -> {
                        if (answer.isEmpty()) {
                            obstacles.add("node " + node + " does not answer");
                        } else if (answer.get().key().isEmpty()) {
                            obstacles.add("node " + node + " has no state-dir");
                        } else if (answer.get().trustVersion() > 0) {
                            obstacles.add(
                                    "node "
                                            + node
                                            + " is still in 'mirach cluster init', which has to be repeated");
                        } else if (keys.put(answer.get().key(), Grant.ofNode(node)) != null) {
                            obstacles.add("node " + node + " has the key of another node");
                        }
                    });
            requireNone(obstacles, "give each node a state-dir of its own, and restart it");
            UUID clusterId = leader.image().clusterId();
            Security first =
                    Security.of(
                            clusterId,
                            false,
                            Certificates.newAuthority(clusterId, Optional.empty(), clock.instant()),
                            keys);
            if (leader.level().inForce() >= ClusterLevel.SAFE_DEFAULTS) {
                first =
                        SecretKeeper.sealed(
                                first,
                                SecretKeeper.members(leader.image()).stream()
                                        .flatMap(
                                                node ->
                                                        answers
                                                                .getOrDefault(
                                                                        node.name(),
                                                                        Optional.empty())
                                                                .stream())
                                        .toList());
            }
            leader.changeTrust(new TrustCommand.Secure(first));
        }
        return onceKnown();
    }

    /**
     * @param force also if that locks somebody out
     */
    public SecurityView close(boolean force) {
        Trust trust = leader.security().trust();
        if (!force && !trust.closed()) {
            List<String> obstacles = new ArrayList<>();
            leader.image()
                    .gateways()
                    .keySet()
                    .forEach(name -> obstacle(trust, name).ifPresent(obstacles::add));
            inspect(trust)
                    .forEach(
                            (node, answer) ->
                                    answer.ifPresentOrElse(
                                            told -> obstacles.addAll(told.anonymous()),
                                            () ->
                                                    obstacles.add(
                                                            "node " + node + " does not answer")));
            requireNone(
                    obstacles.stream().distinct().toList(),
                    "give each a credential, as docs/upgrade.md says; or add --force, which locks them out");
        }
        leader.changeTrust(new TrustCommand.SetClosed(true));
        return onceKnown();
    }

    private Optional<String> obstacle(Trust trust, String gateway) {
        if (trust.keyOf(Role.GATEWAY, gateway).isEmpty()) {
            return Optional.of("gateway " + gateway + " has not joined");
        }
        if (!observations.isGatewayUp(gateway)) {
            return Optional.empty();
        }
        Optional<RegisterGateway> told = observations.ofGateway(gateway);
        if (told.isEmpty()) {
            return Optional.of("gateway " + gateway + " has not been heard yet");
        }
        int plain = told.get().plainClients().orElse(0);
        return plain == 0
                ? Optional.empty()
                : Optional.of(
                        "gateway "
                                + gateway
                                + " has "
                                + plain
                                + (plain == 1 ? " NBD connection" : " NBD connections")
                                + " from other hosts without TLS");
    }

    public SecurityView reopen() {
        leader.changeTrust(new TrustCommand.SetClosed(false));
        return onceKnown();
    }

    private Map<String, Optional<TrustService.Inspection>> inspect(Trust trust) {
        return leader.inspect(
                leader.image().nodes().values(), new TrustService.Query(trust.version()));
    }

    private SecurityView onceKnown() {
        Trust trust = leader.security().trust();
        SecurityView view = report.view();
        List<String> warnings = new ArrayList<>(view.warnings());
        inspect(trust)
                .forEach(
                        (node, answer) -> {
                            if (answer.filter(told -> told.trustVersion() >= trust.version())
                                    .isEmpty()) {
                                warnings.add("node " + node + " has not confirmed it yet");
                            }
                        });
        return new SecurityView(view.state(), warnings);
    }

    private static void requireNone(List<String> obstacles, String remedy) {
        if (!obstacles.isEmpty()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            obstacles.stream()
                                            .limit(OBSTACLES_TOLD)
                                            .collect(Collectors.joining("; "))
                                    + (obstacles.size() > OBSTACLES_TOLD
                                            ? "; and "
                                                    + (obstacles.size() - OBSTACLES_TOLD)
                                                    + " more"
                                            : ""))
                    .withRemedy(remedy);
        }
    }
}
