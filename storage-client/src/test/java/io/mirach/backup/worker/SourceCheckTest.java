package io.mirach.backup.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.BackupJob;
import io.mirach.backup.BackupSettings;
import io.mirach.backup.chain.ChainRecords;
import io.mirach.backup.chain.StoredChain;
import io.mirach.backup.store.DirectoryStore;
import io.mirach.backup.store.StoreIdentity;
import io.mirach.model.IoLimits;
import io.mirach.model.VolumeLabels;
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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceCheckTest {
    private static final UUID CHAIN = new UUID(1, 1);

    @ParameterizedTest
    @CsvSource({"10, 1", "90, 0"})
    void anEndIsADoubtUnlessARevertedSourceHasContinuedTheChain(
            long takenAtMs, int doubts, @TempDir Path folder) {
        DirectoryStore objects = new DirectoryStore(folder);
        BackupStore store = StoreIdentity.probe(objects, "paris", folder.toString());
        StoredChain chain = new StoredChain(objects, CHAIN, new byte[32]);
        BackupId held = new BackupId(CHAIN, 1);
        ChainRecords.put(
                chain,
                new ChainRecord(
                        50,
                        new ChainRecord.Lineage(CHAIN, CHAIN, 0, List.of(), Optional.empty()),
                        new ChainRecord.Status(
                                "db", false, Optional.of(1L), Optional.empty(), List.of()),
                        0,
                        List.of(),
                        List.of()),
                0);
        chain.publish(
                new Manifest(
                        new Backup(
                                held,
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
                                        false),
                                List.of(),
                                List.of(new BackupRule(60_000, 3_600_000, false)),
                                0,
                                true),
                        List.of()));
        var job = new BackupJob.Follow(store, 1, 0, true, List.of(), true);
        var config =
                new WorkerConfig(BackupSettings.ofEnvironment(Optional.empty(), Map.of()), 0, 0);

        try (Workshop shop = new Workshop(config, null)) {
            assertThat(new SourceCheck(shop, job, id -> chain).check(List.of(held)).doubts())
                    .hasSize(doubts);
        }
    }
}
