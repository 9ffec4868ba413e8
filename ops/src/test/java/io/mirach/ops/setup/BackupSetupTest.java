package io.mirach.ops.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.StoredKeyView;
import io.mirach.backup.store.S3Login;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupSetupTest {
    private static final String BUCKET = "s3+http://127.0.0.1:1/backups";

    @TempDir Path root;
    private FakeSystemd host;
    private KeyCopy keys;
    private WrappedKey sample;
    private Path original;
    private Path copy;
    // The temporary folder is the system disk of this machine.
    private boolean trial = true;

    @BeforeEach
    void makeKey() throws IOException {
        host = new FakeSystemd(root);
        Files.createDirectory(root.resolve("safe"));
        keys = check("safe", BUCKET);
        sample = keys.originals().wrap(keys.originals().create(), new byte[32]);
        original = keys.originals().fileOf(sample.key());
        copy = keys.copies().fileOf(sample.key());
    }

    private KeyCopy check(String directory, String... stores) throws IOException {
        return KeyCopy.check(
                host.machine(),
                root.resolve("keys"),
                root.resolve(directory),
                List.of(stores),
                trial);
    }

    private StoreAccess access(String address, Map<String, String> environment) throws IOException {
        return StoreAccess.of(new Service(host.machine(environment), "backup"), address, trial);
    }

    @Test
    void theCopyIsPrivateAndDecryptsTheSample() throws IOException {
        assertThat(keys.copy(sample).plain()).isEqualTo("00".repeat(32));
        assertThat(PrivateFiles.readSecret(copy)).contains(Files.readString(original));
    }

    @Test
    void aWrongCopyIsNeitherAcceptedNorOverwritten() throws IOException {
        Files.writeString(copy, "ab".repeat(32));
        assertThatThrownBy(() -> keys.copy(sample))
                .hasMessageContaining(copy + " is the wrong key");
        assertThat(copy).hasContent("ab".repeat(32));
    }

    @Test
    void whatWouldBeNoSafeCopyIsRefused() throws IOException {
        Files.createSymbolicLink(root.resolve("link"), root.resolve("keys"));
        Files.createSymbolicLink(copy, original);
        assertThatThrownBy(() -> check("unmounted", BUCKET)).hasMessageContaining("no directory");
        assertThatThrownBy(() -> check("link", BUCKET)).hasMessageContaining("original");
        assertThatThrownBy(() -> check("safe", BUCKET, root.toString()))
                .hasMessageContaining("inside the backup store");
        assertThatThrownBy(() -> keys.copy(sample)).hasMessageContaining("is a link");
    }

    @Test
    void aMountPointWithoutItsDiskTakesNeitherKeyNorBackups() throws IOException {
        String safe = root.resolve("safe").toString();
        Files.writeString(host.file("/etc/fstab"), "UUID=1 " + safe + " ext4 nofail");
        assertThatThrownBy(() -> access(safe, Map.of())).hasMessageContaining("is not mounted");
        assertThatThrownBy(() -> check("safe", BUCKET)).hasMessageContaining("is not mounted");
    }

    @Test
    void aCopyThatWouldBeLostWithThisMachineIsRefused() {
        trial = false;
        assertThatThrownBy(() -> check("/dev/shm", BUCKET))
                .hasMessageContaining("/dev/shm is in memory");
        assertThatThrownBy(() -> check("safe", BUCKET))
                .hasMessageMatching(".*safe is (on the system disk|in memory).*");
    }

    @Test
    void aStoreThatWouldBeLostWithThisMachineIsRefused() throws IOException {
        String nas = Files.createDirectory(root.resolve("nas")).toString();
        trial = false;
        assertThatThrownBy(() -> access(nas, Map.of()))
                .hasMessageMatching(".*nas is (on the system disk|in memory).*");
    }

    @ParameterizedTest
    @CsvSource({"CHECKED, true", "UNCHECKED, true", "SHREDDING, false", "SHREDDED, false"})
    void aLostKeyIsRestoredUnlessItWasShredded(KeyView.State state, boolean restored)
            throws IOException {
        Files.move(original, copy);
        keys.restoreMissing(
                List.of(
                        new KeyView(
                                sample.key(),
                                "default",
                                Optional.empty(),
                                state,
                                Optional.of(sample),
                                0,
                                0,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty())));
        assertThat(Files.exists(original)).isEqualTo(restored);
    }

    @Test
    void aHypervisorGetsAWorkerWithAWarning() throws Exception {
        WorkerSetup.warnIfHypervisor(host.machine());
        assertThat(host.told.toString()).doesNotContain("guests");
        Files.writeString(
                host.file("/etc/mirach/gateway.yaml"),
                "{name: hv, endpoints: '127.0.0.1:1', listen: 'unix:///nbd.sock', state-dir: /state}");
        WorkerSetup.warnIfHypervisor(host.machine());
        assertThat(host.told.toString()).contains("serves guests");
    }

    private KeyView view(String name, KeyView.State state) {
        return new KeyView(
                name,
                "default",
                Optional.empty(),
                state,
                Optional.empty(),
                0,
                0,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    private static StoredKeyView chainUnder(String key) {
        return new StoredKeyView(
                new UUID(1, 1),
                Optional.empty(),
                1,
                Optional.of(key),
                Optional.empty(),
                true,
                Optional.empty());
    }

    @Test
    void aNewSiteGetsTheSavedKeysThatItsStoreNeeds() throws IOException {
        Files.move(original, copy);
        String unrelated = keys.copies().create();
        String shredded = keys.copies().create();
        String lost = WrappedKey.placeholder("file");

        keys.restoreForStore(
                Stream.of(sample.key(), shredded, lost, "../x")
                        .map(BackupSetupTest::chainUnder)
                        .toList(),
                List.of(view(shredded, KeyView.State.SHREDDED)));

        assertThat(keys.originals().unwrap(sample)).hasSize(32);
        assertThat(keys.originals().fileOf(unrelated)).doesNotExist();
        assertThat(keys.originals().fileOf(shredded)).doesNotExist();
        assertThat(host.told.toString())
                .contains("unreadable without " + keys.copies().fileOf(lost));
    }

    @Test
    void aKeyThatIsLostWithoutACopyIsNamedAndANewOneIsOffered() {
        KeyView lost = view(WrappedKey.placeholder("file"), KeyView.State.CHECKED);
        KeyView next = view(sample.key(), KeyView.State.UNCHECKED);

        assertThatThrownBy(() -> keys.withoutLost(List.of(lost)))
                .hasMessageContaining("unreadable")
                .isInstanceOfSatisfying(
                        MirachException.class,
                        e -> assertThat(e.remedy()).contains("mirach key create"));
        assertThat(keys.withoutLost(List.of(lost, next))).containsExactly(next);
    }

    @Test
    void aGeneratedWorkerGetsTheNodesNewAddresses() throws IOException {
        Service worker = new Service(host.machine(), "backup");
        ObjectNode first = WorkerSetup.generated(worker, List.of("192.0.2.1:7480"));
        first.withObject("/backups/stores/s").put("region", "east");
        Files.writeString(worker.config().file(), ManagedConfig.text(first));

        assertThat(WorkerSetup.generated(worker, List.of("192.0.2.9:7480")))
                .hasToString(first.toString().replace("192.0.2.1", "192.0.2.9"));
    }

    @Test
    void aCommentAfterTheAccessKeyIsNamedByItsLine() {
        String text =
                "[default]\n\naws_access_key_id = KEY # mine\naws_secret_access_key = SECRET\n";
        assertThatThrownBy(() -> S3Login.parse(text, "the file"))
                .hasMessageStartingWith("line 3 of the file")
                .hasMessageNotContaining("KEY");
    }

    @Test
    void aDirectoryThatSystemdWouldDiscardIsNoStore() throws IOException {
        String hidden = Files.createDirectories(host.file("/var/tmp/backups")).toString();
        assertThatThrownBy(() -> access(hidden, Map.of())).hasMessageContaining("systemd");
    }

    @Test
    void aStoreKeepsItsNameAndTakesNoOthers() throws IOException {
        List<BackupStore> known =
                List.of(
                        new BackupStore(
                                "paris", BUCKET, new UUID(1, 1), true, false, Optional.empty()));
        assertThat(access(BUCKET + "/", Map.of()).request(Optional.empty(), known).name())
                .isEqualTo("paris");
        StoreAccess other = access(BUCKET + "/other", Map.of());
        assertThat(other.request(Optional.empty(), known).name()).isEqualTo("backups");
        assertThatThrownBy(() -> other.request(Optional.of("paris"), known))
                .hasMessageContaining("another address");
    }

    @Test
    void wrongCredentialsDoNotReplaceThoseThatWork() throws Exception {
        HttpServer s3 = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        s3.createContext(
                "/",
                exchange -> {
                    boolean good =
                            exchange.getRequestHeaders()
                                    .getFirst("Authorization")
                                    .contains("=good/");
                    byte[] body =
                            (good
                                            ? "<ListBucketResult><Name>backups</Name><IsTruncated>false</IsTruncated></ListBucketResult>"
                                            : "<Error><Code>AccessDenied</Code></Error>")
                                    .getBytes(StandardCharsets.UTF_8);
                    exchange.sendResponseHeaders(good ? 200 : 403, body.length);
                    exchange.getResponseBody().write(body);
                    exchange.close();
                });
        s3.start();
        try {
            String address = "s3+http://127.0.0.1:" + s3.getAddress().getPort() + "/backups";
            String secret = "'a \"b\" = #c'";
            ObjectNode entry = ManagedConfig.newSettings();
            assertThatThrownBy(() -> access(address, Map.of()).saveCredentials("s", entry))
                    .hasMessageContaining("no terminal");
            access(address, Map.of("AWS_ACCESS_KEY_ID", "good", "AWS_SECRET_ACCESS_KEY", secret))
                    .saveCredentials("s", entry);
            StoreAccess wrong =
                    access(
                            address,
                            Map.of("AWS_ACCESS_KEY_ID", "bad", "AWS_SECRET_ACCESS_KEY", "x"));
            assertThatThrownBy(() -> wrong.saveCredentials("s", entry))
                    .hasMessageContaining("AccessDenied");
            access(address, Map.of()).saveCredentials("s", entry);
            access(address, Map.of("MIRACH_S3_PROXY", "none")).saveCredentials("s", entry);
            access(address, Map.of("HTTP_PROXY", "127.0.0.1:" + s3.getAddress().getPort()))
                    .saveCredentials("s", entry);
            assertThat(Path.of(entry.get("proxy-file").asText())).hasContent("none");

            String saved =
                    PrivateFiles.readSecret(Path.of(entry.get("credentials-file").asText()))
                            .orElseThrow();
            assertThat(S3Login.parse(saved, ""))
                    .isEqualTo(new S3Login("good", secret, Optional.empty()));
            assertThat(host.told.toString()).doesNotContain(secret);
        } finally {
            s3.stop(0);
        }
    }
}
