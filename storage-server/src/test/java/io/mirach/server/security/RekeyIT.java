package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.ClusterRecoverRequest;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.StatusView;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RekeyRequest;
import io.mirach.admin.access.RekeyView;
import io.mirach.admin.alert.AddAlertRequest;
import io.mirach.admin.alert.AlertCalls;
import io.mirach.model.Attachment;
import io.mirach.model.alert.AlertTarget;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeDraft;
import io.mirach.server.alert.WebhookServer;
import io.mirach.server.cluster.FormerKeys;
import io.mirach.server.node.dir.MapCache;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes lose their state-dirs, and keep their data dirs. */
class RekeyIT {
    @TempDir Path folder;
    private ClosedCluster cluster;
    private WebhookServer hook;
    private InProcessCluster nodes;
    private Token token;
    private Credentials operator;

    @BeforeEach
    void form() throws Exception {
        cluster = new ClosedCluster(folder, 4, Optional.empty());
        nodes = cluster.nodes;
        hook = new WebhookServer();
        token =
                Token.parse(
                                cluster.access()
                                        .createToken(GrantRequest.of(Role.OPERATOR, "olga"))
                                        .token())
                        .orElseThrow();
        operator = cluster.withToken(token);
        cluster.admin().createVolume(new CreateVolumeRequest("db", 1 << 20, 64 << 10));
        write(
                done(cluster.client("host", operator).attach("db", Attachment.Mode.READ_WRITE)),
                0,
                7);
        cluster.closeClients();
    }

    @AfterEach
    void stop() {
        cluster.close();
        hook.close();
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void allNodesReturnAtNewAddresses() throws Exception {
        Credentials gateway = cluster.gateway("hv");
        addAlertTarget();
        String oldCa = cluster.access().authority().pem();
        join(3, cluster.access().invite(GrantRequest.of(Role.NODE, "node-4")).code());
        // The rekey goes by this copy, which is written a moment after each change.
        Path map = nodes.config(0).dataDirs().get(0).resolve(MapCache.TOPOLOGY);
        await().atMost(SOON)
                .ignoreExceptions()
                .until(() -> Files.readString(map).contains("node-4"));
        nodes.awaitHealthy();
        assertThat(codeOf(() -> cluster.access().rekey(new RekeyRequest(List.of()))))
                .as("an administrator, over the network")
                .isEqualTo(ErrorCode.FORBIDDEN);
        assertThatThrownBy(() -> rekey()).hasMessageContaining("running with their keys");
        for (int node = 0; node < 4; node++) {
            loseState(node);
            nodes.renumber(node);
        }
        nodes.startAll();
        assertThatThrownBy(() -> rekey("node-9")).hasMessageContaining("node-2, node-3");

        String ended = rekey().codes().get("node-2");
        RekeyView view = rekey();
        assertThat(view.quorum()).isTrue();
        JoinCode code = JoinCode.parse("node", view.codes().get("node-2"));
        for (String token :
                List.of(ended, new JoinCode("node", Token.newSecret(), code.contacts()).text())) {
            assertThat(codeOf(() -> join(1, token)))
                    .as("a disk without a valid token")
                    .isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
        assertThatThrownBy(() -> join(2, code.text())).hasMessageContaining("for node 'node-2'");
        List<Path> intact = nodes.config(1).dataDirs();
        restartWith(1, List.of(folder.resolve("blank")));
        assertThatThrownBy(() -> join(1, code.text())).hasMessageContaining("a blank disk cannot");
        restartWith(1, intact);
        assertThat(join(1, code.text())).isEqualTo(2);
        assertThat(join(3, view.codes().get("node-4"))).isEqualTo(1);
        assertThat(Keyring.open(cluster.stateDir(3)).trust().orElseThrow().grants().values())
                .as("who may resume it")
                .extracting(Grant::name)
                .containsExactlyInAnyOrder("node-1", "node-4");
        assertThatThrownBy(() -> join(1, view.codes().get("node-3")))
                .hasMessageContaining("for node 'node-3'");

        // Two are a quorum, but must wait for the third, also after a restart.
        restartWith(0, nodes.config(0).dataDirs());
        restartWith(1, intact);
        assertThatThrownBy(() -> root(0).status()).hasMessageContaining("waits for node-3");
        assertThatThrownBy(() -> root(1).status()).hasMessageContaining("waits for the other");
        nodes.stop(1);
        assertThatThrownBy(() -> join(2, view.codes().get("node-3")))
                .hasMessageContaining("'node-2' had joined");
        nodes.start(1);
        assertThat(join(1, code.text())).isZero();

        followNewCa(oldCa);
        assertThat(root(0).status().reasons())
                .filteredOn(reason -> reason.code().equals("SECRETS_LOST"))
                .flatMap(StatusView.Reason::items)
                .singleElement()
                .asString()
                .contains("alert target chat");
        addAlertTarget();
        assertThat(root(0).status().reasons())
                .noneMatch(reason -> reason.code().equals("SECRETS_LOST"));
        awaitKeysOf(0, 1, 2, 3);
        nodes.awaitHealthy();
        assertDataAndTokenAreKept();
        assertThat(cluster.atSocket(0).audit().flatMap(List::stream))
                .anyMatch(record -> record.event().action().equals("rekey"));
        assertThatThrownBy(() -> cluster.as(gateway).cluster())
                .hasMessageContaining("is no node's");
        assertThat(cluster.as(cluster.gateway(replacing(Role.GATEWAY, "hv"))).cluster().clusterId())
                .contains(view.clusterId());
        assertFourthNodeLeavesItsTemporaryTrust();
    }

    /** It has no replica of the meta group, and one of the new keys has been revoked since. */
    private void assertFourthNodeLeavesItsTemporaryTrust() throws IOException {
        Keyring keyring = Keyring.open(cluster.stateDir(3));
        nodes.stop(3);
        Trust logged = keyring.trust().orElseThrow();
        keyring.replaceTrust(
                new Trust(
                        Trust.GATHERED,
                        logged.clusterId(),
                        true,
                        "",
                        logged.with(Sha256.ofText("gone"), Grant.ofNode("gone")).grants()));
        nodes.start(3);
        await().atMost(SOON).until(() -> !Keyring.open(cluster.stateDir(3)).hasTemporaryTrust());
    }

    @Test
    void aQuorumReturnsAndThenASingleNode() throws Exception {
        nodes.stop(2);
        loseState(0);
        nodes.start(0);
        rekey();
        nodes.start(2);
        assertThatThrownBy(() -> rekey("node-2", "node-3"))
                .hasMessageEndingWith("keys: node-2, node-3");
        nodes.stop(2);
        // The second node has kept its key, and runs all the time.
        assertThat(join(1, rekey("node-3").codes().get("node-2"))).isZero();
        awaitKeysOf(0, 1);
        assertDataAndTokenAreKept();
        await().atMost(SOON)
                .until(() -> FormerKeys.of(Keyring.open(cluster.stateDir(1))).isEmpty());
        String oldCa = cluster.access().authority().pem();

        nodes.start(2);
        Credentials old = Credentials.ofMachine(Keyring.open(cluster.stateDir(2)));
        AdminClient first = cluster.as(old).at(cluster.admin().endpoints().get(0));
        assertThatThrownBy(first::cluster).hasMessageContaining("is no node's");
        join(2, cluster.atSocket(0).invite(replacing(Role.NODE, "node-3")).code());
        nodes.awaitHealthy();

        for (int node = 0; node < 3; node++) {
            loseState(node);
        }
        nodes.start(0);
        RekeyView alone = rekey("node-2", "node-3");
        assertThat(alone.codes()).isEmpty();
        assertThat(alone.quorum()).isFalse();
        await().atMost(SOON).ignoreExceptions().until(() -> root(0).clusterRecovery() != null);
        root(0).recoverCluster(new ClusterRecoverRequest(true));
        nodes.restartForAnotherMap(0);
        await().atMost(SOON).ignoreExceptions().untilAsserted(() -> cluster.atSocket(0).confirm());
        followNewCa(oldCa);
        awaitKeysOf(0);
        assertThat(root(0).volume("db").name()).isEqualTo("db");
        assertThat(cluster.atSocket(0).all()).extracting(AccessView::name).contains("olga");
    }

    @Test
    void theOnlyMemberThatOpensTheSecretsIsAwaited() throws Exception {
        addAlertTarget();
        String ca = cluster.access().authority().pem();
        loseState(0);
        loseState(1);
        nodes.start(0);
        nodes.start(1);
        RekeyView view = rekey();
        join(2, view.codes().get("node-3"));
        join(1, view.codes().get("node-2"));
        nodes.stop(2);

        await().atMost(SOON).until(() -> !Keyring.open(cluster.stateDir(0)).hasTemporaryTrust());
        // The leader looks once a second.
        await().during(Duration.ofSeconds(5))
                .atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .until(() -> cluster.atSocket(0).authority().pem().equals(ca));
        nodes.start(2);

        awaitKeysOf(0, 1, 2);
        assertThat(root(0).status().reasons())
                .noneMatch(reason -> reason.code().equals("SECRETS_LOST"));
    }

    private void addAlertTarget() {
        AlertTarget target =
                new AlertTarget(
                        "chat",
                        Optional.empty(),
                        Optional.of(hook.url("/secret")),
                        Optional.empty(),
                        Optional.empty());
        root(0).calls().call(AlertCalls.add(new AddAlertRequest(target, Optional.of(true))));
    }

    /** No key that opens the old one is left. Tokens stay valid. */
    private void followNewCa(String old) {
        String pem =
                await().atMost(SOON)
                        .ignoreExceptions()
                        .until(
                                () -> cluster.atSocket(0).authority().pem(),
                                now -> !now.equals(old));
        operator = Credentials.ofUser(token, Pem.certificates(pem));
        await().atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(
                        () ->
                                assertThat(cluster.atSocket(0).all())
                                        .filteredOn(each -> each.role() == Role.NODE)
                                        .noneMatch(AccessView::outdated));
        Token admin =
                Token.parse(
                                cluster.atSocket(0)
                                        .createToken(GrantRequest.of(Role.ADMIN, "alice"))
                                        .token())
                        .orElseThrow();
        nodes.callAs(Credentials.ofUser(admin, Pem.certificates(pem)));
    }

    private AdminClient root(int node) {
        return AdminClient.ofSocket(cluster.socket(node));
    }

    private RekeyView rekey(String... without) {
        return cluster.atSocket(0).rekey(new RekeyRequest(List.of(without)));
    }

    /** Returns how many nodes are missing. */
    private int join(int node, String token) {
        return cluster.atSocket(node).joinNode(new NodeJoinRequest(token)).missingNodes();
    }

    private void loseState(int node) throws IOException {
        nodes.stop(node);
        Files.move(
                cluster.stateDir(node), Files.createTempDirectory(folder, "lost").resolve("state"));
    }

    private void restartWith(int node, List<Path> dataDirs) throws IOException {
        nodes.stop(node);
        nodes.reconfigure(
                node, config -> NodeDraft.edited(config, draft -> draft.dataDirs = dataDirs));
        nodes.start(node);
    }

    private static GrantRequest replacing(Role role, String name) {
        return new GrantRequest(
                role, name, List.of(), List.of(), OptionalLong.empty(), Optional.of(true));
    }

    /**
     * Until exactly these nodes have keys in the log, and certificates from the CA that the
     * operator has.
     */
    private void awaitKeysOf(Integer... returned) {
        List<Integer> all = List.of(returned);
        await().atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(
                        () -> {
                            assertThat(all)
                                    .noneMatch(
                                            node ->
                                                    Keyring.open(cluster.stateDir(node))
                                                            .hasTemporaryTrust());
                            all.forEach(
                                    node ->
                                            cluster.as(operator)
                                                    .at(cluster.admin().endpoints().get(node))
                                                    .node());
                            assertThat(cluster.atSocket(0).all())
                                    .filteredOn(each -> each.role() == Role.NODE)
                                    .extracting(AccessView::name)
                                    .containsExactlyElementsOf(
                                            all.stream().map(nodes::name).toList());
                        });
    }

    private void assertDataAndTokenAreKept() throws Exception {
        assertThat(
                        read(
                                done(
                                        cluster.client("host", operator)
                                                .attach("db", Attachment.Mode.READ_WRITE)),
                                0))
                .isEqualTo(7);
        cluster.closeClients();
    }
}
