package io.mirach.server.node;

import io.mirach.admin.ClusterView;
import io.mirach.admin.NodeInitRequest;
import io.mirach.admin.NodeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.DataDir;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.RaftHost;
import io.mirach.server.admin.AdminServer;
import io.mirach.server.admin.NodeControl;
import io.mirach.server.metadata.NodeCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.DirEncryption;
import io.mirach.server.node.dir.NewDirs;
import io.mirach.server.node.dir.NodeIdentity;
import io.mirach.server.node.forming.ClusterInit;
import io.mirach.server.node.forming.NodeFormation;
import io.mirach.server.node.forming.NodeSecurity;
import io.mirach.server.telemetry.NodeMetrics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node from its start to its end: first its data dirs, then, if they belong to a cluster, all
 * that serves it, and the admin API. Thread-safe; {@link #start} and {@link #close} block.
 */
public final class NodeProcess implements AutoCloseable, NodeControl {
    private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);

    private final NodeConfig config;
    private final NodeIdentity identity;
    private final RaftHost.FailureListener failureListener;
    private final NodeMetrics metrics = new NodeMetrics();
    private volatile Optional<ClusterMember> member = Optional.empty();
    private Optional<AdminServer> admin = Optional.empty();
    private NodeSecurity security;
    private boolean closed;

    private NodeProcess(
            NodeConfig config, NodeIdentity identity, RaftHost.FailureListener failureListener) {
        this.config = config;
        this.identity = identity;
        this.failureListener = failureListener;
    }

    /** See {@link io.mirach.server.StorageServer#start}. */
    public static NodeProcess start(NodeConfig config, RaftHost.FailureListener failureListener)
            throws IOException {
        NodeProcess process = new NodeProcess(config, NodeIdentity.open(config), failureListener);
        try {
            process.open();
            return process;
        } catch (IOException | RuntimeException e) {
            process.close();
            throw e;
        }
    }

    private synchronized void open() throws IOException {
        security = NodeSecurity.open(config, identity);
        if (identity.membership().isPresent() && security.awaitsJoin()) {
            LOG.error(
                    "The state-dir is empty, so this node takes no part in its cluster. Restore the folder, or get a code by 'mirach node invite {} --replace'. If most nodes have lost theirs, see 'mirach cluster rekey --help'",
                    config.name());
        } else if (security.awaitsOthers()) {
            LOG.info("This node has a new key, and waits for the other nodes to join");
        } else if (identity.membership().isPresent()) {
            member =
                    Optional.of(
                            ClusterMember.start(
                                    config,
                                    identity,
                                    security,
                                    metrics,
                                    new NodeEnvironment(failureListener)));
        }
        admin =
                Optional.of(
                        AdminServer.start(
                                new AdminServer.Listening(
                                        config.httpAddress(),
                                        config.security().adminSocket(),
                                        security.authenticator(),
                                        security.logouts()),
                                this,
                                new NodeFormation(
                                        config,
                                        identity,
                                        security,
                                        new ClusterInit(
                                                this,
                                                identity::planDir,
                                                new Membership(),
                                                security.credentials()),
                                        this::takePart),
                                () -> member.map(ClusterMember::admin),
                                metrics));
        LOG.info(
                "node {} serves HTTP at {}{}",
                config.name(),
                config.httpAddress(),
                identity.membership()
                        .map(
                                who ->
                                        ", the native protocol at "
                                                + config.nativeAddress()
                                                + ", cluster "
                                                + who.clusterId())
                        .orElse(
                                "; it belongs to no cluster yet, unless a disk is still to be"
                                        + " mounted"));
    }

    /** See {@link NodeIdentity#hasNewDisks}. */
    boolean hasNewDisks() {
        return identity.hasNewDisks();
    }

    /** Whether the cluster has gone on with another map than this process holds. */
    public boolean hasOutvotedMap() {
        return member.filter(ClusterMember::hasOutvotedMap).isPresent();
    }

    /** Shows the metrics by JMX, too. Idempotent; takes a while. */
    void showByJmx() {
        metrics.showByJmx();
    }

    @Override
    public NodeView view() {
        return identity.view();
    }

    @Override
    public synchronized NodeView initialise(NodeInitRequest request) {
        requireRunning();
        identity.initialise(request);
        takePart();
        if (member.get().topology().version() == 0) {
            member.get().createMetaReplica();
        }
        return identity.view();
    }

    @Override
    public DataDir prepareDir(String path) {
        return newDirs().prepare(path);
    }

    @Override
    public void checkDir(String path) {
        newDirs().check(path);
    }

    @Override
    public void requireEncrypted(String path) {
        DirEncryption.require(identity, Path.of(path));
    }

    private NewDirs newDirs() {
        return member.orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NOT_INITIALISED,
                                        "this node takes part in no cluster"))
                .newDirs();
    }

    private void requireRunning() {
        if (closed) {
            throw new MirachException(ErrorCode.SHUTTING_DOWN, "this node is stopping");
        }
    }

    private synchronized void takePart() {
        requireRunning();
        try {
            if (member.isEmpty()) {
                member =
                        Optional.of(
                                ClusterMember.start(
                                        config,
                                        identity,
                                        security,
                                        metrics,
                                        new NodeEnvironment(failureListener)));
                LOG.info(
                        "node {} belongs to cluster {} from now on",
                        config.name(),
                        identity.clusterId().orElseThrow());
            } else {
                member.get().askNeighbours(security.rekeyedAt());
            }
        } catch (IOException e) {
            throw new MirachException(
                            ErrorCode.INTERNAL,
                            "node '" + config.name() + "' cannot serve: " + e.getMessage(),
                            e)
                    .withRemedy("correct its configuration, start it again, and repeat the init");
        }
    }

    /** What {@link ClusterInit} needs of this node. */
    private final class Membership implements ClusterInit.Membership {
        @Override
        public Optional<ClusterImage> image() {
            return member.map(ClusterMember::topology);
        }

        @Override
        public void log(NodeCommand.FormCluster form) {
            member.orElseThrow().form(form);
        }

        @Override
        public void log(TrustCommand.Secure first) {
            member.orElseThrow().secure(first);
        }

        @Override
        public ClusterView view() {
            return member.orElseThrow().view();
        }
    }

    @Override
    public void close() {
        close(/* handOver= */ true);
    }

    /**
     * @param handOver whether the node first asks other nodes to lead its groups
     */
    public void close(boolean handOver) {
        // Not under the lock: a request that holds it must be able to end.
        Optional<AdminServer> http;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            http = admin;
        }
        http.ifPresent(AdminServer::close);
        synchronized (this) {
            member.ifPresent(running -> running.close(handOver));
            identity.close();
        }
        metrics.close();
        LOG.info("node {} has stopped", config.name());
    }
}
