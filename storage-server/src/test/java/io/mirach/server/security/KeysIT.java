package io.mirach.server.security;

import static io.mirach.server.TestRecords.grantOf;
import static io.mirach.server.security.ClosedCluster.SOON;
import static io.mirach.server.security.ClosedCluster.codeOf;
import static io.mirach.server.security.ClosedCluster.done;
import static io.mirach.server.security.ClosedCluster.read;
import static io.mirach.server.security.ClosedCluster.write;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.AccessView;
import io.mirach.admin.access.AuthorityView;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinCheckRequest;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.admin.access.RotateRequest;
import io.mirach.cli.CliClock;
import io.mirach.cli.CliContext;
import io.mirach.cli.MirachCli;
import io.mirach.client.AttachedVolume;
import io.mirach.client.transport.NodeAddress;
import io.mirach.model.Attachment;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.AuditRecord;
import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.Json;
import io.mirach.raft.LoopbackPorts;
import io.mirach.server.NodeDraft;
import io.mirach.server.StorageServer;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.server.metadata.trust.SealingKey;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What befalls the keys and certificates of a closed cluster over the years, in one life. */
class KeysIT {
    private static final Pattern AUTHORITY =
            Pattern.compile(
                    "\\{\"certificates\":\"[^\"]+\",\"chain\":\"[^\"]*\",\"privateKey\":\"[^\"]+\"}");

    @TempDir Path folder;
    private ClosedCluster cluster;
    private AttachedVolume volume;

    @Test
    void aClusterOutlivesTheftRotationExpiryAndLoss() throws Throwable {
        int syslogPort = LoopbackPorts.findFree(1);
        try (ClosedCluster started =
                new ClosedCluster(
                        folder, 4, Optional.of(new NodeAddress("127.0.0.1", syslogPort)))) {
            cluster = started;
            cluster.admin().createVolume(new CreateVolumeRequest("vm", 1 << 20, 0));
            attach(cluster.gateway("hv", Grant.ALL_PROJECTS));
            write(volume, 0, 1);

            Authority stolen = aStolenDataDirLetsNobodyIn();
            everyCertificateExpires(stolen);
            cluster.assertNoElectionDuring(this::theCaRotatesUnderLoad);
            aNodeThatLostItsStateDirStaysClosedUntilItJoinsAgain();
            aRevokedNodeJoinsAgainWithANewKey();
            aNodeJoinsWhileAnotherIsAway();
            theAuditLogIsOneChainAndSyslogCatchesUp(syslogPort);
            eachRefusalHasOneRecord();
            loginsAndClientFoldersFollowTheOperatorsCas();
            assertThat(read(volume, 0)).isEqualTo(1);
            assertThat(cluster.nodes.failures).isEmpty();
        }
    }

    private void attach(Credentials gateway) throws Exception {
        volume = done(cluster.client("hv", gateway).attach("vm", Attachment.Mode.READ_WRITE));
    }

    private Trust trust() {
        return Keyring.open(cluster.stateDir(0)).trust().orElseThrow();
    }

    private Authority aStolenDataDirLetsNobodyIn() throws Exception {
        StringBuilder disk = new StringBuilder();
        try (Stream<Path> files =
                Files.walk(cluster.nodes.config(0).dataDirs().get(0).resolve("raft"))) {
            for (Path file :
                    files.filter(each -> each.getFileName().toString().startsWith("log_"))
                            .toList()) {
                try (InputStream in = Files.newInputStream(file)) {
                    disk.append(new String(in.readNBytes(1 << 20), StandardCharsets.ISO_8859_1));
                }
            }
        }
        assertThat(
                        disk.toString()
                                .contains(
                                        cluster.admin()
                                                .credentials()
                                                .token()
                                                .orElseThrow()
                                                .secret()))
                .isFalse();
        assertThat(disk.indexOf("PRIVATE KEY")).isNegative();
        Authority sealed =
                Json.mapper()
                        .readValue(
                                AUTHORITY.matcher(disk).results().findFirst().orElseThrow().group(),
                                Authority.class);
        // Even the CA's key, which takes the node's system disk too, lets nobody in.
        KeyPair own = Keyring.open(cluster.stateDir(0)).key().orElseThrow();
        String copy =
                Pattern.compile(Sha256.ofKey(own.getPublic()) + "\":\"([^\"]+)")
                        .matcher(disk)
                        .results()
                        .findFirst()
                        .orElseThrow()
                        .group(1);
        Authority authority =
                sealed.withKey(SealingKey.ofCopy(copy, own.getPrivate()).open(sealed.privateKey()));
        for (Grant forged :
                List.of(
                        Grant.ofNode("node-2"),
                        grantOf(Role.GATEWAY, "hv", List.of(), List.of(), 0))) {
            Keyring thief = Keyring.open(folder.resolve("thief-" + forged.name()));
            thief.join(
                    trust(),
                    Certificates.issue(
                            authority,
                            trust().clusterId(),
                            forged,
                            thief.makeKey().getPublic(),
                            List.of("127.0.0.1"),
                            Instant.now()));
            Credentials credentials = Credentials.ofMachine(thief);
            assertThat(codeOf(() -> cluster.as(credentials).cluster()))
                    .isEqualTo(ErrorCode.UNAUTHENTICATED);
            assertThat(greetsAsReplica(credentials, 1)).isFalse();
        }
        assertThat(greetsAsReplica(Credentials.ofMachine(cluster.gatewayKeyring("hv")), 1))
                .isFalse();
        assertThat(greetsAsReplica(Credentials.ofMachine(Keyring.open(cluster.stateDir(2))), 1))
                .as("a node as another one")
                .isFalse();
        assertThat(greetsAsReplica(Credentials.ofMachine(Keyring.open(cluster.stateDir(1))), 1))
                .isTrue();
        return authority;
    }

    /** Says HELLO at the first node's Raft port, as the data dir of that node. */
    private boolean greetsAsReplica(Credentials credentials, int node) throws IOException {
        NodeAddress raft = cluster.nodes.config(0).raftAddress();
        try (Socket socket =
                credentials
                        .sslContext()
                        .getSocketFactory()
                        .createSocket(raft.host(), raft.port())) {
            ByteBuffer hello = ByteBuffer.allocate(45).putInt(41).put((byte) 0x4d).putLong(1);
            for (int each : new int[] {node, 0}) {
                UUID dir = cluster.nodes.admin(each).node().dataDirs().get(0).id().orElseThrow();
                hello.putLong(dir.getMostSignificantBits()).putLong(dir.getLeastSignificantBits());
            }
            socket.getOutputStream().write(hello.array());
            return socket.getInputStream().readNBytes(5)[4] == 1;
        }
    }

    private void everyCertificateExpires(Authority authority) throws Exception {
        cluster.closeClients();
        List<Path> stateDirs =
                List.of(
                        cluster.stateDir(0),
                        cluster.stateDir(1),
                        cluster.stateDir(2),
                        cluster.gatewayKeyring("hv").folder().orElseThrow());
        IntStream.range(0, 3).forEach(cluster.nodes::stop);
        for (Path stateDir : stateDirs) {
            Keyring keyring = Keyring.open(stateDir);
            PublicKey key = keyring.key().orElseThrow().getPublic();
            keyring.certify(
                    Certificates.issue(
                            authority,
                            trust().clusterId(),
                            trust().ofKey(Sha256.ofKey(key)).orElseThrow(),
                            key,
                            List.of("127.0.0.1"),
                            Instant.now().minus(Duration.ofDays(365))));
        }
        for (int node = 0; node < 3; node++) {
            cluster.nodes.start(node);
        }
        attach(Credentials.ofMachine(cluster.gatewayKeyring("hv")));
        assertThat(read(volume, 0)).isEqualTo(1);
        await().atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(stateDirs)
                                        .allMatch(
                                                dir ->
                                                        Keyring.open(dir)
                                                                .chain()
                                                                .get(0)
                                                                .getNotAfter()
                                                                .toInstant()
                                                                .isAfter(Instant.now())));
        cluster.nodes.awaitHealthy();
    }

    private void theCaRotatesUnderLoad() throws Exception {
        AuthorityView before = cluster.access().authority();
        AuthorityView after = cluster.access().rotate(RotateRequest.OWN);
        assertThat(after.sha256()).isNotEqualTo(before.sha256());
        X509Certificate issuer = Pem.certificates(after.pem()).get(0);
        await().atMost(SOON)
                .until(
                        () -> {
                            write(volume, 1, 2);
                            return Stream.of(
                                            Keyring.open(cluster.stateDir(0)),
                                            Keyring.open(cluster.stateDir(1)),
                                            Keyring.open(cluster.stateDir(2)),
                                            cluster.gatewayKeyring("hv"))
                                    .allMatch(
                                            keyring ->
                                                    keyring.chain()
                                                            .get(0)
                                                            .getIssuerX500Principal()
                                                            .equals(
                                                                    issuer
                                                                            .getSubjectX500Principal()));
                        });
        Token token = cluster.admin().credentials().token().orElseThrow();
        for (AuthorityView trusted : List.of(before, after)) {
            assertThat(
                            new AccessClient(
                                            cluster.as(
                                                    Credentials.ofUser(
                                                            token,
                                                            Pem.certificates(trusted.pem()))))
                                    .all())
                    .noneMatch(AccessView::outdated);
        }
    }

    private void aNodeThatLostItsStateDirStaysClosedUntilItJoinsAgain() throws Exception {
        cluster.nodes.stop(2);
        Files.move(cluster.stateDir(2), folder.resolve("lost"));
        assertThat(
                        codeOf(
                                () ->
                                        StorageServer.start(
                                                NodeDraft.edited(
                                                        cluster.nodes.config(2),
                                                        draft ->
                                                                draft.security =
                                                                        SecurityConfig.NONE),
                                                (what, cause) -> {})))
                .isEqualTo(ErrorCode.INVALID_CONFIG);
        cluster.nodes.start(2);
        assertThat(
                        codeOf(
                                () ->
                                        new AdminClient(List.of(cluster.admin().endpoints().get(2)))
                                                .node()))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);

        GrantRequest again =
                new GrantRequest(
                        Role.NODE,
                        "node-3",
                        List.of(),
                        List.of(),
                        OptionalLong.empty(),
                        Optional.of(true));
        await().atMost(SOON)
                .ignoreExceptions()
                .until(() -> cluster.admin().status().metaLeader().isPresent());
        cluster.atSocket(2).joinNode(new NodeJoinRequest(cluster.access().invite(again).code()));
        cluster.nodes.awaitHealthy();
        assertThat(
                        codeOf(
                                () ->
                                        cluster.as(
                                                        Credentials.ofMachine(
                                                                Keyring.open(
                                                                        folder.resolve("lost"))))
                                                .at(cluster.admin().endpoints().get(0))
                                                .cluster()))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    private void aRevokedNodeJoinsAgainWithANewKey() {
        int leader = cluster.nodes.indexOf(cluster.admin().status().metaLeader().orElseThrow());
        int node = (leader + 1) % 3;
        String name = cluster.nodes.name(node);
        String revoked = trust().keyOf(Role.NODE, name).orElseThrow();
        AccessClient root = cluster.atSocket(leader);
        // This leaves a connection to the leader that shows the old key.
        AuthorityView authority = cluster.atSocket(node).authority();
        root.revoke("node", name, true);

        cluster.atSocket(node)
                .joinNode(
                        new NodeJoinRequest(root.invite(GrantRequest.of(Role.NODE, name)).code()));

        cluster.nodes.awaitHealthy();
        assertThat(trust().keyOf(Role.NODE, name)).get().isNotEqualTo(revoked);
        assertThat(cluster.atSocket(node).authority()).isEqualTo(authority);
    }

    private void aNodeJoinsWhileAnotherIsAway() throws Exception {
        String code = cluster.access().invite(GrantRequest.of(Role.NODE, "node-4")).code();
        JoinCode token = JoinCode.parse("node", code);
        AccessClient newcomer = AccessClient.of(token);
        JoinCheckRequest check = new JoinCheckRequest(token.secret());
        assertThat(newcomer.checkJoin(check).grant()).isEqualTo(Grant.ofNode("node-4"));
        assertThat(codeOf(() -> newcomer.checkJoin(new JoinCheckRequest(Token.newSecret()))))
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
        int away =
                (cluster.nodes.indexOf(cluster.admin().status().metaLeader().orElseThrow()) + 1)
                        % 3;
        cluster.nodes.stop(away);
        cluster.atSocket(3).joinNode(new NodeJoinRequest(code));
        cluster.nodes.start(away);
        cluster.nodes.awaitHealthy();
        assertThat(cluster.admin().nodes()).hasSize(4);
        assertThat(codeOf(() -> newcomer.checkJoin(check))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        await().atMost(SOON)
                .until(
                        () ->
                                Keyring.open(cluster.stateDir(away))
                                        .trust()
                                        .orElseThrow()
                                        .keyOf(Role.NODE, "node-4")
                                        .isPresent());
    }

    private void theAuditLogIsOneChainAndSyslogCatchesUp(int port) throws Exception {
        AccessClient auditor = new AccessClient(cluster.as(cluster.user(Role.AUDITOR, "audrey")));
        List<AuditRecord> log = auditor.audit().flatMap(List::stream).toList();
        assertThat(log).allMatch(AuditRecord::isIntact);
        assertThat(log.toString()).doesNotContain("PRIVATE");
        assertThat(log)
                .extracting(AuditRecord::event)
                .anyMatch(
                        event ->
                                event.actor().equals("alice")
                                        && event.action().equals("POST /v1/volumes")
                                        && event.target().equals("vm")
                                        && event.outcome().equals("OK"))
                .anyMatch(event -> event.actor().equals("hv") && event.action().equals("ATTACH"))
                .anyMatch(
                        event ->
                                event.role() == Role.LOCAL
                                        && event.actor().equals(System.getProperty("user.name")));
        await().atMost(SOON)
                .until(
                        () ->
                                auditor.audit()
                                        .flatMap(List::stream)
                                        .anyMatch(
                                                record -> record.event().role() == Role.STRANGER));
        await().atMost(SOON)
                .until(
                        () -> Set.copyOf(auditor.auditHeads().heads().values()),
                        heads -> heads.size() == 1 && heads.iterator().next().isPresent());
        await().atMost(SOON)
                .until(
                        () ->
                                cluster.admin()
                                        .status()
                                        .security()
                                        .orElseThrow()
                                        .warnings()
                                        .toString()
                                        .contains("behind"));

        Set<AuditRecord> received = new HashSet<>();
        try (ServerSocket daemon = new ServerSocket(port, 5, InetAddress.getLoopbackAddress())) {
            daemon.setSoTimeout((int) SOON.toMillis());
            while (!received.containsAll(log)) {
                try (Socket sender = daemon.accept()) {
                    for (String line :
                            new String(
                                            sender.getInputStream().readAllBytes(),
                                            StandardCharsets.UTF_8)
                                    .lines()
                                    .toList()) {
                        assertThat(line).startsWith("<110>1 ");
                        received.add(
                                Json.mapper()
                                        .readValue(
                                                line.substring(line.indexOf('{')),
                                                AuditRecord.class));
                    }
                }
            }
        }
    }

    private void eachRefusalHasOneRecord() {
        AdminClient olga =
                cluster.as(cluster.user(Role.OPERATOR, "olga"))
                        .at(
                                cluster.admin()
                                        .endpoints()
                                        .get(
                                                cluster.nodes.indexOf(
                                                        cluster.admin()
                                                                .status()
                                                                .metaLeader()
                                                                .orElseThrow())));
        // At apply, at the door, and between the two.
        List<String> outcomes =
                Stream.of(
                                codeOf(
                                        () ->
                                                olga.createVolume(
                                                        new CreateVolumeRequest("vm", 2 << 20, 0))),
                                codeOf(() -> olga.deleteVolume("vm", true)),
                                codeOf(() -> olga.trashVolume("missing", false)))
                        .map(ErrorCode::name)
                        .toList();
        await().atMost(SOON)
                .untilAsserted(
                        () ->
                                assertThat(cluster.atSocket(0).audit().flatMap(List::stream))
                                        .map(AuditRecord::event)
                                        .filteredOn(event -> event.actor().equals("olga"))
                                        .noneMatch(event -> event.detail().contains("refusals"))
                                        .map(AuditEvent::outcome)
                                        .isEqualTo(outcomes));
    }

    private int mirach(String... words) {
        return MirachCli.commandLine(
                        new CliContext(
                                Map.of(),
                                folder,
                                false,
                                CliClock.system(),
                                InputStream.nullInputStream()),
                        MirachCli.installed())
                .execute(words);
    }

    private void loginsAndClientFoldersFollowTheOperatorsCas() throws Exception {
        assertThat(
                        mirach(
                                "login",
                                cluster.access().invite(GrantRequest.of(Role.ADMIN, "bob")).code()))
                .isZero();
        Path pki = Files.createDirectory(folder.resolve("pki"));
        String[] certify = {"gateway", "client-cert", "host7", "--dir", pki.toString()};
        String site = OperatorsCa.root().chain();
        Path trusted = Files.writeString(pki.resolve("ca-cert.pem"), site);
        assertThat(mirach(certify)).isNotZero();
        assertThat(trusted).hasContent(site);
        Files.delete(trusted);
        assertThat(mirach(certify)).isZero();
        Files.writeString(trusted, site, StandardOpenOption.APPEND);

        OperatorsCa root = OperatorsCa.root();
        for (Authority next : List.of(root.issuing(), root.issuing())) {
            cluster.access()
                    .rotate(
                            new RotateRequest(
                                    Optional.of(next.certificates()),
                                    Optional.of(next.privateKey())));
            for (int node = 0; node < 4; node++) {
                Path stateDir = cluster.stateDir(node);
                await().atMost(SOON)
                        .until(() -> Pem.of(Keyring.open(stateDir).chain()).endsWith(next.chain()));
            }
            assertThat(mirach(certify)).isZero();
            assertThat(folder.resolve(".config/mirach/login/ca.pem"))
                    .hasContent(next.certificates());
            assertThat(trusted).hasContent(next.certificates() + site);
        }
    }
}
