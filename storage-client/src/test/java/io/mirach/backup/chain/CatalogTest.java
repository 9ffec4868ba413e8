package io.mirach.backup.chain;

import static io.mirach.backup.chain.Source.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.backup.key.KeyFiles;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CatalogTest {
    private final MemoryStore store = new MemoryStore();
    private KeyFiles keys;
    private Catalog catalog;

    @BeforeEach
    void open(@TempDir Path folder) {
        keys = new KeyFiles(folder);
        catalog = new Catalog(store, keys);
    }

    private Source chain(long begunAtMs, int backups) {
        Source source = new Source(store, begunAtMs).wrapBy(keys);
        source.begunAtMs = begunAtMs;
        for (int i = 0; i < backups; i++) {
            source.backUp();
        }
        return source;
    }

    /** The time of the backup that is found. */
    private long at(Object source, long atMs) {
        return catalog.find(source.toString(), Optional.of(atMs), Optional.empty(), Set.of())
                .takenAtMs();
    }

    @Test
    void findsTheNewestBackupUntilATimeAcrossChains() {
        chain(0, 5);
        UUID second = chain(100, 2).chain.id();
        assertThat(LongStream.of(10, 29, 30, 105, 110, 999).map(ms -> at("disk", ms)))
                .containsExactly(10L, 20L, 30L, 50L, 110L, 120L);
        assertThat(
                        catalog.find("disk", Optional.empty(), Optional.empty(), Set.of(second))
                                .takenAtMs())
                .isEqualTo(50);
        assertFails(ErrorCode.NO_SUCH_BACKUP, () -> at("disk", 9));
        assertFails(ErrorCode.NO_SUCH_BACKUP, () -> at("other", 999));
        assertFails(
                ErrorCode.NO_SUCH_BACKUP,
                () -> catalog.find("disk", Optional.empty(), Optional.of(4L), Set.of()));
        List<StoredChainView> all = catalog.chains(Optional.empty(), 9);
        assertThat(catalog.chains(Optional.of(all.get(0).id()), 9)).containsExactly(all.get(1));
    }

    @Test
    void chainsThatRanSideBySideNeedAnId() {
        UUID one = chain(0, 5).chain.id();
        UUID other = chain(25, 1).chain.id();
        assertThat(assertFails(ErrorCode.CONFLICT, () -> at("disk", 999)))
                .contains(one.toString(), other.toString());
        assertThat(at(other, 999)).isEqualTo(35);
        assertThat(at("disk", 24)).isEqualTo(20);
    }

    @Test
    void chainsOfDifferentProjectsNeedAnId() {
        chain(0, 1);
        Source other = chain(100, 0);
        other.project = "red";
        other.backUp();
        assertFails(ErrorCode.CONFLICT, () -> at("disk", 999));
    }

    @Test
    void anUnfinishedSetIsSkippedWhileTheOtherChainExists() {
        Source data = chain(0, 1);
        Source log = chain(1, 0);
        data.others = List.of(new BackupId(log.chain.id(), 1));
        data.backUp();
        assertThat(at(data.chain.id(), 999)).isEqualTo(10);
        log.backUp();
        data.others = List.of(new BackupId(log.chain.id(), 2));
        data.backUp();
        assertThat(at(data.chain.id(), 999)).isEqualTo(20);
        StoredChain.remove(store, log.chain.id());
        assertThat(at(data.chain.id(), 999)).isEqualTo(30);
    }

    @Test
    void anOlderBackupIsNoSilentSubstituteForADamagedOne() {
        StoredChain chain = chain(0, 2).chain;
        store.objects.get(chain.names.manifest(2))[60] ^= 1;
        assertFails(ErrorCode.BACKUP_DAMAGED, () -> at("disk", 999));
        assertThat(catalog.find("disk", Optional.empty(), Optional.of(1L), Set.of()).takenAtMs())
                .isEqualTo(10);
        assertThat(catalog.backups(chain.id()))
                .extracting(BackupView::damaged)
                .containsExactly(false, true);
    }

    @Test
    void aWrongKeyIsNamedAlsoAfterTheChainWasRead() throws IOException {
        Source source = chain(0, 1);
        assertThat(at("disk", 999)).isEqualTo(10);
        Files.writeString(keys.fileOf(source.keyName), "1".repeat(64));
        assertThat(assertFails(ErrorCode.NO_SUCH_KEY, () -> at("disk", 999))).contains("wrong key");
        assertThat(catalog.chains(Optional.empty(), 9).get(0).problem())
                .map(Problem::code)
                .hasValue("NO_SUCH_KEY");
        assertFails(
                ErrorCode.BACKUP_DAMAGED,
                () -> new StoredChain(store, source.chain.id(), new byte[32]).manifest(1));
    }

    @Test
    void anOlderChainIsNoSilentSubstituteForOneWhoseKeyIsOutOfReach() throws IOException {
        UUID older = chain(0, 1).chain.id();
        Path key = keys.fileOf(chain(100, 1).keyName);
        Files.delete(key);
        Files.createSymbolicLink(key, key.resolveSibling("unmounted"));

        assertFails(ErrorCode.KEY_UNAVAILABLE, () -> at("disk", 999));
        assertThat(at(older, 999)).isEqualTo(10);
    }

    @Test
    void aChainSeesItsSuccessor() {
        StoredChain old = chain(0, 1).chain;
        StoredChain promoted = chain(100, 0).chain;
        Marks.putPromoted(old.store, new BackupId(old.id(), 1), promoted.id());
        assertThat(new Marks(old.store, old.id()).successor(List.of()))
                .hasValue(new Successor(promoted.id(), 1));
        assertThat(new Marks(old.store, promoted.id()).successor(List.of())).isEmpty();
        assertThat(StoredChain.all(store)).containsExactlyInAnyOrder(old.id(), promoted.id());
    }
}
