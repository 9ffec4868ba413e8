package io.mirach.server.admin.leader;

import static io.mirach.server.TestRecords.backupStoreOf;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.model.Protection;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.WrappedKey;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.placement.ManySnapshots;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SnapshotLimitTest {
    private static final String KEY = "file-" + "0".repeat(32);
    private static final UUID SEED = new UUID(7, 7);

    private final DirectMetaLog log =
            new DirectMetaLog(MetaFixtures.ready(MetaFixtures.CLUSTER), state -> {});
    private final VolumeId db = new VolumeId(log.log(MetaFixtures.create("db")).orThrow().id());
    private final NodeObservations observations = new NodeObservations(() -> 0, () -> 3);

    private long change(BackupChange change) {
        return log.log(new BackupCommand(change)).orThrow().id();
    }

    private long sealed() {
        long id =
                log.state()
                        .image()
                        .orElseThrow()
                        .volumes()
                        .get(db)
                        .sealing()
                        .orElseThrow()
                        .snapshot();
        log.log(new SnapshotCommand.LayerSealed(db, id)).orThrow();
        return id;
    }

    private long snapshotOfBackup() {
        change(new BackupChange.AddStore(backupStoreOf("paris", "/paris", SEED, true, true)));
        change(new BackupChange.AddKey("default", Optional.empty(), new WrappedKey(KEY, "s", "c")));
        change(new BackupChange.CheckKey(KEY, "c"));
        List<BackupRule> rules = List.of(new BackupRule(60_000, 180_000, false));
        long schedule =
                change(new BackupChange.SetSchedule(List.of(db), "paris", rules, false, 1, SEED));
        change(new BackupChange.Begin(schedule, 60_000, SEED));
        return sealed();
    }

    private List<MetaCommand> waysToKeep(long snapshot) {
        return List.of(
                new SnapshotCommand.ProtectSnapshot(db, snapshot, new Protection(true, 0), 0),
                new VolumeCommand.CloneVolume(
                        db, snapshot, false, "clone", 1 << 30, 0, Optional.empty()));
    }

    private void check(MetaCommand request, MetaState state) {
        SnapshotLimit.require(request, state, observations.disks()::snapshotBudget);
    }

    @Test
    void withoutMemoryNobodyCanKeepTheSnapshotOfABackup() {
        log.log(new VolumeCommand.VolumeOpened(db)).orThrow();
        log.log(new SnapshotCommand.CreateSnapshot(db, "own", 0, false)).orThrow();
        long own = sealed();
        long ofBackup = snapshotOfBackup();
        ManySnapshots.hearSmallNode(observations, log.state());
        MetaState full = ManySnapshots.upTo(100, log.state());

        for (MetaCommand request : waysToKeep(ofBackup)) {
            assertThatThrownBy(() -> check(request, full)).hasMessageContaining("no memory");
            assertThatCode(() -> check(request, log.state())).doesNotThrowAnyException();
        }
        for (MetaCommand request : waysToKeep(own)) {
            assertThatCode(() -> check(request, full)).doesNotThrowAnyException();
        }
    }
}
