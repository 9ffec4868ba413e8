package io.mirach.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterView;
import io.mirach.admin.InitRequest;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.transport.LoopConfig;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.raft.LoopbackPorts;
import io.mirach.server.chunk.service.ChunkServiceConfig;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.node.config.DeviceClasses;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.server.store.StoreConfig;
import io.mirach.tls.Credentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Storage nodes in this JVM, on loopback and free ports. Confined to the test's thread. */
public final class InProcessCluster implements AutoCloseable {
    private static final Duration SOON = Duration.ofSeconds(60);
    private final List<NodeConfig> configs = new ArrayList<>();
    private final StorageServer[] servers;
    private final List<MirachClient> clients = new ArrayList<>();

    private Credentials credentials = Credentials.NONE;
    // Null after a change, so that no call meets a connection to a node that has stopped.
    private volatile AdminClient admin;

    /** What nodes said when they could not go on. */
    public final List<String> failures = new CopyOnWriteArrayList<>();

    public InProcessCluster(Path folder, int nodes) {
        this(folder, nodes, 1);
    }

    public InProcessCluster(Path folder, int nodes, int dirsPerNode) {
        this(folder, nodes, dirsPerNode, AttachmentTerms.DEFAULT_TERM);
    }

    public InProcessCluster(Path folder, int nodes, int dirsPerNode, Duration attachmentTerm) {
        this(
                folder,
                nodes,
                dirsPerNode,
                config -> NodeDraft.edited(config, draft -> draft.attachmentTerm = attachmentTerm));
    }

    public InProcessCluster(
            Path folder, int nodes, int dirsPerNode, UnaryOperator<NodeConfig> configure) {
        servers = new StorageServer[nodes];
        for (int i = 0; i < nodes; i++) {
            configs.add(
                    configure.apply(
                            config(folder, "node-" + (i + 1), "rack-" + (i + 1), dirsPerNode)));
        }
    }

    private static NodeConfig config(Path folder, String name, String rack, int dirs) {
        List<Path> paths = new ArrayList<>();
        for (int i = 1; i <= dirs; i++) {
            paths.add(folder.resolve(name + "-dir-" + i));
        }
        int port = LoopbackPorts.findFree(2 + dirs);
        StoreConfig defaults = StoreConfig.defaults();
        // Closing leaves what a killed process leaves.
        StoreConfig store =
                new StoreConfig(
                        16 << 20,
                        2 << 20,
                        32 << 20,
                        defaults.groupWriteBufferBytes(),
                        defaults.blobFileBytes(),
                        1,
                        defaults.maxOpenFiles(),
                        defaults.reclaimBytesPerSecond(),
                        defaults.defragmentAfter(),
                        false);
        return new NodeConfig(
                name,
                paths,
                new NodeAddress("127.0.0.1", port),
                new NodeAddress("127.0.0.1", port + 1),
                new NodeAddress("127.0.0.1", port + 2),
                "zone-1",
                rack,
                Map.of(),
                store,
                ChunkServiceConfig.defaults(),
                NodeConfig.Replication.DEFAULT,
                new LoopConfig(1, LoopConfig.DEFAULT_BUSY_POLL),
                AttachmentTerms.DEFAULT_TERM,
                NodeConfig.DEFAULT_TRASH_KEEP,
                List.of(),
                SecurityConfig.NONE,
                DeviceClasses.NONE);
    }

    /** All nodes have other addresses, and are told of them; they must be stopped. */
    public void renumber() {
        for (int i = 0; i < configs.size(); i++) {
            renumber(i);
        }
        List<HttpEndpoint> endpoints = httpAddresses().stream().map(HttpEndpoint::parse).toList();
        configs.replaceAll(
                config -> NodeDraft.edited(config, draft -> draft.endpoints = endpoints));
    }

    /** A node has other addresses, and knows of no other's; it must be stopped. */
    public void renumber(int index) {
        admin = null;
        NodeConfig old = configs.get(index);
        int port = LoopbackPorts.findFree(2 + old.dataDirs().size());
        configs.set(
                index,
                NodeDraft.edited(
                        old,
                        draft -> {
                            draft.nativeAddress = new NodeAddress("127.0.0.1", port);
                            draft.httpAddress = new NodeAddress("127.0.0.1", port + 1);
                            draft.raftAddress = new NodeAddress("127.0.0.1", port + 2);
                            draft.endpoints = List.of();
                        }));
    }

    /** A node has another configuration; it must be stopped. */
    public void reconfigure(int index, UnaryOperator<NodeConfig> change) {
        configs.set(index, change.apply(configs.get(index)));
        admin = null;
    }

    /** Of the admin clients from now on. */
    public void callAs(Credentials user) {
        credentials = user;
        admin = null;
    }

    public int size() {
        return servers.length;
    }

    public NodeConfig config(int index) {
        return configs.get(index);
    }

    public String name(int index) {
        return configs.get(index).name();
    }

    public int indexOf(String name) {
        for (int i = 0; i < configs.size(); i++) {
            if (configs.get(i).name().equals(name)) {
                return i;
            }
        }
        throw new IllegalArgumentException(name);
    }

    public void start(int index) throws IOException {
        servers[index] =
                StorageServer.start(
                        configs.get(index),
                        (what, cause) -> failures.add(configs.get(index).name() + ": " + what));
        admin = null;
    }

    public void startAll() throws IOException {
        for (int i = 0; i < servers.length; i++) {
            start(i);
        }
    }

    public void stop(int index) {
        if (servers[index] != null) {
            servers[index].close();
        }
        servers[index] = null;
        admin = null;
    }

    /** As {@link #stop}, but it hands over no leadership. */
    public void kill(int index) {
        servers[index].closeWithCluster();
        stop(index);
    }

    /**
     * Waits until a node wants to start again, and does that, as {@code mirach node start} would.
     */
    public void restartForAnotherMap(int index) throws IOException {
        await().atMost(SOON).until(servers[index]::hasOutvotedMap);
        stop(index);
        start(index);
    }

    public List<String> httpAddresses() {
        return configs.stream().map(c -> c.httpAddress().toString()).toList();
    }

    public ClusterView init() {
        int onePerDir = size() * config(0).dataDirs().size();
        ClusterView formed = admin().initCluster(new InitRequest(httpAddresses(), onePerDir));
        useWideVolumes(admin());
        return formed;
    }

    /** So that tests cross placement groups, unless a volume has its own stripes. */
    public static void useWideVolumes(AdminClient admin) {
        new PoolClient(admin).set(Pool.DEFAULT, PoolSettings.NONE.withStripes(Slot.COUNT));
    }

    /** Asks the nodes in order. It keeps its connections until a node starts or stops. */
    public AdminClient admin() {
        AdminClient kept = admin;
        if (kept == null) {
            kept = newAdmin(httpAddresses());
            admin = kept;
        }
        return kept;
    }

    /** Asks one node, on a new connection. */
    public AdminClient admin(int index) {
        return newAdmin(List.of(httpAddresses().get(index)));
    }

    private AdminClient newAdmin(List<String> addresses) {
        return new AdminClient(
                addresses.stream().map(HttpEndpoint::parse).toList(),
                credentials,
                Duration.ofSeconds(15),
                Duration.ofSeconds(90));
    }

    public MirachClient client(String gateway) throws Exception {
        MirachClient client =
                MirachClients.connect(
                                MirachClientConfig.of(
                                        httpAddresses(), gateway, "test-host", "secret-" + gateway))
                        .get(30, TimeUnit.SECONDS);
        clients.add(client);
        return client;
    }

    /** Waits until all nodes are up and all placement groups healthy. */
    public void awaitHealthy() {
        await().atMost(SOON)
                .pollInterval(Duration.ofMillis(200))
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            StatusView status = admin().status();
                            assertThat(status.nodes())
                                    .allMatch(n -> n.state() == NodeSummary.State.UP);
                            assertThat(admin().placementGroups())
                                    .allMatch(pg -> pg.state() == PgView.Condition.HEALTHY)
                                    .hasSizeGreaterThan(3);
                        });
    }

    @Override
    public void close() {
        clients.forEach(MirachClient::close);
        for (StorageServer server : servers) {
            if (server != null) {
                server.closeWithCluster();
            }
        }
    }
}
