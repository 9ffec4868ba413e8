package io.mirach.ops.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.backup.BackupSettings;
import io.mirach.backup.store.ObjectStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.model.backup.BackupStore;
import io.mirach.ops.chaos.cluster.S3Server;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.tls.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;

/** A store in a real S3 server: SeaweedFS, or MinIO with {@code -Dmirach.s3=minio}. */
class S3StoreIT {
    private static final long HOUR_MS = 3_600_000;

    @TempDir static Path folder;
    private static S3Server server;

    @BeforeAll
    static void start() throws Exception {
        RealClient.require(S3Server.Kind.chosen().program());
        server = new S3Server(S3Server.Kind.chosen(), folder);
        server.start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    static void fails(ErrorCode code, String words, Runnable call) {
        assertThatThrownBy(call::run)
                .hasMessageContaining(words)
                .isInstanceOfSatisfying(
                        MirachException.class,
                        failure -> assertThat(failure.code()).isEqualTo(code));
    }

    private static ObjectStore open(String address) {
        return BackupSettings.ofEnvironment(Optional.empty(), server.variables())
                .open("s", address);
    }

    private static void put(ObjectStore store, String name, String text, long lockedUntilMs) {
        store.put(name, text.getBytes(StandardCharsets.UTF_8), text.length(), lockedUntilMs);
    }

    private static String sound(byte[] bytes) {
        if (!new String(bytes, StandardCharsets.UTF_8).equals("sound")) {
            throw new MirachException(ErrorCode.BACKUP_DAMAGED, "unsound");
        }
        return "sound";
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void objectsComeAndGo(boolean locks) {
        try (ObjectStore store = open(server.makeBucket("locks-" + locks, locks) + "/site/one")) {
            BackupStore found = StoreIdentity.probe(store, "s", "there");
            assertThat(found)
                    .isEqualTo(
                            new BackupStore(
                                    "s", "there", found.id(), true, locks, Optional.empty()))
                    .isEqualTo(StoreIdentity.probe(store, "s", "there"));
            assertThat(store.create("once", new byte[1], 1, 0)).isTrue();
            assertThat(store.create("once", new byte[2], 2, 0)).isFalse();
            assertThat(store.get("once", bytes -> bytes.length)).contains(1);
            store.delete("once");
            byte[] large = new byte[ObjectStore.MAX_BYTES + 1];
            new Random(1).nextBytes(large);
            store.put("a/data/1", large, ObjectStore.MAX_BYTES, 0);
            store.put("a/data/10", large, large.length, 0);
            put(store, "ab/keys/1", "sound", 1);

            assertThat(store.get("a/data/1", bytes -> Arrays.mismatch(bytes, large)))
                    .contains(ObjectStore.MAX_BYTES);
            fails(ErrorCode.BACKUP_DAMAGED, "larger", () -> store.get("a/data/10", bytes -> bytes));
            assertThat(store.list("a")).containsExactlyInAnyOrder("a/data/1", "a/data/10");
            assertThat(store.folders()).contains("a", "ab").isSubsetOf("a", "ab", "probe");
            assertThat(store.delete("a/data/1")).isTrue();
            assertThat(store.delete("a/data/1")).isTrue();
            assertThat(store.list("a/data/")).containsExactly("a/data/10");
            assertThat(store.get("a/data/1", bytes -> bytes)).isEmpty();
            fails(
                    ErrorCode.BACKUP_DAMAGED,
                    "missing",
                    () -> store.lock("a/data/1", System.currentTimeMillis() + HOUR_MS));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aListGoesOnBeyondItsFirstPage(boolean locks) {
        try (ObjectStore store = open(server.makeBucket("pages-" + locks, locks))) {
            List<String> names =
                    IntStream.range(0, 1010)
                            .mapToObj(
                                    number ->
                                            (number % 9 == 0
                                                    ? "a/backups/" + number
                                                    : "a/data/"
                                                            + number % 20
                                                            + "-1-0-"
                                                            + number / 20))
                            .toList();
            names.parallelStream().forEach(name -> put(store, name, "", 0));
            assertThat(store.list("a")).containsExactlyInAnyOrderElementsOf(names);
        }
    }

    @Test
    void aLockedObjectIsFoundUnderOthersAndItsLockOnlyGrows() {
        try (ObjectStore store = open(server.makeBucket("locked", true))) {
            long nowMs = System.currentTimeMillis();
            put(store, "a/1", "sound", nowMs + HOUR_MS);
            store.lock("a/1", nowMs + 3 * HOUR_MS);
            store.lock("a/1", nowMs + 2 * HOUR_MS);
            ObjectLockRetention lock =
                    server.client()
                            .getObjectRetention(get -> get.bucket("locked").key("a/1"))
                            .retention();
            assertThat(lock.modeAsString()).isEqualTo("COMPLIANCE");
            assertThat(lock.retainUntilDate().toEpochMilli() - nowMs)
                    .isBetween(3 * HOUR_MS, 3 * HOUR_MS + 1000);

            put(store, "a/1", "other", 0);
            assertThat(store.get("a/1", S3StoreIT::sound)).isPresent();
            server.client().deleteObject(delete -> delete.bucket("locked").key("a/1"));
            assertThat(store.get("a/1", S3StoreIT::sound)).isPresent();
            assertThat(store.list("a")).containsExactly("a/1");
            assertThat(store.folders()).containsExactly("a");
            assertThat(store.delete("a/1")).isFalse();
            assertThat(store.get("a/1", S3StoreIT::sound)).isPresent();
            put(store, "a/2", "other", 0);
            fails(ErrorCode.BACKUP_DAMAGED, "unsound", () -> store.get("a/2", S3StoreIT::sound));

            BackupStore added = StoreIdentity.probe(store, "s", "there");
            put(store, StoreIdentity.NAME, "{\"format\": 99}", 0);
            StoreIdentity.require(store, added);
        }
    }

    @Test
    void wrongCredentialsOrBucketsAreNoAbsenceAndNewCredentialsWorkAtOnce() throws IOException {
        Path file = folder.resolve("changing");
        String address = server.makeBucket("changing", false);
        BackupSettings settings =
                BackupSettings.of(
                        new BackupSettings.Content(
                                null,
                                null,
                                Map.of(
                                        "s",
                                        new BackupSettings.Store(
                                                file.toString(), null, null, null, null))));
        try (ObjectStore store = settings.open("s", address);
                ObjectStore none = open(address + "-not")) {
            fails(ErrorCode.STORE_FAILED, "does not exist", () -> store.get("a", bytes -> bytes));
            PrivateFiles.replace(
                    file,
                    "[default]\r\naws_access_key_id = mirach\r\naws_secret_access_key = old\r\n");
            fails(ErrorCode.STORE_FAILED, "403", () -> store.get("a", bytes -> bytes));
            fails(ErrorCode.STORE_FAILED, "403", () -> put(store, "a", "sound", 0));
            PrivateFiles.replace(file, Files.readString(server.credentialsFile()));
            assertThat(store.get("a", bytes -> bytes)).isEmpty();
            fails(
                    ErrorCode.STORE_FAILED,
                    "NoSuchBucket",
                    () -> StoreIdentity.probe(none, "s", "there"));
        }
    }
}
