package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.trust.Grant;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.tls.Pem;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CertificatesTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    private final Authority first = Certificates.newAuthority(CLUSTER, Optional.empty(), NOW);

    private static List<X509Certificate> issued(Authority authority, Instant now) {
        return Pem.certificates(
                Certificates.issue(
                        authority,
                        CLUSTER,
                        Grant.ofNode("node-1"),
                        Pem.newKey().getPublic(),
                        List.of("10.0.0.1", "store.example"),
                        now));
    }

    @Test
    void aCertificateNamesRoleAndHostsAndIsGoodFromAnHourAgo() throws Exception {
        X509Certificate certificate = issued(first, NOW).get(0);

        certificate.verify(Pem.certificates(first.certificates()).get(0).getPublicKey());
        assertThat(certificate.getSubjectAlternativeNames())
                .map(name -> name.get(1).toString())
                .containsExactly(
                        "mirach://" + CLUSTER + "/node/node-1", "10.0.0.1", "store.example");
        assertThat(certificate.getNotBefore().toInstant())
                .isEqualTo(NOW.minus(Duration.ofHours(1)));
        assertThat(certificate.getBasicConstraints()).isNegative();
    }

    @Test
    void theOldCaVouchesForTheNewOneFor90Days() throws Exception {
        Authority second = Certificates.newAuthority(CLUSTER, Optional.of(first), NOW);

        List<X509Certificate> chain = issued(second, NOW);
        chain.get(0).verify(chain.get(1).getPublicKey());
        chain.get(1).verify(Pem.certificates(first.certificates()).get(0).getPublicKey());
        assertThat(issued(second, NOW.plus(Duration.ofDays(91)))).hasSize(1);
    }

    @Test
    void aCaOfTheOperatorsIsTakenOnlyIfItCanIssue() {
        String windows = "\uFEFF" + first.privateKey().replace("\n", "\r\n");
        assertThat(
                        issued(
                                Certificates.imported(
                                        "a comment\r\n" + first.certificates(), windows, NOW),
                                NOW))
                .hasSize(2);

        assertThatThrownBy(
                        () ->
                                Certificates.imported(
                                        first.certificates(),
                                        Pem.of(Pem.newKey().getPrivate()),
                                        NOW))
                .hasMessageContaining("not for that key");
        assertThatThrownBy(
                        () ->
                                Certificates.imported(
                                        Pem.of(issued(first, NOW)), first.privateKey(), NOW))
                .hasMessageContaining("that of a CA");
        assertThatThrownBy(() -> Certificates.imported(first.certificates(), "no key", NOW))
                .hasMessageContaining("without a password");
        assertThatThrownBy(
                        () ->
                                Certificates.imported(
                                        first.certificates(),
                                        first.privateKey(),
                                        NOW.minus(Duration.ofDays(11 * 365))))
                .hasMessageContaining("not valid now");
    }

    @Test
    void whatIsMadeWhileClocksAreAheadIsGoodWhenTheyAreRightAgain() throws Exception {
        Duration year = Duration.ofDays(365);
        Authority ahead = Certificates.newAuthority(CLUSTER, Optional.empty(), NOW.plus(year));
        String issued =
                Certificates.issue(
                        ahead,
                        CLUSTER,
                        Grant.ofNode("node-1"),
                        Pem.newKey().getPublic(),
                        List.of(),
                        NOW,
                        year);
        for (X509Certificate each : Pem.certificates(issued + ahead.certificates())) {
            each.checkValidity(Date.from(NOW));
            each.checkValidity(Date.from(NOW.plus(year)));
        }
    }
}
