package io.mirach.ops.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.cli.LineWriter;
import io.mirach.model.trust.Sha256;
import io.mirach.tls.Pem;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Real packages are in {@code PackagesIT}. */
class VerifyInstallCommandTest {
    @TempDir Path temp;
    private Path home;
    private final StringWriter out = new StringWriter();

    @BeforeEach
    void install() throws IOException {
        home = temp.resolve("mirach");
        StringBuilder sums = new StringBuilder();
        for (String name : List.of("bin/mirach", "lib/a.jar", "lib/native/b.so")) {
            write(name, name);
            sums.append(Sha256.ofText(name)).append("  ").append(name).append('\n');
        }
        write("SHA256SUMS", sums.toString());
    }

    private void write(String name, String content) throws IOException {
        Files.createDirectories(home.resolve(name).getParent());
        Files.writeString(home.resolve(name), content);
    }

    private int verify(Optional<Path> key) {
        VerifyInstallCommand command = new VerifyInstallCommand();
        new CommandLine(command).setOut(new LineWriter(new PrintWriter(out)));
        command.folder = home;
        command.key = key;
        return command.call();
    }

    private Path sign(Charset keyFileCharset) throws Exception {
        KeyPair key = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        Signature signer = Signature.getInstance("Ed25519");
        signer.initSign(key.getPrivate());
        signer.update(Files.readAllBytes(home.resolve("SHA256SUMS")));
        Files.write(home.resolve("SHA256SUMS.sig"), signer.sign());
        return Files.writeString(
                Files.createTempFile(temp, "release", ".pub"),
                Pem.of(key.getPublic()).replace("\n", "\r\n"),
                keyFileCharset);
    }

    @Test
    void whatTheMachineKeepsBesideTheProgramsIsNoFault() throws IOException {
        write("archive/java-17.jsa", "classes");
        assertThat(verify(Optional.empty())).isZero();
        assertThat(out.toString()).startsWith("3 files").contains("no signature was checked");
    }

    @Test
    void eachChangedMissingAndForeignFileIsNamed() throws IOException {
        write("lib/a.jar", "another");
        Files.delete(home.resolve("lib/native/b.so"));
        write("lib/\033x.jar", "");
        Files.createSymbolicLink(home.resolve("lib/link.jar"), home.resolve("bin/mirach"));
        assertThat(verify(Optional.empty())).isEqualTo(6);
        assertThat(out.toString().lines())
                .containsExactly(
                        "changed: lib/a.jar",
                        "missing: lib/native/b.so",
                        "foreign: lib/\\u001bx.jar",
                        "foreign: lib/link.jar");
    }

    @Test
    void sumsThatWereMadeToFitLoseTheirSignature() throws Exception {
        Optional<Path> key = Optional.of(sign(StandardCharsets.UTF_16));
        assertThat(verify(key)).isZero();

        write("lib/a.jar", "another");
        write(
                "SHA256SUMS",
                Files.readString(home.resolve("SHA256SUMS"))
                        .replace(Sha256.ofText("lib/a.jar"), Sha256.ofText("another")));
        assertThat(verify(Optional.empty())).isZero();
        assertThat(verify(key)).isEqualTo(6);
        sign(StandardCharsets.US_ASCII);
        assertThat(verify(key)).isEqualTo(6);
        write("SHA256SUMS.sig", "short");
        assertThat(verify(key)).isEqualTo(6);
        Files.delete(home.resolve("SHA256SUMS.sig"));
        assertThat(verify(key)).isEqualTo(6);
    }

    @Test
    void sumsOfNothingOrOfOtherPlacesAreDamaged() throws IOException {
        String good = Files.readString(home.resolve("SHA256SUMS"));
        String digest = Sha256.ofText("");
        for (String sums :
                List.of("", "\n", good + digest + "  ../x\n", good + digest + "  /x\n")) {
            write("SHA256SUMS", sums);
            assertThatThrownBy(() -> verify(Optional.empty())).hasMessageContaining("is damaged");
        }
    }

    @Test
    void aKeyOfAnotherKindIsRefused() throws IOException {
        Path key = Files.writeString(temp.resolve("key"), Pem.of(Pem.newKey().getPublic()));
        assertThatThrownBy(() -> verify(Optional.of(key)))
                .hasMessageContaining("no public Ed25519 key");
    }
}
