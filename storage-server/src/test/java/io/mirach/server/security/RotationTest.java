package io.mirach.server.security;

import static io.mirach.server.TestRecords.grantOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.trust.Grant;
import io.mirach.model.trust.Role;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.tls.Credentials;
import io.mirach.tls.Keyring;
import io.mirach.tls.Pem;
import io.mirach.tls.Token;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** To whom a user shows a token, before and after the CA is replaced. */
class RotationTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final UUID OTHER = new UUID(3, 4);

    @TempDir Path folder;
    private final Instant now = Instant.now();
    private final Authority first = Certificates.newAuthority(CLUSTER, Optional.empty(), now);

    private static Authority after(Authority old, Instant when) {
        return Certificates.nextAuthority(CLUSTER, old, when);
    }

    /**
     * Whether a user who knows one CA completes a handshake with a node that another has certified.
     */
    private boolean accepts(Authority known, Authority issuer, UUID cluster) throws Exception {
        Keyring node = Keyring.open(Files.createTempDirectory(folder, "node"));
        node.certify(
                Certificates.issue(
                        issuer,
                        cluster,
                        Grant.ofNode("node-1"),
                        node.makeKey().getPublic(),
                        List.of(),
                        now));
        SSLEngine server = Credentials.ofMachine(node).sslContext().createSSLEngine();
        server.setUseClientMode(false);
        SSLEngine client =
                Credentials.ofUser(
                                new Token(1, Token.newSecret()),
                                Pem.certificates(known.certificates()),
                                Optional.of(CLUSTER),
                                () -> {})
                        .sslContext()
                        .createSSLEngine();
        client.setUseClientMode(true);
        try {
            for (int round = 0; round < 8; round++) {
                pass(client, server);
                pass(server, client);
            }
        } catch (SSLException refused) {
            assertThat(Credentials.reason(refused)).contains("its certificate");
            return false;
        }
        return client.getSession().getPeerCertificates().length > 0;
    }

    private static void pass(SSLEngine from, SSLEngine to) throws SSLException {
        ByteBuffer wire = ByteBuffer.allocate(1 << 16);
        from.wrap(ByteBuffer.allocate(0), wire);
        to.unwrap(wire.flip(), ByteBuffer.allocate(1 << 16));
        Optional.ofNullable(to.getDelegatedTask()).ifPresent(Runnable::run);
    }

    @Test
    void aNodeOfAnotherClusterUnderTheSameRootIsRefused() throws Exception {
        OperatorsCa root = OperatorsCa.root();
        Authority ours = root.issuing();
        assertThat(accepts(ours, ours, CLUSTER)).isTrue();
        assertThat(accepts(ours, ours, OTHER)).isFalse();
        assertThat(accepts(ours, root.issuing(), CLUSTER)).isFalse();
        assertThat(accepts(ours, Certificates.succeeding(CLUSTER, first, root.issuing()), CLUSTER))
                .isFalse();
    }

    @Test
    @Tag("slow")
    void aUserFollowsRotationsOfEveryKindAndNoneBackwards() throws Exception {
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(2048);
        Authority second =
                Certificates.succeeding(
                        CLUSTER, first, OperatorsCa.root().issuing(rsa.generateKeyPair()));
        Authority third =
                Certificates.succeeding(
                        CLUSTER, second, after(second, now.minus(Duration.ofDays(200))));
        assertThat(accepts(first, second, CLUSTER)).isTrue();
        assertThat(accepts(first, third, CLUSTER)).isTrue();
        assertThat(accepts(second, third, CLUSTER)).isTrue();
        assertThat(accepts(third, second, CLUSTER)).isFalse();
    }

    @Test
    void linksLeadBackOverSevenRotationsAndTheEighthWarns() throws Exception {
        Authority last = first;
        for (int i = 0; i < 7; i++) {
            Authority next = after(last, now);
            assertThat(Certificates.warnings(last, next, now)).isEmpty();
            last = next;
        }
        assertThat(accepts(first, last, CLUSTER)).isTrue();
        assertThat(Certificates.warnings(last, after(last, now), now)).hasSize(1);
    }

    @Test
    void leavingACaThatMaySignNoOtherWarns() throws Exception {
        Authority issuing = OperatorsCa.root().issuing();
        assertThat(Certificates.warnings(issuing, after(issuing, now), now))
                .singleElement()
                .asString()
                .contains("CN=issuing", "at once");
    }

    @Test
    void theLastCertificateOfAGatewayNamesEveryCaThatGnuTlsMayKnow() throws Exception {
        for (Authority oldest : List.of(first, OperatorsCa.root().issuing())) {
            List<Authority> all = Stream.iterate(oldest, old -> after(old, now)).limit(4).toList();
            Grant gateway = grantOf(Role.GATEWAY, "hv", List.of(), List.of(), 0);
            List<X509Certificate> chain =
                    Pem.certificates(
                            Certificates.issue(
                                    all.get(3),
                                    CLUSTER,
                                    gateway,
                                    Pem.newKey().getPublic(),
                                    List.of(),
                                    now));
            X509Certificate last = chain.get(chain.size() - 1);
            assertThat(all)
                    .map(
                            each ->
                                    Pem.certificates(each.certificates())
                                            .get(0)
                                            .getSubjectX500Principal())
                    .containsOnly(last.getSubjectX500Principal(), last.getIssuerX500Principal());
        }
    }
}
