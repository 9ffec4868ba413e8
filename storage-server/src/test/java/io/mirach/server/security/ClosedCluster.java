package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.AdminClient;
import io.mirach.admin.access.AccessClient;
import io.mirach.admin.access.FoundRequest;
import io.mirach.admin.access.GrantRequest;
import io.mirach.admin.access.JoinRequest;
import io.mirach.admin.access.JoinView;
import io.mirach.admin.access.MachineJoin;
import io.mirach.admin.access.NodeJoinRequest;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.VolumeIo;
import io.mirach.client.transport.NodeAddress;
import io.mirach.key.KeyWrapper;
import io.mirach.model.trust.Role;
import io.mirach.model.trust.Sha256;
import io.mirach.model.trust.Trust;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.server.InProcessCluster;
import io.mirach.server.NodeDraft;
import io.mirach.server.node.config.SecurityConfig;
import io.mirach.tls.Credentials;
import io.mirach.tls.JoinCode;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert;
import org.junit.jupiter.api.function.Executable;

/**
 * Nodes in this JVM, formed as the manual says, and an administrator. Confined to the test's
 * thread.
 */
final class ClosedCluster implements AutoCloseable {
    static final Duration SOON = Duration.ofSeconds(60);
    static final int BLOCK = 4096;

    final InProcessCluster nodes;
    private final Path folder;
    private final List<MirachClient> clients = new ArrayList<>();

    /**
     * @param count nodes beyond the third are started, and do not join
     */
    ClosedCluster(Path folder, int count, Optional<NodeAddress> syslog) throws IOException {
        this(folder, count, syslog, Optional.empty());
    }

    ClosedCluster(
            Path folder, int count, Optional<NodeAddress> syslog, Optional<KeyWrapper> transit)
            throws IOException {
        this(
                folder,
                new InProcessCluster(
                        folder,
                        count,
                        1,
                        config ->
                                NodeDraft.edited(
                                        config,
                                        draft ->
                                                draft.security =
                                                        new SecurityConfig(
                                                                Optional.of(
                                                                        folder.resolve(
                                                                                config.name())),
                                                                syslog,
                                                                transit,
                                                                false))));
        nodes.startAll();
        List<String> codes = atSocket(0).found(new FoundRequest(3, 3, Optional.empty())).codes();
        assertThat(atSocket(1).joinNode(new NodeJoinRequest(codes.get(0))).missingNodes())
                .isEqualTo(1);
        assertThat(atSocket(2).joinNode(new NodeJoinRequest(codes.get(1))).missingNodes()).isZero();
        logIn();
        nodes.awaitHealthy();
        InProcessCluster.useWideVolumes(nodes.admin());
    }

    /** Around nodes that have, or will have, their names as state-dirs in that folder. */
    ClosedCluster(Path folder, InProcessCluster nodes) {
        this.folder = folder;
        this.nodes = nodes;
    }

    /** The first administrator, as {@code mirach user add} and {@code mirach login} make one. */
    void logIn() {
        JoinCode code =
                JoinCode.parse(
                        "user", atSocket(1).invite(GrantRequest.of(Role.ADMIN, "alice")).code());
        String secret = Token.newSecret();
        Trust trust =
                AccessClient.of(code)
                        .join(
                                new JoinRequest(
                                        code.secret(),
                                        "",
                                        Sha256.ofText(secret),
                                        List.of(),
                                        Optional.empty()))
                        .trust();
        nodes.callAs(
                Credentials.ofUser(
                        new Token(trust.version(), secret), Pem.certificates(trust.authority())));
    }

    Path stateDir(int node) {
        return folder.resolve(nodes.name(node));
    }

    /** What a thief of the data disks would find. It stops the nodes. */
    List<Path> filesOnDisksWith(String text) throws IOException {
        closeClients();
        List<Path> found = new ArrayList<>();
        for (int node = 0; node < nodes.size(); node++) {
            nodes.stop(node);
            try (Stream<Path> files = Files.walk(nodes.config(node).dataDirs().get(0))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1)
                            .contains(text)) {
                        found.add(file);
                    }
                }
            }
        }
        return found;
    }

    Path socket(int node) {
        return stateDir(node).resolve("admin.sock");
    }

    AccessClient atSocket(int node) {
        return new AccessClient(AdminClient.ofSocket(socket(node)));
    }

    AdminClient admin() {
        return nodes.admin();
    }

    AccessClient access() {
        return new AccessClient(admin());
    }

    AdminClient as(Credentials credentials) {
        return new AdminClient(admin().endpoints(), credentials);
    }

    Credentials user(Role role, String name, String... project) {
        return user(GrantRequest.of(role, name, project));
    }

    Credentials user(GrantRequest request) {
        return withToken(Token.parse(access().createToken(request).token()).orElseThrow());
    }

    Credentials withToken(Token token) {
        return Credentials.ofUser(token, Pem.certificates(access().authority().pem()));
    }

    Keyring gatewayKeyring(String name) {
        return Keyring.open(folder.resolve("gateway-" + name));
    }

    /** As {@code mirach gateway add} and {@code mirach gateway join} do it. */
    Credentials gateway(String name, String... projects) {
        return gateway(GrantRequest.of(Role.GATEWAY, name, projects));
    }

    Credentials gateway(GrantRequest grant) {
        String name = grant.name();
        JoinCode code = JoinCode.parse("gateway", access().invite(grant).code());
        Keyring keyring = gatewayKeyring(name);
        JoinView joined =
                MachineJoin.redeem(
                        code,
                        keyring,
                        own ->
                                new JoinRequest(
                                        code.secret(), name, own, List.of(), Optional.empty()));
        keyring.join(joined.trust(), joined.certificate());
        return Credentials.ofMachine(keyring);
    }

    MirachClient client(String name, Credentials credentials) throws Exception {
        MirachClient client =
                done(
                        MirachClients.connect(
                                MirachClientConfig.of(
                                                nodes.httpAddresses(), name, "test-host", "secret")
                                        .with(credentials)));
        clients.add(client);
        return client;
    }

    static <T> T done(Future<T> future) throws Exception {
        return future.get(SOON.toSeconds(), TimeUnit.SECONDS);
    }

    static void write(VolumeIo volume, long block, int value) throws Exception {
        byte[] bytes = new byte[BLOCK];
        Arrays.fill(bytes, (byte) value);
        done(volume.write(block * BLOCK, Unpooled.wrappedBuffer(bytes)));
    }

    static int read(VolumeIo volume, long block) throws Exception {
        ByteBuf bytes = done(volume.read(block * BLOCK, BLOCK));
        try {
            return bytes.getUnsignedByte(bytes.readerIndex());
        } finally {
            bytes.release();
        }
    }

    /** OK if it does not fail. */
    static ErrorCode codeOf(ThrowableAssert.ThrowingCallable call) {
        return Optional.ofNullable(Assertions.catchThrowable(call))
                .map(failure -> FutureFailure.named(failure).code())
                .orElse(ErrorCode.OK);
    }

    void closeClients() {
        clients.forEach(MirachClient::close);
        clients.clear();
    }

    /** In the meta group; other groups may be returning to their preferred leaders. */
    void assertNoElectionDuring(Executable step) throws Throwable {
        long term = metaTerm();
        step.execute();
        assertThat(metaTerm()).as("the meta group's term").isPositive().isEqualTo(term);
    }

    private long metaTerm() {
        return admin().placementGroups().stream()
                .filter(group -> group.id() == 0)
                .findAny()
                .orElseThrow()
                .term();
    }

    @Override
    public void close() {
        closeClients();
        nodes.close();
    }
}
