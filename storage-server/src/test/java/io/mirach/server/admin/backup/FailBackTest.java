package io.mirach.server.admin.backup;

import static io.mirach.server.TestRecords.backupStoreOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.ChainTerms;
import io.mirach.model.backup.SavedVolume;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.Caller;
import io.mirach.raft.ReplicatedLog;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.BackupCommand;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A failback onto a volume that still has its own backup schedule. */
class FailBackTest {
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final String KEY = "file-" + "0".repeat(32);
    private static final long MINUTE_MS = 60_000;
    private static final long NOW_MS = 6000 * MINUTE_MS;
    private static final UUID SEED = new UUID(7, 1);
    private static final List<BackupRule> RULES =
            List.of(new BackupRule(MINUTE_MS, 3 * MINUTE_MS, false));

    // The placement groups seal only when a request waits for the map, which sets a timeout.
    private final ScheduledExecutorService mapThread =
            new ScheduledThreadPoolExecutor(1) {
                @Override
                public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    if (delay > 0) {
                        seal();
                    }
                    return super.schedule(task, delay, unit);
                }
            };
    private final DirectMetaLog log =
            new DirectMetaLog(MetaFixtures.ready(MetaFixtures.CLUSTER), this::applied);
    private final ClusterMap map = new ClusterMap(log.state().image().orElseThrow(), mapThread);
    // What is logged just before a request reaches the log.
    private final Queue<BackupChange> overtaking = new ArrayDeque<>();
    private final MetaGroup meta = new MetaGroup(this::overtakenLog, null);

    @AfterEach
    void end() {
        mapThread.shutdownNow();
    }

    @Test
    void itWaitsForAScheduledBackupThatBeginsBetweenItsCheckAndItsOrder() {
        long schedule = createScheduledVolume();
        FollowerAdmin admin = admin();
        BackupChange.Target target =
                admin.target(
                        otherSitesBackup(),
                        Optional.of(VOLUME),
                        "db",
                        Optional.empty(),
                        Optional.empty(),
                        false);
        overtaking.add(new BackupChange.Begin(schedule, NOW_MS, SEED));

        Follower standby = admin.follow("paris", List.of(target));

        assertThat(standby.volumes()).containsExactly(VOLUME);
        assertThat(volume().snapshotBeingTaken().map(Snapshot::name).orElseThrow())
                .startsWith("before-failback-");
        assertThat(log.logged)
                .as("it is refused once, and does not repeat before the seal")
                .filteredOn(
                        entry ->
                                entry instanceof BackupCommand command
                                        && command.change() instanceof BackupChange.Follow)
                .hasSize(2);
    }

    private long createScheduledVolume() {
        log.log(MetaFixtures.create("db")).orThrow();
        log.log(new VolumeCommand.VolumeOpened(VOLUME)).orThrow();
        change(
                new BackupChange.AddStore(
                        backupStoreOf("paris", "/paris", new UUID(5, 5), true, true)));
        change(
                new BackupChange.AddKey(
                        "default", Optional.empty(), new WrappedKey(KEY, "sample", "check")));
        change(new BackupChange.CheckKey(KEY, "check"));
        return change(
                new BackupChange.SetSchedule(
                        List.of(VOLUME), "paris", RULES, false, NOW_MS - MINUTE_MS, SEED));
    }

    private Backup otherSitesBackup() {
        return new Backup(
                new BackupId(new UUID(7, 2), 1),
                new ChainTerms(NOW_MS, 1 << 30, KEY, false, Optional.empty()),
                NOW_MS,
                SavedVolume.of(volume(), map.image().poolOf(volume())),
                List.of(),
                RULES,
                0,
                false);
    }

    private FollowerAdmin admin() {
        ClusterClock clock = AgreedClocks.following(() -> Instant.ofEpochMilli(NOW_MS));
        NodeObservations observations = new NodeObservations(() -> 0, () -> 3);
        MetaLeader leader =
                new MetaLeader(map, meta, observations, null, null, clock, null)
                        .as(Caller.anyone(""), "POST");
        return new FollowerAdmin(
                new BackupDesk(leader, new Dispatch(meta, map, clock, image -> List.of())),
                pool -> MetaFixtures.slots(),
                project -> Optional.empty());
    }

    private Optional<ReplicatedLog<MetaReply>> overtakenLog() {
        Optional.ofNullable(overtaking.poll()).ifPresent(this::change);
        return Optional.of(log);
    }

    private void seal() {
        long snapshot = volume().sealing().orElseThrow().snapshot();
        log.log(new SnapshotCommand.LayerSealed(VOLUME, snapshot)).orThrow();
    }

    private long change(BackupChange change) {
        return log.log(new BackupCommand(change)).orThrow().id();
    }

    private void applied(MetaState state) {
        meta.reached(state, 0);
        map.publish(state.image().orElseThrow());
    }

    private Volume volume() {
        return map.image().volumes().get(VOLUME);
    }
}
