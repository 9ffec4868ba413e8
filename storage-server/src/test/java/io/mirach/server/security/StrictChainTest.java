package io.mirach.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mirach.model.trust.Grant;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.trust.Authority;
import io.mirach.tls.Pem;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the manual's openssl commands, with one mistake at a time. */
@Tag("slow")
class StrictChainTest {
    private static final String ROOT =
            """
            printf '[req]\\ndistinguished_name=dn\\n[dn]\\n' >bare.cnf
            openssl req -x509 -config bare.cnf -newkey ec -pkeyopt ec_paramgen_curve:P-384 -noenc \
            -subj /CN=root -keyout root-key.pem -out root.pem -addext basicConstraints=critical,CA:TRUE \
            -addext keyUsage=keyCertSign,cRLSign -addext subjectKeyIdentifier=hash
            """;

    @TempDir Path folder;

    private void make(String from, String to) throws Exception {
        assumeTrue(Files.isExecutable(Path.of("/usr/bin/openssl")), "openssl is not installed");
        Matcher recipe =
                Pattern.compile("(?s)```sh\n(openssl .*?)```")
                        .matcher(Files.readString(Path.of("../docs/security.md")));
        assertThat(recipe.find()).isTrue();
        String script = ROOT + recipe.group(1);
        assertThat(script).contains(from);
        Process shell =
                new ProcessBuilder("sh", "-ec", script.replace(from, to.replace("\\n", "\n")))
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
    }

    private String file(String name) throws Exception {
        return Files.readString(folder.resolve(name));
    }

    private Authority imported() throws Exception {
        return Certificates.imported(file("chain.pem"), file("key.pem"), Instant.now());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    openssl | openssl
                    Identifier=keyid | Identifier=keyid,issuer:always
                    Identifier=keyid | Identifier=keyid\\nextendedKeyUsage=serverAuth
                    Identifier=keyid | Identifier=keyid\\nnameConstraints=critical,permitted;DNS:example
                    CA:TRUE | CA:TRUE,pathlen:1
                    /CN=root | /CN=root -sha1
                    """)
    void theManualsCaIsAccepted(String from, String to) throws Exception {
        make(from, to);
        assertThat(Pem.certificates(imported().chain())).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ca.pem root.pem | ca.pem | self-signed root | append the certificate of CN=root
                    keyUsage=critical,keyCertSign | '' | lacks the key usage | keyUsage=critical
                    critical,CA:true | CA:true | lacks critical basic | basicConstraints=critical
                    -addext keyUsage=keyCertSign,cRLSign | '' | CN=root lacks the key | keyUsage=
                    keyCertSign,cRLSign | cRLSign | CN=root lacks the key | keyUsage=
                    critical,CA:TRUE | CA:TRUE | CN=root lacks critical | basicConstraints=
                    CA:TRUE | CA:FALSE | CN=root lacks critical | CA:true
                    Identifier=keyid | Identifier=keyid\\nsubjectKeyIdentifier=none | subject key | subjectKeyIdentifier=hash
                    Identifier=hash | Identifier=critical,hash | subject key | Identifier=hash
                    Identifier=keyid | Identifier=none | authority key | Identifier=keyid
                    Identifier=keyid | Identifier=critical,keyid | authority key | Identifier=keyid
                    Identifier=keyid | Identifier=DER:3003800101 | authority key | Identifier=keyid
                    Identifier=keyid | Identifier=DER:300BA106A40430023100820101 | authority key | Identifier=keyid
                    Identifier=keyid | Identifier=keyid\\nextendedKeyUsage=clientAuth | serverAuth | extendedKeyUsage=
                    Identifier=keyid | Identifier=keyid\\n1.2.3=critical,DER:0500 | critical extension | check the chain
                    CA:TRUE | CA:TRUE,pathlen:0 | pathLenConstraint | check the chain
                    ec -pkeyopt ec_paramgen_curve:P-384 | rsa:1024 | 2048 bits | longer key
                    -days | -sha1 -days | weak signature | SHA-256
                    """)
    void whatStrictClientsRejectIsRefusedWithARemedy(
            String from, String to, String why, String remedy) throws Exception {
        make(from, to);
        assertThatThrownBy(this::imported)
                .hasMessageContaining(why)
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
                            assertThat(e.remedy()).contains(remedy);
                        });
    }

    @Test
    void aLaxCaThatIsAlreadyStoredStillIssuesAndCanBeReplaced() throws Exception {
        make("keyUsage=critical,keyCertSign", "");
        Authority stored =
                new Authority(file("ca.pem"), file("ca.pem"), file("key.pem"), Optional.empty());
        UUID cluster = new UUID(1, 2);
        Instant now = Instant.now();
        for (Authority ca : List.of(stored, Certificates.nextAuthority(cluster, stored, now))) {
            String issued =
                    Certificates.issue(
                            ca,
                            cluster,
                            Grant.ofNode("node-1"),
                            Pem.newKey().getPublic(),
                            List.of(),
                            now);
            Pem.certificates(issued)
                    .get(0)
                    .verify(Pem.certificates(ca.certificates()).get(0).getPublicKey());
        }
    }
}
