package io.mirach.backup.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.ChainRecords;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.DirectoryStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.model.IoLimits;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.backup.ChainRecord;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.Manifest;
import io.mirach.model.backup.SavedVolume;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceCheckTest {
    private static final UUID CHAIN = new UUID(1, 1);

    private static final UUID EARLIER = new UUID(0, 1);
    private static final UUID BRANCH = new UUID(2, 1);

    private DirectoryStore objects;
    private BackupStore store;

    @BeforeEach
    void createStore(@TempDir Path folder) {
        objects = new DirectoryStore(folder);
        store = StoreIdentity.probe(objects, "paris", folder.toString());
    }

    @ParameterizedTest
    @CsvSource({"10, 1", "90, 0"})
    void anEndIsADoubtUnlessARevertedSourceHasContinuedTheChain(long takenAtMs, int doubts) {
        publish(new BackupId(CHAIN, 1), takenAtMs, List.of());

        assertThat(doubts()).hasSize(doubts);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aChainThatARevertedSourceHasLeftIsNotUpToDate(boolean inNewChain) {
        publish(new BackupId(EARLIER, 1), 10, List.of());
        publish(new BackupId(CHAIN, 1), 90, List.of(EARLIER));
        assertThat(doubts()).isEmpty();

        UUID next = inNewChain ? BRANCH : EARLIER;
        publish(new BackupId(next, 2), 100, inNewChain ? List.of(EARLIER) : List.of());

        assertThatThrownBy(this::doubts).hasMessageContaining("continues in chain " + next);
    }

    private StoredChain chain(UUID id) {
        return new StoredChain(objects, id, new byte[32]);
    }

    /** With a record that ends its chain at 50 ms. */
    private void publish(BackupId id, long takenAtMs, List<UUID> predecessors) {
        StoredChain chain = chain(id.chain());
        ChainRecords.put(
                chain,
                new ChainRecord(
                        50,
                        new ChainRecord.Lineage(CHAIN, CHAIN, 0, predecessors, Optional.empty()),
                        new ChainRecord.Status(
                                "db", false, Optional.of(1L), Optional.empty(), List.of()),
                        0,
                        List.of(),
                        List.of()),
                0);
        chain.publish(
                new Manifest(
                        new Backup(
                                id,
                                new ChainTerms(
                                        0,
                                        1 << 30,
                                        "file-" + "0".repeat(32),
                                        false,
                                        Optional.empty()),
                                takenAtMs,
                                new SavedVolume(
                                        "db",
                                        1 << 20,
                                        new VolumeLabels("default", Map.of()),
                                        IoLimits.NONE,
                                        VolumeOptions.DEFAULT,
                                        Optional.empty(),
                                        Optional.empty()),
                                List.of(),
                                List.of(new BackupRule(60_000, 3_600_000, false)),
                                0,
                                true),
                        List.of()));
    }

    private List<String> doubts() {
        var job = new BackupJob.Follow(store, 1, 0, true, List.of(), true);
        var config =
                new WorkerConfig(BackupSettings.ofEnvironment(Optional.empty(), Map.of()), 0, 0);

        try (Workshop shop = new Workshop(config, null)) {
            return new SourceCheck(shop, job, this::chain)
                    .check(List.of(new BackupId(CHAIN, 1)))
                    .doubts();
        }
    }
}
