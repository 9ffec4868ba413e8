package io.mirach.server.security;

import static io.mirach.server.TestRecords.nbdGateway;
import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.SecurityView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.model.Attachment;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Opcode;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeCaller;
import io.mirach.server.NodeDraft;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.SealCommand;
import io.mirach.server.metadata.TrustCommand;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An open cluster is secured and closed while a gateway writes. */
class ClosingIT {
    @TempDir Path folder;

    @Test
    void noWriteFailsAndNobodyIsLockedOutUnawares() throws Exception {
        try (ClosedCluster cluster = new ClosedCluster(folder, new InProcessCluster(folder, 3))) {
            InProcessCluster nodes = cluster.nodes;
            nodes.startAll();
            nodes.init();
            nodes.awaitHealthy();
            AdminClient script = nodes.admin();
            script.createVolume(new CreateVolumeRequest("vm", 1 << 20, 0));
            assertThat(script.status().security().orElseThrow().state())
                    .isEqualTo(SecurityView.State.OPEN);
            for (int node = 0; node < 3; node++) {
                nodes.stop(node);
                nodes.reconfigure(
                        node,
                        config ->
                                NodeDraft.edited(
                                        config,
                                        draft ->
                                                draft.security =
                                                        new SecurityConfig(
                                                                Optional.of(
                                                                        folder.resolve(
                                                                                config.name())),
                                                                Optional.empty(),
                                                                Optional.empty(),
                                                                false)));
                nodes.start(node);
            }
            nodes.awaitHealthy();
            Keyring keyring = cluster.gatewayKeyring("hv");
            MirachClient gateway = cluster.client("hv", Credentials.ofMachine(keyring));
            done(gateway.registerGateway(nbdGateway("hv", "host", List.of())));
            AttachedVolume volume = done(gateway.attach("vm", Attachment.Mode.READ_WRITE));
            AtomicBoolean enough = new AtomicBoolean();
            FutureTask<Void> guest =
                    new FutureTask<>(
                            () -> {
                                for (int value = 0; !enough.get(); value = (value + 1) % 256) {
                                    write(volume, 0, value);
                                    assertThat(read(volume, 0)).isEqualTo(value);
                                }
                                return null;
                            });
            new Thread(guest).start();
            try {
                close(cluster, script, keyring);
            } finally {
                enough.set(true);
            }
            done(guest);
            write(volume, 0, 1);

            cluster.atSocket(0).reopen();
            assertThat(script.volumes()).hasSize(1);
            assertThat(cluster.filesOnDisksWith("PRIVATE KEY")).isEmpty();
        }
    }

    @Test
    void loggingInAndJoiningKeepNoClusterOpen() throws Exception {
        try (ClosedCluster cluster = new ClosedCluster(folder, 3, Optional.empty())) {
            cluster.atSocket(0).reopen();
            cluster.logIn();
            cluster.gateway("hv");

            assertThat(cluster.access().close(false).state()).isEqualTo(SecurityView.State.CLOSED);
        }
    }

    private static void close(ClosedCluster cluster, AdminClient script, Keyring gateway)
            throws Exception {
        assertThat(codeOf(() -> new AccessClient(script).secure())).isEqualTo(ErrorCode.FORBIDDEN);
        await().atMost(SOON)
                .ignoreExceptions()
                .until(
                        () ->
                                cluster.atSocket(
                                                cluster.nodes.indexOf(
                                                        script.status().metaLeader().orElseThrow()))
                                        .secure()
                                        .state(),
                        SecurityView.State.SECURED::equals);
        assertThat(
                        codeOf(
                                () ->
                                        new AccessClient(script)
                                                .createToken(
                                                        GrantRequest.of(Role.ADMIN, "mallory"))))
                .isEqualTo(ErrorCode.FORBIDDEN);
        try (NodeCaller stranger = new NodeCaller(cluster.nodes.client("stranger").image())) {
            TrustCommand backDoor =
                    new TrustCommand.AddToken(
                            Sha256.ofText("known"),
                            GrantRequest.of(Role.ADMIN, "mallory")
                                    .grantAt(System.currentTimeMillis()),
                            0);
            for (MetaCommand change : List.of(backDoor, new SealCommand.ShareKey("", Map.of()))) {
                assertThat(codeOf(() -> done(stranger.ask(Opcode.META_CHANGE, change))))
                        .isEqualTo(ErrorCode.FORBIDDEN);
            }
        }
        await().atMost(SOON)
                .until(() -> cluster.atSocket(0).all().stream().noneMatch(AccessView::outdated));
        await().atMost(SOON)
                .until(
                        () ->
                                IntStream.range(0, 3)
                                        .mapToObj(
                                                node ->
                                                        Keyring.open(cluster.stateDir(node))
                                                                .chain()
                                                                .get(0))
                                        .noneMatch(
                                                own ->
                                                        own.getIssuerX500Principal()
                                                                .equals(
                                                                        own
                                                                                .getSubjectX500Principal())));
        cluster.logIn();
        assertThatThrownBy(() -> cluster.access().close(false))
                .hasMessageContaining("gateway hv has not joined")
                .hasMessageContaining("connected without a key");

        cluster.gateway("hv");
        gateway.reloadUnlessJoined();
        assertThatThrownBy(() -> cluster.access().close(false))
                .hasMessageContaining("called the API without a token")
                .hasMessageNotContaining("gateway hv");

        assertThat(cluster.access().close(true))
                .isEqualTo(new SecurityView(SecurityView.State.CLOSED, List.of()));
        assertThat(codeOf(script::volumes)).isEqualTo(ErrorCode.UNAUTHENTICATED);
        cluster.nodes.awaitHealthy();
    }
}
