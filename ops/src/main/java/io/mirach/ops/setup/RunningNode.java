package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.model.NodeDuty;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.forming.NodeFormation;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** This machine's node, reached by its admin socket. Every method blocks. */
record RunningNode(Service service, NodeConfig config) {
    private AdminClient admin() {
        return AdminClient.ofSocket(config.security().adminSocket().orElseThrow());
    }

    private Path stateDir() {
        return config.security().stateDir().orElseThrow();
    }

    void awaitAnswer() throws IOException, InterruptedException {
        service.await(
                () -> {
                    try {
                        admin().node();
                        return Optional.empty();
                    } catch (MirachException e) {
                        if (e.code() != ErrorCode.UNREACHABLE) {
                            throw e;
                        }
                        return Optional.of("the node to start");
                    }
                });
    }

    RekeyView rekey(RekeyRequest request) throws IOException, InterruptedException {
        RekeyView view = new AccessClient(admin()).rekey(request);
        if (view.codes().isEmpty() && view.quorum()) {
            service.await(this::missing);
        }
        return view;
    }

    FoundingView found(FoundRequest request) throws IOException, InterruptedException {
        try {
            return ready(new AccessClient(admin()).found(request));
        } catch (MirachException e) {
            if (e.code() != ErrorCode.ALREADY_INITIALISED) {
                throw e;
            }
            FoundingView view =
                    ready(
                            new FoundingView(
                                    admin().node().clusterId().orElseThrow(() -> e), 0, List.of()));
            if (request.recoveryKey().isPresent()
                    && !request.recoveryKey()
                            .equals(DiskEncryptionCalls.show(admin()).publicKey())) {
                throw SetupCommand.notTheClustersKey();
            }
            return view;
        }
    }

    /** Whether it has joined another node, whose cluster has not formed yet. */
    boolean awaitsOthers() {
        return admin().node().clusterId().isEmpty()
                && !Files.exists(stateDir().resolve(NodeFormation.FOUNDING_FILE))
                && Keyring.open(stateDir())
                        .trust()
                        .filter(trust -> trust.grants().size() > 1)
                        .isPresent();
    }

    FoundingView join(JoinCode token) throws IOException, InterruptedException {
        try {
            return ready(new AccessClient(admin()).joinNode(new NodeJoinRequest(token.text())));
        } catch (MirachException e) {
            if (e.code() == ErrorCode.CONFLICT && e.remedy().contains("--replace")) {
                throw e.withRemedy(
                        "choose another name with --name; to replace that node, get a token from 'mirach node invite NAME --replace'");
            }
            if (e.code() != ErrorCode.UNAUTHENTICATED || !admin().node().initialised()) {
                throw e;
            }
            return ready(
                    new FoundingView(
                            Tokens.joinedEarlier(service.machine(), stateDir(), token, e),
                            0,
                            List.of()));
        }
    }

    /**
     * A cluster counts as formed once its first map is logged. Its placement groups are created
     * afterwards. Until then a new volume is refused with NOT_READY, or begins in the few groups
     * that exist.
     */
    private FoundingView ready(FoundingView view) throws IOException, InterruptedException {
        if (view.missingNodes() == 0) {
            service.await(this::missing);
        }
        return view;
    }

    private Optional<String> missing() {
        if (Keyring.open(stateDir()).hasTemporaryTrust()) {
            return Optional.of("a quorum to accept the new keys");
        }
        StatusView status = admin().status();
        if (status.nodes().stream()
                .noneMatch(
                        node ->
                                node.name().equals(config.name())
                                        && node.state() == NodeSummary.State.UP
                                        && node.duty() != NodeDuty.State.JOINING)) {
            return Optional.of("this node's first heartbeat");
        }
        // The placement groups of a cluster that is in use do not depend on this node's setup.
        if (status.volumes().total() > 0) {
            return Optional.empty();
        }
        List<PgView> groups =
                admin().placementGroups().stream().filter(group -> group.id() > 0).toList();
        boolean serving =
                !groups.isEmpty()
                        && groups.stream()
                                .map(PgView::state)
                                .allMatch(
                                        state ->
                                                state == PgView.Condition.HEALTHY
                                                        || (state == PgView.Condition.DEGRADED
                                                                && hasNodeDown(status)));
        return serving ? Optional.empty() : Optional.of("the placement groups");
    }

    private static boolean hasNodeDown(StatusView status) {
        return status.nodes().stream().anyMatch(node -> node.state() == NodeSummary.State.DOWN);
    }
}
