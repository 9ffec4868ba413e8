package io.mirach.server.security;

import static io.mirach.server.security.ClosedCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.NodeSummary;
import io.mirach.admin.PgView;
import io.mirach.admin.RecoverRequest;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.EnterRequest;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.KnownNode;
import io.mirach.admin.access.MachineJoin;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.model.trust.Role;
import io.mirach.protocol.MirachException;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeDraft;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which machine may take a node's place. The fifth server plays each such machine. */
class RejoinIT {
    private static final int SPARE = 4;

    @TempDir Path folder;
    private ClosedCluster cluster;
    private InProcessCluster nodes;

    private static SecurityConfig stateDir(Path folder) {
        return new SecurityConfig(Optional.of(folder), Optional.empty(), Optional.empty(), false);
    }

    @Test
    void onlyAMachineThatLosesNothingReplacesANode() throws Exception {
        nodes =
                new InProcessCluster(
                        folder,
                        5,
                        1,
                        config ->
                                NodeDraft.edited(
                                        config,
                                        draft ->
                                                draft.security =
                                                        stateDir(folder.resolve(config.name()))));
        try (ClosedCluster started = new ClosedCluster(folder, nodes)) {
            cluster = started;
            formWithCorrectedAddresses();
            List<String> metadata = members(0);
            PgView shared =
                    cluster.admin().placementGroups().stream()
                            .filter(pg -> !metadata.containsAll(members(pg.id())))
                            .findFirst()
                            .orElseThrow();
            String name =
                    members(shared.id()).stream()
                            .filter(each -> !metadata.contains(each))
                            .findFirst()
                            .orElseThrow();
            String leader = cluster.admin().status().metaLeader().orElseThrow();
            String other =
                    members(shared.id()).stream()
                            .filter(each -> !each.equals(name) && !each.equals(leader))
                            .findFirst()
                            .orElseThrow();
            int node = nodes.indexOf(name);
            int second = nodes.indexOf(other);
            Path copy = copyOfDisk(node);

            String token = replacing(name);
            assertRefused(name, copy, token, "is running");

            nodes.stop(node);
            nodes.stop(second);
            await().atMost(SOON).ignoreExceptions().until(() -> isDown(other));
            assertRefused(name, folder.resolve("blank"), token, "no quorum");

            recoverGroupsOf(name, other);
            await().atMost(SOON).until(() -> known(token).needed().isEmpty());
            spare().joinNode(new NodeJoinRequest(token));
            assertRefused(name, copy, replacing(name), "outdated");
            assertThat(nodes.failures).isEmpty();
        }
    }

    private void formWithCorrectedAddresses() throws IOException {
        nodes.startAll();
        cluster.atSocket(0).found(new FoundRequest(4, 4, Optional.empty()));
        nodes.stop(0);
        nodes.renumber(0);
        nodes.start(0);
        List<String> tokens =
                cluster.atSocket(0).found(new FoundRequest(4, 4, Optional.empty())).codes();

        nodes.stop(1);
        JoinCode token = JoinCode.parse("node", tokens.get(0));
        Keyring keyring = Keyring.open(cluster.stateDir(1));
        JoinView joined =
                MachineJoin.redeem(
                        token,
                        keyring,
                        key ->
                                new JoinRequest(
                                        token.secret(),
                                        nodes.name(1),
                                        key,
                                        List.of(),
                                        Optional.empty()));
        keyring.join(joined.trust(), joined.certificate());
        AccessClient unreachable =
                new AccessClient(
                        new AdminClient(token.endpoints(), Credentials.ofMachine(keyring)));
        assertThatThrownBy(() -> unreachable.enter(new EnterRequest(nodes.httpAddresses().get(1))))
                .hasMessageContaining("cannot connect to node '" + nodes.name(1))
                .isInstanceOfSatisfying(
                        MirachException.class, e -> assertThat(e.remedy()).contains("firewall"));
        nodes.renumber(1);
        nodes.start(1);

        for (int node = 1; node < SPARE; node++) {
            assertThat(
                            cluster.atSocket(node)
                                    .joinNode(new NodeJoinRequest(tokens.get(node - 1)))
                                    .missingNodes())
                    .isEqualTo(3 - node);
        }
        cluster.logIn();
        awaitHealthyGroups();
    }

    private void awaitHealthyGroups() {
        await().atMost(SOON)
                .ignoreExceptions()
                .untilAsserted(
                        () ->
                                assertThat(cluster.admin().placementGroups())
                                        .hasSize(5)
                                        .allMatch(pg -> pg.state() == PgView.Condition.HEALTHY));
    }

    private boolean isDown(String name) {
        return cluster.admin().nodes().stream()
                .anyMatch(
                        each -> each.name().equals(name) && each.state() == NodeSummary.State.DOWN);
    }

    private List<String> members(int group) {
        return cluster.admin().placementGroups().stream()
                .filter(pg -> pg.id() == group)
                .flatMap(pg -> pg.members().stream())
                .map(PgView.Member::node)
                .toList();
    }

    private void recoverGroupsOf(String one, String other) {
        RecoverRequest request = new RecoverRequest(Optional.empty(), true, false);
        for (int pg : List.of(1, 2, 3, 4)) {
            if (members(pg).containsAll(List.of(one, other))) {
                await().atMost(SOON)
                        .until(
                                () ->
                                        cluster.admin()
                                                .recovery(pg, Optional.empty())
                                                .refusal()
                                                .isEmpty());
                cluster.admin().recover(pg, request);
            }
        }
    }

    /** Fails if the token is used. */
    private static KnownNode known(String token) {
        return MachineJoin.check(JoinCode.parse("node", token)).node().orElseThrow();
    }

    /** The identity and the roster are all that a join looks at. */
    private Path copyOfDisk(int node) throws IOException {
        Path copy = Files.createDirectory(folder.resolve("copy"));
        for (String file : List.of("mirach-dir.json", "disks.json", "secured")) {
            Files.copy(nodes.config(node).dataDirs().get(0).resolve(file), copy.resolve(file));
        }
        return copy;
    }

    private String replacing(String name) {
        return cluster.access()
                .invite(
                        new GrantRequest(
                                Role.NODE,
                                name,
                                List.of(),
                                List.of(),
                                OptionalLong.empty(),
                                Optional.of(true)))
                .code();
    }

    /** Leaves that machine running, and the token unused. */
    private void assertRefused(String name, Path disk, String token, String reason)
            throws IOException {
        nodes.stop(SPARE);
        Path state = Files.createTempDirectory(folder, "state");
        nodes.reconfigure(
                SPARE,
                config ->
                        NodeDraft.edited(
                                config,
                                draft -> {
                                    draft.name = name;
                                    draft.dataDirs = List.of(disk);
                                    draft.security = stateDir(state);
                                }));
        nodes.start(SPARE);
        assertThatThrownBy(() -> spare().joinNode(new NodeJoinRequest(token)))
                .hasMessageContaining(reason);
        assertThat(known(token).name()).isEqualTo(name);
    }

    private AccessClient spare() {
        return new AccessClient(
                AdminClient.ofSocket(nodes.config(SPARE).security().adminSocket().orElseThrow()));
    }
}
