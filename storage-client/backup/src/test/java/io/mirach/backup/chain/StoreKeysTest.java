package io.mirach.backup.chain;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.mirach.admin.backup.StoredKeyView;
import io.mirach.admin.backup.work.BackupJob;
import io.mirach.admin.backup.work.KeySurvey;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreKeysTest {
    private final MemoryStore store = new MemoryStore();
    private final Source source = new Source(store, 1);
    @TempDir Path folder;
    private KeyFiles keys;
    private KeyFiles outdated;
    private KeyFiles retired;
    private String key;

    @BeforeEach
    void rotateAfterABackup() throws IOException {
        keys = new KeyFiles(folder);
        key = source.wrapBy(keys).keyName;
        source.lockedUntilMs = 5000;
        source.write(0, 1).backUp();
        keys.rotate(key);
        outdated = copyOfLine(0);
        retired = copyOfLine(1);
    }

    private KeyFiles copyOfLine(int index) throws IOException {
        KeyFiles copy = new KeyFiles(Files.createDirectory(folder.resolve("line-" + index)));
        Files.writeString(copy.fileOf(key), Files.readAllLines(keys.fileOf(key)).get(index));
        return copy;
    }

    private KeySurvey.Finding survey(
            KeyFiles worker, KeyFiles sampled, Set<String> checked, boolean writable) {
        BackupStore known =
                new BackupStore(
                        "paris", "/paris", new UUID(1, 1), writable, true, Optional.empty());
        List<WrappedKey> samples = List.of(sampled.wrap(key, new byte[32]));
        return new StoreKeys(store, worker)
                .survey(new BackupJob.SurveyKeys(known, samples, checked))
                .keys()
                .get(key);
    }

    private StoredKeyView listed(KeyFiles copy) {
        return new StoreKeys(store, copy).list(Optional.empty(), 1).get(0);
    }

    @Test
    void anyClustersChainIsRewrappedAndLocked() {
        assertThat(listed(keys).behind()).isTrue();
        assertThat(listed(retired).version()).contains(outdated.newestVersion(key).id());
        assertThat(listed(retired).problem()).isPresent();

        assertThat(survey(keys, keys, Set.of(key), true).behind()).isZero();
        assertThat(listed(retired)).isEqualTo(listed(keys));
        assertThat(listed(retired).behind()).isFalse();
        assertThat(listed(retired).volume()).contains("disk");
        store.list(source.chain.names.keys()).forEach(store::delete);
        assertThatNoException()
                .as("a lock keeps the rewrapped key")
                .isThrownBy(() -> StoredChain.open(store, source.chain.id(), retired));
        assertThat(StoredChain.open(store, source.chain.id(), retired).manifest(1))
                .isEqualTo(source.kept.get(1L));
    }

    @Test
    void whatIsNotRewrappedStaysBehind() {
        assertThat(
                        List.of(
                                survey(keys, keys, Set.of(), true),
                                survey(keys, outdated, Set.of(key), true),
                                survey(outdated, keys, Set.of(key), true),
                                survey(retired, keys, Set.of(key), true),
                                survey(keys, keys, Set.of(key), false)))
                .extracting(KeySurvey.Finding::behind)
                .containsOnly(1);
        assertThat(store.list(source.chain.names.keys())).hasSize(1);
    }

    @Test
    void aSiteWithoutTheNewFileLearnsOfItFromTheStore() {
        assertThat(survey(outdated, outdated, Set.of(key), true).behind()).isZero();
        survey(keys, keys, Set.of(key), true);
        KeySurvey.Finding found = survey(outdated, outdated, Set.of(key), true);
        assertThat(found.behind()).isOne();
        assertThat(found.problem().orElseThrow().message()).contains(keys.newestVersion(key).id());
    }

    @Test
    void aLateWriterReplacesNoOtherVersion() throws IOException {
        UUID id = source.chain.id();
        ChainKeys late = new ChainKeys(store, id, keys);
        keys.rotate(key);
        new ChainKeys(store, id, keys).add(keys.wrap(key, source.key), false, 0);
        late.add(retired.wrap(key, source.key), false, 0);
        for (KeyFiles copy : List.of(outdated, retired, copyOfLine(2))) {
            assertThat(new ChainKeys(store, id, copy).newest()).isPresent();
        }
        fails(
                ErrorCode.CONFLICT,
                "another data key",
                () -> late.add(keys.wrap(key, new byte[32]), true, 0));
    }

    @Test
    void aChainWhoseKeyCannotBeReadIsBehind() {
        store.objects.put(source.chain.names.key(1), new byte[1]);

        assertThat(survey(keys, keys, Set.of(key), true).behind()).isOne();
    }

    @Test
    void keysAreLockedForBackupsThatTheClusterDoesNotRemember() {
        store.put(StoreIdentity.NAME, new byte[1], 1, 0);
        var known =
                new BackupStore("paris", "/paris", new UUID(1, 1), true, true, Optional.empty());

        source.chain.lockKeys(
                new BackupJob.Upkeep(
                        known,
                        source.chain.id(),
                        Optional.empty(),
                        BackupJob.Chore.WRAP_AGAIN,
                        1,
                        List.of(),
                        0,
                        0,
                        Optional.empty(),
                        List.of()));

        assertThat(store.delete(source.chain.names.key(1))).isFalse();
    }
}
