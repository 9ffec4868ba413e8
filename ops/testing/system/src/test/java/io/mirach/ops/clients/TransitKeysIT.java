package io.mirach.ops.clients;

import static io.mirach.ops.clients.S3StoreIT.fails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.backup.BackupSettings;
import io.mirach.key.KeyHolder;
import io.mirach.key.KeyWrapper;
import io.mirach.key.TransitSettings;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.tls.PrivateFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Wrapping keys in a real Vault. */
class TransitKeysIT {
    private static final byte[] PLAIN =
            "0123456789abcdef0123456789abcdef".getBytes(StandardCharsets.UTF_8);

    @TempDir static Path folder;
    private static VaultServer vault;
    private static KeyHolder officer;

    @BeforeAll
    static void start() throws Exception {
        RealClient.require("vault");
        vault = new VaultServer(folder);
        vault.start();
        officer = holder(vault.token("mirach-officer"));
    }

    @AfterAll
    static void stop() {
        if (vault != null) {
            vault.close();
        }
    }

    private static KeyHolder holder(String token) {
        return BackupSettings.ofEnvironment(Optional.empty(), vault.variables(token))
                .holder("transit");
    }

    @Test
    void aWorkerUsesAllVersionsAndChangesNoKey() throws Exception {
        KeyHolder worker = holder(vault.token("mirach-worker"));
        String key = officer.create();
        WrappedKey old = worker.wrap(key, PLAIN);
        officer.rotate(key);
        fails(ErrorCode.KEY_UNAVAILABLE, "403", worker::create);
        fails(ErrorCode.KEY_UNAVAILABLE, "403", () -> worker.rotate(key));
        fails(ErrorCode.KEY_UNAVAILABLE, "403", () -> worker.destroy(key));

        assertThat(worker.wrap(key, PLAIN).wrapped()).startsWith("vault:v2:");
        assertThat(worker.unwrap(old)).isEqualTo(PLAIN);
        assertThat(worker.absence(key)).isEmpty();
        fails(
                ErrorCode.NO_SUCH_KEY,
                "400",
                () -> worker.unwrap(new WrappedKey(officer.create(), old.wrapped(), old.check())));
    }

    @Test
    void theSamplesVersionWrapsUntilItIsRetired() throws Exception {
        KeyHolder worker = holder(vault.token("mirach-worker"));
        String key = officer.create();
        WrappedKey sample = worker.wrap(key, PLAIN);
        officer.rotate(key);
        assertThat(officer.newestVersion(key).id()).isEqualTo("v2");
        assertThat(worker.wrapLike(sample, PLAIN).wrapped()).startsWith("vault:v1:");
        vault.post("transit/keys/" + key + "/config", Map.of("min_decryption_version", 2));
        fails(ErrorCode.NO_SUCH_KEY, "too old", () -> worker.wrapLike(sample, PLAIN));
    }

    @Test
    void wrappingNeverMakesADestroyedKeyAgainWhateverTheTokenMay() throws Exception {
        for (KeyHolder worker :
                List.of(holder(vault.rootToken), holder(vault.token("mirach-worker")))) {
            String key = officer.create();
            WrappedKey wrapped = worker.wrap(key, PLAIN);
            assertThat(officer.destroy(key)).isEqualTo(officer.destroy(key));

            fails(ErrorCode.NO_SUCH_KEY, "not found", () -> worker.wrap(key, PLAIN));
            fails(ErrorCode.NO_SUCH_KEY, "not found", () -> worker.unwrap(wrapped));
            assertThat(worker.absence(key)).isPresent();
        }
    }

    @Test
    void aWrongTokenOrMountIsNoAbsenceAndANewTokenWorksAtOnce() throws Exception {
        Path token = folder.resolve("token");
        Function<String, KeyWrapper> at =
                mount ->
                        BackupSettings.of(
                                        new BackupSettings.Content(
                                                null,
                                                new TransitSettings(
                                                        vault.address(),
                                                        mount,
                                                        token.toString(),
                                                        null,
                                                        null),
                                                null))
                                .keys();
        KeyWrapper worker = at.apply("transit");
        String key = officer.create();
        fails(ErrorCode.KEY_UNAVAILABLE, "does not exist", () -> worker.absence(key));
        PrivateFiles.replace(token, "expired\n");
        fails(ErrorCode.KEY_UNAVAILABLE, "403", () -> worker.absence(key));
        PrivateFiles.replace(token, vault.rootToken + "\n");
        assertThat(worker.absence(key)).isEmpty();
        fails(ErrorCode.KEY_UNAVAILABLE, "404", () -> at.apply("other").absence(key));
    }
}
