package io.mirach.server.node.forming;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.FoundingView;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.JoinCheckView;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KnownNode;
import io.mirach.admin.access.MachineJoin;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.access.ResumeRequest;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.ClusterFormation;
import io.mirach.server.admin.node.ConnectBack;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.DirEncryption;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The ways of a node into a cluster. Blocks. Thread-safe. */
public final class NodeFormation implements ClusterFormation {
    /** The first node has this file in its state-dir until its cluster has formed. */
    public static final String FOUNDING_FILE = Founding.FILE;

    private final NodeConfig config;
    private final NodeIdentity identity;
    private final NodeSecurity security;
    private final ClusterInit init;
    private final Founding founding;
    private final Rekeying rekeying;
    private final Runnable takePart;

    /**
     * @param takePart has a node that belongs to a cluster begin to serve, unless it does
     */
    public NodeFormation(
            NodeConfig config,
            NodeIdentity identity,
            NodeSecurity security,
            ClusterInit init,
            Runnable takePart)
            throws IOException {
        this.config = config;
        this.identity = identity;
        this.security = security;
        this.init = init;
        this.founding = new Founding(config, security, init::formClosed, Clock.systemUTC());
        this.rekeying = new Rekeying(config, identity, security, takePart);
        this.takePart = takePart;
    }

    @Override
    public ClusterView form(InitRequest request, boolean beyondLoopback) {
        if (security.authenticator().isClosed()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "this node has a state-dir, so it forms no open cluster")
                    .withRemedy("on it, as root and without --endpoint: mirach cluster init");
        }
        return init.form(request, beyondLoopback);
    }

    @Override
    public FoundingView found(FoundRequest request) {
        // The last join holds this lock while it forms the cluster. If checked outside of it, a
        // repeated request would replace the new cluster's CA and keys.
        synchronized (founding) {
            if (identity.clusterId().isPresent() && !founding.isUnderWay()) {
                throw new MirachException(
                        ErrorCode.ALREADY_INITIALISED,
                        "this node belongs to cluster " + identity.clusterId().get());
            }
            if (request.recoveryKey().isPresent()) {
                config.dataDirs().forEach(dir -> DirEncryption.require(identity, dir));
            }
            return founding.begin(request);
        }
    }

    @Override
    public RekeyView rekey(RekeyRequest request) {
        return rekeying.begin(request);
    }

    @Override
    public void resume(ResumeRequest request) {
        rekeying.resume(request);
    }

    @Override
    public FoundingView join(NodeJoinRequest request) {
        JoinCode code = JoinCode.parse(Role.NODE.kind(), request.code());
        Keyring keyring = security.keyring();
        PublicKey key = keyring.makeKey().getPublic();
        if (code.contacts().containsValue(Sha256.ofKey(key))) {
            throw new MirachException(ErrorCode.CONFLICT, "this code is from this very node")
                    .withRemedy("use it on the node that is to join");
        }
        if (requireFit(code, Sha256.ofKey(key)).filter(KnownNode::rekey).isPresent()) {
            security.renewKey(config.name());
        }
        JoinView joined =
                MachineJoin.redeem(
                        code,
                        keyring,
                        own ->
                                new JoinRequest(
                                        code.secret(),
                                        config.name(),
                                        own,
                                        security.hosts(),
                                        identity.clusterId()));
        founding.end();
        if (joined.trust().temporary()) {
            keyring.replaceTrust(joined.trust());
        } else {
            keyring.join(joined.trust(), joined.certificate());
            if (identity.membership().isPresent()) {
                takePart.run();
            }
        }
        return new AccessClient(new AdminClient(code.endpoints(), security.credentials()))
                .enter(new EnterRequest(config.httpAddress().toString()));
    }

    /**
     * Before the token is used, since that revokes the key of the node that it replaces. Returns
     * that node, if this one may take its place.
     */
    private Optional<KnownNode> requireFit(JoinCode code, String key) {
        JoinCheckView invited;
        try {
            invited = MachineJoin.check(code);
        } catch (MirachException e) {
            if (e.code().handling() != ErrorCode.Handling.FAIL || e.code() == ErrorCode.INTERNAL) {
                throw e;
            }
            // This node may have used the token before, or the cluster is too old for the check.
            return Optional.empty();
        }
        if (invited.recoveryKey().isPresent()) {
            identity.view().dataDirs().stream()
                    .filter(dir -> dir.id().isEmpty())
                    .forEach(dir -> DirEncryption.require(identity, Path.of(dir.path())));
        }
        // Redeeming refuses the disks of another cluster.
        if (identity.clusterId().isEmpty() || identity.clusterId().equals(invited.clusterId())) {
            NodeView own = identity.view();
            List<UUID> kept = own.dataDirs().stream().flatMap(dir -> dir.id().stream()).toList();
            Optional<KnownNode> node =
                    invited.node().filter(known -> known.name().equals(config.name()));
            node.ifPresent(known -> known.requireFit(Optional.of(key), kept, !own.initialised()));
            return node;
        }
        return Optional.empty();
    }

    @Override
    public Optional<JoinView> redeem(JoinRequest request) {
        return founding.redeem(request).or(() -> rekeying.redeem(request));
    }

    @Override
    public Optional<JoinCheckView> check(JoinCheckRequest request) {
        return founding.check(request).or(() -> rekeying.check(request));
    }

    @Override
    public Optional<FoundingView> enter(String node, EnterRequest request) {
        if (founding.isUnderWay()) {
            AdminClient client =
                    new AdminClient(
                            List.of(HttpEndpoint.parse(request.httpAddress())),
                            security.credentials());
            NodeView view = ConnectBack.to(node, client);
            if (founding.plan().flatMap(plan -> plan.security().recoveryKey()).isPresent()) {
                DiskEncryptionCalls.requireEncrypted(client, view);
            }
        }
        return founding.enter(node, request).or(() -> rekeying.enter(node, request));
    }

    @Override
    public MirachException notInitialised() {
        Optional<Founding.Plan> plan = founding.plan();
        int missing = plan.map(Founding.Plan::missing).orElse(0);
        if (missing > 0) {
            return notInitialised(
                    "the new cluster is waiting for %d more %s to join; so far it has %s"
                            .formatted(
                                    missing,
                                    missing == 1 ? "node" : "nodes",
                                    String.join(", ", plan.orElseThrow().entered().keySet())),
                    "on each missing node, run one of the join commands that this node has printed; 'mirach setup --nodes "
                            + plan.orElseThrow().wanted().nodes()
                            + "' replaces them with new ones");
        }
        if (plan.isPresent()) {
            return notInitialised(
                    "all nodes have joined, but the cluster is not formed yet",
                    "try again in a moment; if the last join command has failed, run it again");
        }
        if (security.awaitsOthers()) {
            return notInitialised(
                    "this node has a new key, and waits for "
                            + rekeying.plan()
                                    .map(Rekeying.Plan::missing)
                                    .filter(nodes -> !nodes.isEmpty())
                                    .map(nodes -> String.join(", ", nodes))
                                    .orElse("the other nodes"),
                    "run the join commands that the rekey has printed; to get new ones, repeat the rekey on the node that began it");
        }
        if (identity.clusterId().isPresent()) {
            return notInitialised(
                    "this node has the disks of a cluster, but does not serve it yet",
                    "try again in a moment; if it has lost its state directory, run 'mirach node invite "
                            + config.name()
                            + " --replace' on another node. If most nodes have lost theirs, run 'mirach cluster rekey'");
        }
        if (security.keyring().trust().isPresent()) {
            return notInitialised(
                    "this node has joined, but either its cluster is waiting for more nodes, or its disks are empty or not mounted",
                    "run 'mirach status' on the node that printed the join command: it says what is missing");
        }
        return notInitialised(
                "this node belongs to no cluster yet",
                security.authenticator().isClosed()
                        ? "create a cluster with 'mirach setup', or join one with 'mirach join'; a node that you configured by hand uses 'mirach cluster init' or 'mirach node join'"
                        : "mirach cluster init --endpoint HOST:PORT,HOST:PORT,HOST:PORT");
    }

    private static MirachException notInitialised(String state, String remedy) {
        return new MirachException(ErrorCode.NOT_INITIALISED, state).withRemedy(remedy);
    }
}
