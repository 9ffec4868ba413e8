package io.mirach.ops.setup;

import io.mirach.admin.AdminClient;
import io.mirach.admin.LossView;
import io.mirach.admin.NodeSummary;
import io.mirach.cli.Progress;
import io.mirach.model.ClusterImage;
import io.mirach.ops.disk.DiskOwner;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.dir.NodeDir;
import io.mirach.server.node.forming.NodeFormation;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Decides whether the cluster can do without this machine's node. Without an answer, it cannot.
 *
 * @param cluster empty if the node takes part in none
 */
record Departure(String node, List<Path> dataDirs, Optional<Cluster> cluster) {
    private static final String OR_FORCE = ". If you give up the whole cluster, add --force";
    private static final Duration NOTICE_LIMIT = Duration.ofSeconds(15);

    /** What the other nodes say of this one. */
    interface Cluster {
        /** As {@code mirach ok-to-stop} shows it. */
        LossView loss();

        boolean countsItAsUp();
    }

    /**
     * @param points the mount points of its devices, which an interrupted setup has not configured
     */
    static Departure of(Service service, Optional<NodeConfig> config, List<Path> points)
            throws IOException, InterruptedException {
        List<Path> dirs =
                Stream.concat(points.stream(), config.stream().flatMap(c -> c.dataDirs().stream()))
                        .distinct()
                        .toList();
        Optional<Path> stateDir =
                config.isPresent()
                        ? config.get().security().stateDir()
                        : Optional.of(service.stateDir());
        Keyring keyring = stateDir.map(Keyring::open).orElse(Keyring.NONE);
        boolean hasJoined =
                keyring.trust().isPresent()
                        && Files.notExists(
                                stateDir.orElseThrow().resolve(NodeFormation.FOUNDING_FILE));
        // A directory that the administrator mounts looks empty while its disk is away.
        boolean mayBeMember = hasJoined && !points.containsAll(dirs);
        for (Path dir : dirs) {
            mayBeMember |=
                    NodeDir.idAt(dir).isPresent()
                            || service.machine().host().unmountedAbove(dir).isPresent();
        }
        // Until it has joined again, a node that has lost its key serves nothing.
        boolean keyless =
                stateDir.isPresent()
                        && keyring.trust().isEmpty()
                        && (!service.isRunning()
                                || dirs.stream()
                                        .anyMatch(dir -> Files.exists(dir.resolve("secured"))));
        String name =
                config.map(NodeConfig::name)
                        .or(
                                () ->
                                        dirs.stream()
                                                .flatMap(dir -> DiskOwner.ofDirectory(dir).stream())
                                                .map(DiskOwner::node)
                                                .findFirst())
                        .orElseGet(Machine::hostName);
        return new Departure(
                name,
                dirs,
                mayBeMember && !keyless
                        ? Optional.of(new OtherNodes(name, dirs, keyring))
                        : Optional.empty());
    }

    /** The node itself may be stopped. */
    private record OtherNodes(String name, List<Path> dirs, Keyring keyring) implements Cluster {
        @Override
        public LossView loss() {
            return client().loss(name);
        }

        @Override
        public boolean countsItAsUp() {
            return client().nodes().stream()
                    .anyMatch(
                            node ->
                                    node.name().equals(name)
                                            && node.state() == NodeSummary.State.UP);
        }

        private AdminClient client() {
            List<HttpEndpoint> others =
                    dirs.stream()
                            .flatMap(dir -> DiskOwner.keptMap(dir).stream())
                            .max(Comparator.comparingLong(ClusterImage::version))
                            .stream()
                            .flatMap(map -> map.nodes().values().stream())
                            .filter(other -> !other.name().equals(name))
                            .map(other -> HttpEndpoint.parse(other.httpAddress()))
                            .toList();
            if (others.isEmpty()) {
                throw new MirachException(
                        ErrorCode.UNREACHABLE, "no disk is mounted that names the other nodes");
            }
            return new AdminClient(others, Credentials.ofMachine(keyring));
        }
    }

    /** Empty if the cluster has removed the node or revoked its key, or there is none. */
    private Optional<LossView> asMember() {
        return ask(Cluster::loss);
    }

    private <T> Optional<T> ask(Function<Cluster, T> question) {
        try {
            return cluster.map(question);
        } catch (MirachException e) {
            // A node that this one trusts has said so: any other fails in the handshake.
            if (e.code() == ErrorCode.NO_SUCH_NODE || e.code() == ErrorCode.UNAUTHENTICATED) {
                return Optional.empty();
            }
            throw new MirachException(
                            e.code(),
                            "cannot tell whether the cluster needs node '"
                                    + node
                                    + "': "
                                    + e.getMessage(),
                            e)
                    .withRemedy(
                            "bring back the other nodes; or check with 'mirach ok-to-stop "
                                    + node
                                    + "' on one of them, and add --force");
        }
    }

    /** Fails unless the node may stop and lose its key. */
    void requireSpare() {
        if (asMember().filter(loss -> !loss.safe()).isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "without node '" + node + "', a group would have no quorum")
                    .withRemedy(
                            "see 'mirach ok-to-stop " + node + "' and 'mirach advise'" + OR_FORCE);
        }
    }

    /**
     * The same for a node that has just stopped. Machines that are reset together have all been
     * told yes, and a cluster without a majority of its keys cannot readmit them. Once this node
     * counts as down, so does each that fell silent before it.
     */
    void requireSpareOnceDown(Progress progress) throws InterruptedException {
        progress.watch(
                () -> ask(Cluster::countsItAsUp).orElse(false),
                up -> !up,
                up -> "waiting until the cluster has noticed that this node has stopped",
                NOTICE_LIMIT);
        requireSpare();
    }

    /** Fails unless its disks may be erased. A revoked key alone does not show that. */
    void requireRemoved() throws IOException {
        if (asMember().isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            "node '" + node + "' is still a member of its cluster")
                    .withRemedy(
                            "run 'mirach node drain "
                                    + node
                                    + "' and 'mirach node remove "
                                    + node
                                    + "' first"
                                    + OR_FORCE);
        }
        for (Path dir : dataDirs) {
            if (hasReplicas(dir.resolve("raft"))) {
                throw new MirachException(
                                ErrorCode.CONFLICT,
                                dir
                                        + " still has replicas, and nothing shows that the cluster can do without them")
                        .withRemedy(
                                "if 'mirach status' on another node shows that all placement groups are healthy without this one, add --force");
            }
        }
    }

    private static boolean hasReplicas(Path raft) throws IOException {
        if (Files.notExists(raft)) {
            return false;
        }
        try (Stream<Path> entries = Files.list(raft)) {
            return entries.anyMatch(
                    entry ->
                            Files.isDirectory(entry)
                                    && String.valueOf(entry.getFileName())
                                            .matches(".*\\p{XDigit}{8}-\\p{XDigit}{4}-.*"));
        }
    }
}
