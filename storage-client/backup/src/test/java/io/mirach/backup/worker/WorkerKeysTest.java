package io.mirach.backup.worker;

import static io.mirach.testing.Failures.fails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.backup.chain.ChainKeys;
import io.mirach.backup.store.DirectoryStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.WrappedChainKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkerKeysTest {
    private static final UUID CHAIN = new UUID(1, 1);
    private static final UUID NEXT = new UUID(2, 2);
    private KeyFiles files;
    private WorkerKeys keys;
    private String key;
    private WrappedChainKey first;

    @BeforeEach
    void rotateAfterTheFirstKey(@TempDir Path keyFolder, @TempDir Path storeFolder) {
        files = new KeyFiles(keyFolder);
        key = files.create();
        keys = new WorkerKeys(new DirectoryStore(storeFolder), files);
        StoreIdentity.probe(keys.store(), "paris", storeFolder.toString());
        first =
                new WrappedChainKey(
                        1, 0, keys.first(CHAIN, terms(Optional.empty()), Optional.empty()));
        keys.put(CHAIN, first, 0);
        files.rotate(key);
    }

    private ChainTerms terms(Optional<BackupId> origin) {
        return new ChainTerms(0, 1 << 30, key, false, origin);
    }

    private void keepLine(int index) throws IOException {
        Files.writeString(files.fileOf(key), Files.readAllLines(files.fileOf(key)).get(index));
    }

    @Test
    void newAndPromotedChainsUseNoUncheckedVersion() {
        assertThat(
                        List.of(
                                keys.first(
                                        NEXT,
                                        terms(Optional.empty()),
                                        Optional.of(first.wrapped())),
                                keys.first(
                                        NEXT,
                                        terms(Optional.of(new BackupId(CHAIN, 1))),
                                        Optional.empty())))
                .extracting(files::versionOf)
                .containsOnly(files.versionOf(first.wrapped()));
    }

    @Test
    void anAdoptedKeyGoesByTheCheckedVersionThoughTheStoreHasANewerOne() {
        keys.putNewest(CHAIN, first);

        assertThat(ChainKeys.anyChecked(keys.store(), files, key)).contains(first.wrapped());
        assertThat(ChainKeys.anyChecked(keys.store(), files, files.create())).isEmpty();
    }

    @Test
    void aWorkerWithAnOutdatedFileWrapsNothing() throws IOException {
        Optional<WrappedKey> sample = Optional.of(files.wrap(key, WorkerKeys.random()));
        keepLine(0);
        fails(
                ErrorCode.NO_SUCH_KEY,
                "lacks a version",
                () -> keys.wrap(key, sample, WorkerKeys.random()));
    }

    @Test
    void aRevertedClusterKeepsTheStoredDataKey() {
        assertThat(keys.first(CHAIN, terms(Optional.empty()), Optional.empty()).check())
                .isEqualTo(first.wrapped().check());
    }

    @Test
    void aChainContinuesWhenAnotherSiteHasRetiredItsLoggedVersion() throws IOException {
        byte[] plain = keys.unwrap(CHAIN, first);
        keys.putNewest(CHAIN, first);
        keepLine(1);
        keys.put(CHAIN, first, 0);
        assertThat(keys.unwrap(CHAIN, first)).isEqualTo(plain);
    }
}
