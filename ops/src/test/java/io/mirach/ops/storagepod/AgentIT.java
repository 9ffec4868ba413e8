package io.mirach.ops.storagepod;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.model.trust.Role;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.raft.LoopbackPorts;
import io.mirach.server.StorageServer;
import io.mirach.server.node.config.NodeConfig;
import io.mirach.server.node.config.NodeConfigFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Agents beside real nodes. Maps replace Kubernetes; ops/testing/helm/check has the real one. */
@Timeout(300)
class AgentIT {
    @TempDir Path root;
    private final int firstPort = LoopbackPorts.findFree(9);
    private final Map<String, Map<String, String>> objects = new HashMap<>();
    private final Map<Integer, StorageServer> nodes = new TreeMap<>();
    private final Map<Integer, Path> sockets = new HashMap<>();
    private final Set<String> interrupted = new HashSet<>();
    private boolean interrupting;
    private int placementGroups = 1;

    @AfterEach
    void stop() {
        nodes.values().forEach(StorageServer::closeWithCluster);
    }

    @Test
    void anEmptyFirstPodFormsNoClusterUnlessAllAreNew() throws IOException {
        start(0, "state", "disk");
        shared().put("join.mirach-storage-1", Joining.REQUESTED);
        assertThat(round(0)).contains("waiting for mirach-storage-1 and mirach-storage-2");

        shared().put("join.mirach-storage-2", Joining.REQUESTED);
        shared().put(Joining.CLUSTER_ID, "earlier");
        assertThat(round(0)).contains("waiting for a join token of cluster earlier");

        shared().remove(Joining.CLUSTER_ID);
        assertThat(round(0)).contains("forming cluster");

        // Killed after it made its keys, and before it saved its plan.
        Files.delete(root.resolve("state0/founding.json"));
        start(0, "state", "disk");
        assertThat(round(0)).contains("forming cluster");

        // Keys alone, as with unmounted disks, also rule out another cluster.
        Files.delete(root.resolve("state0/founding.json"));
        shared().remove("founding");
        assertThat(round(0)).contains("waiting for a join token of cluster");

        shared().put(Joining.CLUSTER_ID, "another");
        assertThat(round(0)).startsWith("not ready").contains("names cluster another");
    }

    @Test
    void anInterruptedClusterFormsAndReplacesAnEmptyNodeOnlyWhenTold() throws IOException {
        interrupting = true;
        placementGroups = 500;
        for (int pod = 0; pod < 3; pod++) {
            start(pod, "state", "disk");
        }
        runUntil(
                () ->
                        !shared().getOrDefault("join.mirach-storage-1", Joining.REQUESTED)
                                .equals(Joining.REQUESTED));
        start(0, "state", "disk");
        start(1, "state", "disk");
        runUntil(() -> round(0).contains("500 "));
        placementGroups = 1;
        runUntil(() -> allReady() && entries("mirach-token").get("token").isPresent());
        AccessClient access = new AccessClient(AdminClient.ofSocket(sockets.get(1)));
        assertThat(access.all()).filteredOn(each -> each.role() == Role.PLATFORM).hasSize(1);
        String id = shared().get(Joining.CLUSTER_ID);

        for (String state : List.of("state", "new-state")) {
            start(0, state, "disk-with-" + state);
            shared().clear();
            runUntil(() -> shared().containsKey("join.mirach-storage-0"));
            // The leader records the members in the round in which it would invite.
            shared().remove(Joining.MEMBERS);
            runUntil(() -> shared().containsKey(Joining.MEMBERS));
            assertThat(round(0)).contains("access revoke node mirach-storage-0");
            runUntil(() -> round(1).contains("not ready: waiting until all placement groups"));

            access.revoke("node", "mirach-storage-0", true);
            runUntil(this::allReady);
            assertThat(shared())
                    .containsEntry(Joining.CLUSTER_ID, id)
                    .containsOnlyKeys(Joining.CLUSTER_ID, Joining.MEMBERS);
        }
    }

    @Test
    void foundingAgainWhileTheClusterFormsKeepsThatCluster() throws IOException {
        for (int pod = 0; pod < 3; pod++) {
            start(pod, "state", "disk");
        }
        List.of(1, 2, 0, 1).forEach(this::round);
        CompletableFuture<String> lastJoin = CompletableFuture.supplyAsync(() -> round(2));
        AdminClient founder = AdminClient.ofSocket(sockets.get(0));
        await().atMost(Duration.ofMinutes(2)).until(() -> founder.node().initialised());

        assertThatThrownBy(
                        () ->
                                new AccessClient(founder)
                                        .found(new FoundRequest(3, 1, Optional.empty())))
                .hasMessageContaining("belongs to cluster");
        lastJoin.join();
    }

    private void start(int pod, String state, String disk) throws IOException {
        Optional.ofNullable(nodes.remove(pod)).ifPresent(StorageServer::close);
        int port = firstPort + 3 * pod;
        String text =
                """
                name: mirach-storage-%d
                state-dir: %s
                data-dirs: [%s]
                http-address: 127.0.0.1:%d
                native-address: 127.0.0.1:%d
                raft-address: 127.0.0.1:%d
                """
                        .formatted(
                                pod,
                                root.resolve(state + pod),
                                root.resolve(disk + pod),
                                port,
                                port + 1,
                                port + 2);
        NodeConfig config = NodeConfigFile.read(Files.writeString(root.resolve("node.yaml"), text));
        nodes.put(
                pod,
                StorageServer.start(
                        config,
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        }));
        sockets.put(pod, config.security().adminSocket().orElseThrow());
    }

    /** By a new agent each time, as if the last one had been killed. */
    private String round(int pod) {
        return new Agent(sockets.get(pod), placementGroups, this::entries, this::entries).round();
    }

    private boolean allReady() {
        return nodes.keySet().stream().allMatch(pod -> round(pod).startsWith("ready"));
    }

    private void runUntil(BooleanSupplier done) {
        await().pollInSameThread()
                .pollInterval(Duration.ofMillis(300))
                .atMost(Duration.ofMinutes(2))
                .until(
                        () -> {
                            nodes.keySet().forEach(this::round);
                            return done.getAsBoolean();
                        });
    }

    private Map<String, String> shared() {
        return entries(Agent.SHARED).all();
    }

    private Entries entries(String name) {
        return new Entries() {
            @Override
            public Map<String, String> all() {
                return objects.computeIfAbsent(name, first -> new TreeMap<>());
            }

            @Override
            public void write(String key, Optional<String> value) {
                if (interrupting && interrupted.add(key + value.map(Joining.REQUESTED::equals))) {
                    throw new MirachException(ErrorCode.CONFLICT, "each kind of write fails once");
                }
                all().compute(key, (same, before) -> value.orElse(null));
            }
        };
    }
}
