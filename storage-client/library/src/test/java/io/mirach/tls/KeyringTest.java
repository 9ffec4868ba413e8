package io.mirach.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.trust.Trust;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyringTest {
    @TempDir Path folder;

    private static Trust trust(long version, int cluster) {
        return new Trust(version, new UUID(0, cluster), true, "", Map.of());
    }

    @Test
    void theKeyStaysAndIsRefusedOnceOthersMayReadIt() throws IOException {
        KeyPair key = Keyring.open(folder).makeKey();
        KeyPair again = Keyring.open(folder).makeKey();
        assertThat(again.getPublic()).isEqualTo(key.getPublic());
        assertThat(((ECPrivateKey) again.getPrivate()).getS())
                .isEqualTo(((ECPrivateKey) key.getPrivate()).getS());

        Files.setPosixFilePermissions(
                folder.resolve("key.pem"), PosixFilePermissions.fromString("rw-r-----"));
        assertThatThrownBy(() -> Keyring.open(folder))
                .isInstanceOf(MirachException.class)
                .hasMessageContaining("open to other users");
    }

    @Test
    void aTrustNeverGoesBackNorToAnotherCluster() {
        Keyring keyring = Keyring.open(folder);
        CompletableFuture<Boolean> reached = keyring.reaches(5, Duration.ofHours(1));
        keyring.adopt(trust(4, 1));
        keyring.adopt(trust(3, 1));
        keyring.adopt(trust(9, 2));
        assertThat(keyring.trust()).contains(trust(4, 1));
        assertThat(reached).isNotDone();

        keyring.adopt(trust(5, 1));
        assertThat(reached).isCompletedWithValue(true);
    }

    @Test
    void aDamagedTrustIsNeverTakenForNone() throws IOException {
        for (String damaged : List.of("", "{", "null", "{}")) {
            Files.writeString(folder.resolve("trust.json"), damaged);
            assertThatThrownBy(() -> Keyring.open(folder))
                    .isInstanceOf(MirachException.class)
                    .hasMessageContaining("trust.json cannot be used");
        }
    }

    @Test
    void twoProgramsThatMakeTheKeyAtOnceGetTheSame(@TempDir Path stateDir) {
        Keyring gateway = Keyring.open(stateDir);
        Keyring driver = Keyring.open(stateDir);

        assertThat(gateway.makeKey().getPublic())
                .isEqualTo(driver.makeKey().getPublic())
                .isEqualTo(Keyring.open(stateDir).makeKey().getPublic());
        assertThat(stateDir.toFile().list()).containsExactly("key.pem");
    }

    @Test
    void aKeyThatHasNotJoinedCarriesItselfInACertificate(@TempDir Path stateDir) {
        Keyring keyring = Keyring.open(stateDir);

        X509Certificate own = keyring.selfSigned().chain().get(0);

        assertThat(own.getPublicKey()).isEqualTo(keyring.makeKey().getPublic());
        assertThat(Pem.isSignedBy(own, own.getPublicKey())).isTrue();
        assertThat(Keyring.open(stateDir).chain()).isEmpty();
    }
}
