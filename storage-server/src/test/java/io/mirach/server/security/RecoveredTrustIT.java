package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.ClusterRecoveryView;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.StatusView;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.client.MirachClient;
import io.mirach.client.transport.EventLoops;
import io.mirach.client.transport.NodeConnections;
import io.mirach.client.transport.TransportConfig;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Volume;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.raft.ratis.disk.ReplicaFiles;
import io.mirach.server.InProcessCluster;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.recovery.GenerationWatch;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A closed cluster is recovered across a crash, and its former members return with a newer map. */
class RecoveredTrustIT {
    @TempDir Path folder;

    @Test
    void formerMembersFollowTheRecoveredMetaGroup() throws Exception {
        try (ClosedCluster cluster = new ClosedCluster(folder, 3, Optional.empty())) {
            InProcessCluster nodes = cluster.nodes;
            AdminClient root = AdminClient.ofSocket(cluster.socket(0));
            Credentials gateway = cluster.gateway("hv");
            Credentials stolen = cluster.user(Role.ADMIN, "mallory");
            Credentials operator = cluster.user(Role.OPERATOR, "olga");
            await().atMost(SOON)
                    .until(
                            () ->
                                    codeOf(
                                                    () ->
                                                            cluster.as(operator)
                                                                    .at(
                                                                            cluster.admin()
                                                                                    .endpoints()
                                                                                    .get(0))
                                                                    .node())
                                            == ErrorCode.OK);
            nodes.stop(0);
            await().atMost(SOON)
                    .ignoreExceptions()
                    .until(
                            () ->
                                    cluster.admin().placementGroups().stream()
                                            .allMatch(
                                                    pg ->
                                                            pg.leader()
                                                                    .filter(
                                                                            node ->
                                                                                    !node.equals(
                                                                                            "node-1"))
                                                                    .isPresent()));
            long id =
                    cluster.admin()
                            .createVolume(new CreateVolumeRequest("db", 1 << 20, 64 << 10))
                            .id();
            MirachClient client = cluster.client("before", operator);
            ClusterImage topology = client.image().topology();
            write(done(client.attach("db", Attachment.Mode.READ_WRITE)), 0, 7);
            cluster.access().revoke("user", "mallory", false);
            cluster.closeClients();
            nodes.stop(1);
            nodes.stop(2);

            crashAmidRecovery(
                    nodes.config(0).dataDirs().get(0),
                    topology,
                    Keyring.open(cluster.stateDir(0)).trust());
            nodes.start(0);
            nodes.restartForAnotherMap(0);
            await().atMost(SOON)
                    .ignoreExceptions()
                    .untilAsserted(
                            () ->
                                    assertThat(root.status().reasons())
                                            .extracting(StatusView.Reason::code)
                                            .contains(
                                                    ClusterRecoveryView.RECOVERING,
                                                    ClusterRecoveryView.REVOCATIONS_IN_DOUBT));
            UUID recovered = root.placementGroups().get(0).raftGroupId();
            assertThat(root.recoverCluster(new ClusterRecoverRequest(true)).recovered()).isTrue();

            nodes.start(1);
            nodes.start(2);
            nodes.restartForAnotherMap(1);
            nodes.restartForAnotherMap(2);
            confirmAllButMallory(cluster, List.of(operator, gateway), stolen);
            nodes.awaitHealthy();
            assertThat(nodes.admin(2).placementGroups().get(0).raftGroupId())
                    .isEqualTo(recovered)
                    .isNotEqualTo(topology.metaGroupId());
            await().atMost(SOON)
                    .ignoreExceptions()
                    .until(() -> root.volume("recovered-" + id).state() == Volume.State.AVAILABLE);
            Credentials later = cluster.user(Role.OPERATOR, "lena");
            assertThat(
                            read(
                                    done(
                                            cluster.client("after", later)
                                                    .attach(
                                                            "recovered-" + id,
                                                            Attachment.Mode.READ_WRITE)),
                                    0))
                    .isEqualTo(7);
            assertThat(cluster.atSocket(0).audit().flatMap(List::stream))
                    .anyMatch(record -> record.event().action().equals("recover"));
            requireShutOutWithRevokedKey(cluster, topology);
            assertThat(nodes.failures).isEmpty();
        }
    }

    /** As root on that node, with that answer to a question. */
    private int mirach(ClosedCluster cluster, int node, String answer, String... words) {
        return MirachCli.commandLine(
                        new CliContext(
                                Map.of("MIRACH_ENDPOINT", "unix:" + cluster.socket(node)),
                                folder,
                                true,
                                CliClock.system(),
                                new ByteArrayInputStream(
                                        (answer + "\n").getBytes(StandardCharsets.UTF_8))),
                        MirachCli.installed())
                .execute(words);
    }

    private void confirmAllButMallory(
            ClosedCluster cluster, List<Credentials> good, Credentials stolen) {
        Function<Credentials, ErrorCode> call =
                who -> codeOf(() -> cluster.as(who).at(cluster.admin().endpoints().get(0)).node());
        AccessClient root = cluster.atSocket(0);
        assertThat(root.all())
                .filteredOn(each -> each.kind() == AccessView.Kind.DISABLED)
                .allMatch(each -> each.expiresAtMs() > 0)
                .extracting(AccessView::name)
                .containsExactlyInAnyOrder("alice", "hv", "mallory", "olga");
        assertThat(call.apply(stolen)).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(good).map(call).containsOnly(ErrorCode.UNAUTHENTICATED);

        assertThat(mirach(cluster, 0, "", "access", "ls")).isZero();
        assertThat(mirach(cluster, 0, "", "access", "revoke", "user", "mallory")).isZero();
        assertThat(mirach(cluster, 0, "", "access", "confirm", "--dry-run")).isZero();
        assertThat(mirach(cluster, 0, "no", "access", "confirm")).isNotZero();
        assertThat(root.all()).anyMatch(each -> each.kind() == AccessView.Kind.DISABLED);
        assertThat(mirach(cluster, 0, "confirm", "access", "confirm")).isZero();

        await().atMost(SOON)
                .until(
                        () ->
                                codeOf(() -> cluster.admin().node()) == ErrorCode.OK
                                        && call.apply(good.get(0)) == ErrorCode.OK);
        assertThat(call.apply(good.get(1))).isNotEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(call.apply(stolen)).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    /** As a former member that was replaced: no node answers its question. */
    private static void requireShutOutWithRevokedKey(ClosedCluster cluster, ClusterImage old) {
        Credentials revoked = cluster.gateway("former");
        cluster.access().revoke("gateway", "former", false);
        try (EventLoops loops = EventLoops.start("former", 1);
                NodeConnections links =
                        new NodeConnections(
                                loops,
                                TransportConfig.DEFAULT.with(revoked),
                                "former",
                                Optional::empty)) {
            GenerationWatch watch =
                    new GenerationWatch(old.metaGroupId(), () -> old, links::request);
            watch.start(false);
            assertThat(watch.isCurrent()).isTrue();
            await().atMost(SOON)
                    .until(
                            () -> {
                                watch.tick(true, false);
                                return !watch.isCurrent();
                            });
            assertThat(watch.newer()).isEmpty();
        }
    }

    /** What a node leaves that dies right after it has retired its replica. */
    private static void crashAmidRecovery(
            Path dataDir, ClusterImage topology, Optional<Trust> trust) throws IOException {
        long nowMs = System.currentTimeMillis();
        MetaRebuild order =
                new MetaRebuild(
                        MetaGeneration.next(topology.metaGroupId(), 0, nowMs),
                        topology.metaReplicas().replicas().stream()
                                .filter(replica -> replica.node().equals("node-1"))
                                .findFirst()
                                .orElseThrow(),
                        topology,
                        trust,
                        AuditEvent.of(Caller.local("root", "node-1"), "recover", "", "OK", nowMs),
                        Optional.of(ClusterLevel.NEWEST));
        Json.mapper().writeValue(dataDir.resolve("meta-recovery.json").toFile(), order);
        ReplicaFiles.open(dataDir.resolve("raft"))
                .retire(topology.metaGroupId(), order.metaGroupId(), Instant.now());
    }
}
