package io.mirach.backup.chain;

import static io.mirach.backup.chain.Source.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.backup.format.ChainNames;
import io.mirach.key.KeyFiles;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.Problem;
import io.mirach.model.backup.Successor;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CatalogTest {
    private static final UUID CLUSTER = new UUID(1, 1);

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
        return catalog.choose(
                        source.toString(),
                        Optional.of(atMs),
                        Optional.empty(),
                        Set.of(),
                        Optional.empty())
                .backup()
                .takenAtMs();
    }

    @Test
    void findsTheNewestBackupUntilATimeAcrossChains() {
        chain(0, 5);
        UUID second = chain(100, 2).chain.id();
        assertThat(LongStream.of(10, 29, 30, 105, 110, 999).map(ms -> at("disk", ms)))
                .containsExactly(10L, 20L, 30L, 50L, 110L, 120L);
        assertThat(
                        catalog.choose(
                                        "disk",
                                        Optional.empty(),
                                        Optional.empty(),
                                        Set.of(second),
                                        Optional.empty())
                                .backup()
                                .takenAtMs())
                .isEqualTo(50);
        assertFails(ErrorCode.NO_SUCH_BACKUP, () -> at("disk", 9));
        assertFails(ErrorCode.NO_SUCH_BACKUP, () -> at("other", 999));
        assertFails(
                ErrorCode.NO_SUCH_BACKUP,
                () ->
                        catalog.choose(
                                        "disk",
                                        Optional.empty(),
                                        Optional.of(4L),
                                        Set.of(),
                                        Optional.empty())
                                .backup());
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
        assertThat(
                        catalog.choose(
                                        "disk",
                                        Optional.empty(),
                                        Optional.of(1L),
                                        Set.of(),
                                        Optional.empty())
                                .backup()
                                .takenAtMs())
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

    private static ChainRecord.Lineage lineage(Source source, UUID cluster, Source... earlier) {
        return new ChainRecord.Lineage(
                (earlier.length == 0 ? source : earlier[0]).chain.id(),
                cluster,
                source.begunAtMs,
                Stream.of(earlier).map(each -> each.chain.id()).toList(),
                Optional.empty());
    }

    /** As of the time 500, until which the volume was named "disk". */
    private static void record(Source source, String name, ChainRecord.Lineage lineage) {
        record(source, name, lineage, 500);
    }

    private static void record(Source source, String name, ChainRecord.Lineage lineage, long atMs) {
        ChainRecords.put(
                source.chain,
                new ChainRecord(
                        atMs,
                        lineage,
                        new ChainRecord.Status(
                                name, true, Optional.empty(), Optional.empty(), List.of()),
                        500,
                        List.of(new ChainRecord.FormerName("disk", 500)),
                        List.of()),
                0);
    }

    private Source recorded(long begunAtMs, String name, UUID cluster, Source... earlier) {
        Source source = chain(begunAtMs, 1);
        record(source, name, lineage(source, cluster, earlier));
        return source;
    }

    private ChoiceView newest(Object source) {
        return catalog.choose(
                        source.toString(),
                        Optional.empty(),
                        Optional.empty(),
                        Set.of(),
                        Optional.empty())
                .view();
    }

    @Test
    void aRenameCountsWithoutANewBackup() {
        UUID id = recorded(0, "other", CLUSTER).chain.id();

        assertThat(newest("other").backup().chain()).isEqualTo(id);
        assertThat(assertFails(ErrorCode.NO_SUCH_BACKUP, () -> newest("disk")))
                .contains(id + " (volume other");
    }

    @Test
    void aDamagedRecordDoesNotBringAFormerNameBack() {
        StoredChain chain = recorded(0, "other", CLUSTER).chain;
        store.objects.get(store.list(chain.names.records()).get(0))[60] ^= 1;

        assertFails(ErrorCode.BACKUP_DAMAGED, () -> newest("disk"));
        assertThat(newest(chain.id()).takenAtMs()).isEqualTo(10);
    }

    @Test
    void aNameWithSeveralHistoriesListsTheOthers() {
        Source older = recorded(0, "disk", CLUSTER);
        UUID newer = recorded(100, "disk", CLUSTER, older).chain.id();

        assertThat(newest("disk").backup().chain()).isEqualTo(newer);
        assertThat(newest("disk").warnings())
                .singleElement()
                .asString()
                .contains(older.chain.id().toString());
        assertThat(newest(newer).warnings()).isEmpty();
    }

    @Test
    void equalNamesInTwoClustersNeedAnId() {
        recorded(0, "disk", CLUSTER);
        recorded(100, "disk", new UUID(2, 2));

        assertFails(ErrorCode.CONFLICT, () -> newest("disk"));
    }

    @Test
    void aVolumeThatAnotherSiteHasRenamedIsNotTakenFromItsOldChain() {
        recorded(100, "other", new UUID(2, 2), recorded(0, "disk", CLUSTER));

        assertFails(ErrorCode.CONFLICT, () -> newest("disk"));
    }

    @Test
    void aLaterChainWithoutItsKeyHidesTheEarlierOneAndNoOther() throws IOException {
        Source later = recorded(100, "disk", CLUSTER, recorded(0, "disk", CLUSTER));
        recorded(200, "other", CLUSTER);
        Files.delete(keys.fileOf(later.keyName));

        assertThat(assertFails(ErrorCode.NO_SUCH_KEY, () -> newest("disk")))
                .contains(later.chain.id().toString());
        assertThat(at("disk", 99)).isEqualTo(10);
        assertThat(newest("other").takenAtMs()).isEqualTo(210);
    }

    @Test
    void anUnreadableChainWithoutRecordsIsNamedInAWarning() throws IOException {
        chain(0, 1);
        Source later = chain(100, 1);
        Files.delete(keys.fileOf(later.keyName));

        assertThat(newest("disk").warnings())
                .singleElement()
                .asString()
                .contains(later.chain.id().toString());
    }

    @Test
    void aLostManifestIsNoticedAndARemovedOneIsNot() {
        Source source = chain(0, 2);
        source.chain.putReceipt(source.backUp().backup());
        assertThat(at("disk", 999)).isEqualTo(30);
        store.objects.remove(source.chain.names.manifest(3));

        assertFails(ErrorCode.BACKUP_DAMAGED, () -> newest("disk"));
        assertThat(at("disk", 15)).isEqualTo(10);
        source.chain.unpublish(3);
        assertThat(at("disk", 999)).isEqualTo(20);
    }

    @Test
    void bothMembersOfASetTellOfARemovedBackup() {
        Source data = chain(0, 0);
        Source log = chain(1, 0);
        for (int number = 1; number <= 2; number++) {
            data.others = List.of(new BackupId(log.chain.id(), number));
            log.others = List.of(new BackupId(data.chain.id(), number));
            data.chain.putReceipt(data.backUp().backup());
            log.chain.putReceipt(log.backUp().backup());
        }
        assertThat(newest(log.chain.id()).complete()).isTrue();
        log.chain.unpublish(2);

        assertThat(newest(data.chain.id()).backup().number()).isEqualTo(2);
        assertThat(List.of(newest(data.chain.id()), newest(log.chain.id())))
                .noneMatch(choice -> choice.complete() || choice.warnings().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"GET %s/backups/1", "GET %s/keys/1", "LIST %s/.*", "LIST records(/%s)?"})
    void anUnreadableObjectOrFolderCostsOnlyItsChain(String request) {
        UUID bad = recorded(0, "bad", CLUSTER).chain.id();
        recorded(100, "good", CLUSTER);
        store.beforeRequest =
                made -> {
                    if (made.matches(request.formatted(bad))) {
                        throw new MirachException(ErrorCode.BACKUP_DAMAGED, "unreadable");
                    }
                };

        assertThat(catalog.chains(Optional.empty(), 9))
                .hasSize(2)
                .allMatch(chain -> chain.problem().isPresent() == chain.id().equals(bad));
        assertThat(newest("good").takenAtMs()).isEqualTo(110);
        assertFails(ErrorCode.BACKUP_DAMAGED, () -> newest("bad"));
    }

    @Test
    void aSecondSearchMakesNoRequestForOtherVolumes() {
        String other = recorded(0, "other", CLUSTER).chain.id().toString();
        recorded(100, "db", CLUSTER);
        newest("db");
        store.requests.clear();

        newest("db");
        assertThat(store.requests).noneMatch(request -> request.contains(other));
    }

    @Test
    void recordsAreNeverReplacedAndAreLockedAndRemovedWithTheirChain() {
        Source source = recorded(0, "one", CLUSTER);
        record(source, "two", lineage(source, CLUSTER));
        record(source, "two", lineage(source, CLUSTER));
        source.chain.putReceipt(source.backUp().backup());
        assertThat(store.requests)
                .filteredOn(request -> request.startsWith("PUT records/"))
                .hasSize(2)
                .doesNotHaveDuplicates();

        store.objects.put(ChainNames.STORE, new byte[0]);
        source.chain.lockKeys(7);
        assertThat(store.list(ChainNames.RECORDS)).noneMatch(store::delete);
        store.nowMs = 7;
        assertThat(StoredChain.remove(store, source.chain.id())).isTrue();
        assertThat(store.objects).containsOnlyKeys(ChainNames.STORE);
    }

    /** At the time 50, after backup 1. */
    private static void end(Source source, boolean named) {
        ChainRecords.put(
                source.chain,
                new ChainRecord(
                        50,
                        lineage(source, CLUSTER),
                        new ChainRecord.Status(
                                "disk", named, Optional.of(1L), Optional.empty(), List.of()),
                        1,
                        List.of(),
                        List.of()),
                0);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aChainThatARevertedClusterContinuesIsNotHiddenByOneThatItForgot(boolean sameVolume) {
        Source running = chain(0, 1);
        end(running, sameVolume);
        Source forgotten =
                sameVolume ? recorded(50, "disk", CLUSTER, running) : recorded(50, "disk", CLUSTER);
        assertThat(newest("disk").backup().chain()).isEqualTo(forgotten.chain.id());

        LongStream.range(0, 9).forEach(any -> running.backUp());
        assertFails(ErrorCode.CONFLICT, () -> newest("disk"));
        record(running, "disk", lineage(running, CLUSTER));
        assertFails(ErrorCode.CONFLICT, () -> newest("disk"));
        if (sameVolume) {
            ChainRecord.Status ended =
                    new ChainRecord.Status(
                            "disk", false, Optional.of(10L), Optional.empty(), List.of());
            ChainRecords.put(
                    running.chain,
                    new ChainRecord(
                            1_000_000, lineage(running, CLUSTER), ended, 0, List.of(), List.of()),
                    0);
            assertFails(ErrorCode.CONFLICT, () -> newest("disk"));
        }
    }

    @Test
    void aVolumeThatLeftItsGroupIsCompleteAfterTheOthersBackupsExpire() {
        Source data = chain(0, 0);
        Source left = chain(1, 0);
        data.others = List.of(new BackupId(left.chain.id(), 1));
        left.others = List.of(new BackupId(data.chain.id(), 1));
        data.backUp();
        left.backUp();
        data.others = List.of();
        data.backUp();
        data.chain.unpublish(1);

        assertThat(newest(left.chain.id()).complete()).isTrue();
        assertThat(newest(left.chain.id()).warnings()).hasSize(1);
    }

    @Test
    void aRestoredCopyWithAnotherNameAndKeyDoesNotHideItsSource() throws IOException {
        UUID source = recorded(0, "disk", CLUSTER).chain.id();
        Source copy = chain(100, 1);
        record(
                copy,
                "look",
                new ChainRecord.Lineage(
                        copy.chain.id(), CLUSTER, 100, List.of(), Optional.of(source)));
        Files.delete(keys.fileOf(copy.keyName));

        assertThat(newest("disk").backup().chain()).isEqualTo(source);
    }

    @Test
    void aForgottenChainWithAnotherNameAndNewerDataMakesTheNameAmbiguous() {
        Source running = chain(0, 1);
        record(running, "disk", lineage(running, CLUSTER));
        recorded(50, "renamed", CLUSTER, running);
        assertFails(ErrorCode.CONFLICT, () -> newest("disk"));

        LongStream.range(0, 9).forEach(any -> running.backUp());
        assertThat(newest("disk").backup().chain()).isEqualTo(running.chain.id());
    }

    @Test
    void aDamagedChainThatIsNewerThanTheLastBackupMayHaveTakenTheName() {
        Source forgotten = recorded(0, "disk", CLUSTER);
        Source reused = chain(510, 1);
        record(reused, "disk", lineage(reused, CLUSTER), 510);
        store.objects.remove(reused.chain.names.key(1));

        assertThat(assertFails(ErrorCode.BACKUP_DAMAGED, () -> newest("disk")))
                .contains(reused.chain.id().toString());
        assertThat(at("disk", 10)).isEqualTo(10);
        assertThat(newest(forgotten.chain.id()).backup().chain()).isEqualTo(forgotten.chain.id());

        // A volume that is still backed up after the other's record has kept its name.
        LongStream.range(0, 51).forEach(any -> forgotten.backUp());
        assertThat(newest("disk").warnings()).anyMatch(each -> each.contains("cannot be read"));
    }

    @Test
    void aDamagedRecordMayHaveGivenTheNameToAnotherVolume() {
        Source forgotten = chain(0, 1);
        record(forgotten, "db", lineage(forgotten, CLUSTER));
        Source renamed = chain(510, 1);
        record(renamed, "db", lineage(renamed, CLUSTER), 525);
        store.objects.get(store.list(renamed.chain.names.records()).get(0))[60] ^= 1;

        assertThat(assertFails(ErrorCode.BACKUP_DAMAGED, () -> newest("db")))
                .contains(renamed.chain.id().toString());

        // A backup after the record shows that the volume has another name.
        renamed.backUp();
        assertThat(newest("db").backup().chain()).isEqualTo(forgotten.chain.id());
    }
}
