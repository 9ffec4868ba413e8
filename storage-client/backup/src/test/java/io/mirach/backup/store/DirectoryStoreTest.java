package io.mirach.backup.store;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.awaitility.Awaitility.await;

import io.mirach.model.backup.BackupStore;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class DirectoryStoreTest {
    private static final byte[] BYTES = {1, 2, 3};

    @TempDir Path folder;
    private Path root;
    private ObjectStore store;
    private BackupStore added;

    @BeforeEach
    void add() {
        root = folder.resolve("store");
        store = new DirectoryStore(root);
        added = StoreIdentity.probe(store, "s", root.toString());
    }

    @Test
    void anyHistoryLeavesWhatAMapWouldHold() {
        long seed = Long.getLong("mirach.seed", System.nanoTime());
        Random random = new Random(seed);
        Map<String, byte[]> model = new HashMap<>();
        for (int step = 0; step < 60; step++) {
            String name = "c/" + random.nextInt(2) + "/" + random.nextInt(2);
            assertThat(store.get(name, bytes -> bytes).orElse(null))
                    .as("seed %d", seed)
                    .isEqualTo(model.get(name));
            if (model.remove(name) == null) {
                byte[] bytes = new byte[600_000];
                random.nextBytes(bytes);
                int length = random.nextInt(bytes.length);
                store.put(name, bytes, length, 0);
                model.put(name, Arrays.copyOf(bytes, length));
            } else {
                store.delete(name);
            }
            assertThat(store.list("c"))
                    .as("seed %d", seed)
                    .containsExactlyInAnyOrderElementsOf(model.keySet());
            assertThat(store.folders())
                    .as("seed %d", seed)
                    .isEqualTo(model.isEmpty() ? List.of() : List.of("c"));
        }
    }

    @Test
    void aMissingRootOrAnEmptyMountPointTakesNothingAndDeniesNothing() throws IOException {
        Files.move(root, folder.resolve("away"));
        fails(
                ErrorCode.STORE_FAILED,
                "does not exist",
                () -> new DirectoryStore(root).put("a/b", BYTES, 3, 0));
        Files.createDirectory(root);
        fails(ErrorCode.STORE_FAILED, "is gone", () -> store.put("a/b", BYTES, 3, 0));
        fails(ErrorCode.STORE_FAILED, "is gone", () -> store.get("a/b", bytes -> bytes));
        fails(ErrorCode.STORE_FAILED, "is gone", () -> store.list("a"));
        fails(
                ErrorCode.STORE_FAILED,
                "has no store.json",
                () -> StoreIdentity.require(new DirectoryStore(root), added));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void onlyItsOwnIdentityIsAccepted() throws IOException {
        assertThat(StoreIdentity.probe(store, "s", root.toString()))
                .isEqualTo(
                        new BackupStore(
                                "s", root.toString(), added.id(), true, false, Optional.empty()));
        Path file = root.resolve(StoreIdentity.NAME);
        Files.writeString(file, "{\"format\":1,\"id\":\"" + UUID.randomUUID() + "\"}");
        fails(ErrorCode.STORE_FAILED, "not the store", () -> StoreIdentity.require(store, added));
        Files.writeString(file, "{\"format\":2}");
        fails(ErrorCode.UNSUPPORTED_VERSION, "format 2", () -> StoreIdentity.require(store, added));
        for (String damaged : List.of("", "null", "{}", "{\"format\":1}")) {
            Files.writeString(file, damaged);
            fails(
                    ErrorCode.STORE_FAILED,
                    "damaged",
                    () -> StoreIdentity.probe(store, "s", "there"));
        }
    }

    @Test
    void anUnreadableFileOrFolderIsDamage() throws IOException {
        Files.createSymbolicLink(root.resolve("loop"), root.resolve("loop"));
        fails(ErrorCode.BACKUP_DAMAGED, "cannot read", () -> store.get("loop/a", bytes -> bytes));
        fails(ErrorCode.BACKUP_DAMAGED, "cannot list", () -> store.list("loop"));
        assertThat(store.folders()).containsExactly("loop");
    }

    @Test
    void aDamagedIdentityStopsWritersButNotReaders() throws IOException {
        Path file = Files.writeString(root.resolve(StoreIdentity.NAME), "rot");
        Optional<BackupStore> known = Optional.of(added);
        fails(ErrorCode.STORE_FAILED, "damaged", () -> StoreIdentity.requireReadable(store, known));
        store.put(new UUID(1, 1) + "/keys/1", BYTES, 3, 0);
        assertThat(StoreIdentity.requireReadable(store, known)).isPresent();
        fails(ErrorCode.STORE_FAILED, "damaged", () -> StoreIdentity.require(store, added));
        Files.writeString(file, "{\"format\":1,\"id\":\"" + new UUID(2, 2) + "\"}");
        fails(
                ErrorCode.STORE_FAILED,
                "not the store",
                () -> StoreIdentity.requireReadable(store, known));
    }

    @Test
    void onlyOldDraftsAreCleared() throws IOException {
        Path old =
                Files.setLastModifiedTime(
                        Files.createFile(root.resolve(".drafts/old")), FileTime.fromMillis(1000));
        Path young = Files.createFile(root.resolve(".drafts/young"));
        store.put("a", BYTES, 3, 0);
        assertThat(old).doesNotExist();
        assertThat(young).exists();
        assertThat(store.list("")).containsExactlyInAnyOrder("a", StoreIdentity.NAME);
    }

    @Test
    void noNameLeadsOutside() {
        for (String name : List.of("../a", "a/../../b", folder + "/a", "")) {
            assertThatIllegalArgumentException().isThrownBy(() -> store.put(name, BYTES, 3, 0));
        }
    }

    @Test
    void callsThatHangEndAndDoNotPileUp() throws Exception {
        // Opening it heeds no interrupt, as on a hanging mount.
        Path pipe = root.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
        ObjectStore hasty = new DirectoryStore(root, Duration.ofMillis(200));
        fails(ErrorCode.STORE_FAILED, "no answer", () -> hasty.get("pipe", bytes -> bytes));
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () ->
                                fails(
                                        ErrorCode.STORE_FAILED,
                                        "still hang",
                                        () -> hasty.get("pipe", bytes -> bytes)));
        FileChannel writer =
                FileChannel.open(pipe, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try (writer) {
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .until(() -> hasty.folders().isEmpty());
        }
    }
}
