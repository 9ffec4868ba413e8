package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mirach.admin.backup.PromoteRequest;
import io.mirach.model.ClusterLevel;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.backup.Backup;
import io.mirach.model.trust.Caller;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.FollowerAdmin;
import io.mirach.server.admin.backup.StandbyAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Requests about an untracked standby, as level 5 left it, at a leader that has heard no heartbeat.
 */
@Tag("slow")
class StandbyOpeningTest {
    private static final PromoteRequest NOW = new PromoteRequest(true, false);

    private final BackupSite paris = new BackupSite(1);
    private final BackupSite lyon = new BackupSite(2);

    // The placement groups act only when a request waits for the map, which sets a timeout.
    private final ScheduledExecutorService mapThread =
            new ScheduledThreadPoolExecutor(1) {
                @Override
                public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
                    if (delay > 0) {
                        lyon.settle();
                        publish();
                    }
                    return super.schedule(task, delay, unit);
                }
            };
    private final ClusterMap map = new ClusterMap(lyon.image(), mapThread);
    private final MetaGroup meta =
            new MetaGroup(() -> Optional.of(new DirectMetaLog(lyon.state, this::reached)), null);
    private long standby;
    private VolumeId copy;

    @BeforeEach
    void follow() {
        lyon.state = lyon.state.with(new ClusterLevel(6, 6));
        List<Backup> first = paris.backUp(paris.schedule(BackupSite.RULES, paris.create("db")));
        standby = lyon.follow(true, first, Optional.empty()).id();
        copy = lyon.backups().follower(standby).volumes().get(0);
        lyon.apply(standby, first);
    }

    @AfterEach
    void end() {
        mapThread.shutdownNow();
    }

    private void reached(MetaState next) {
        lyon.become(next);
        publish();
    }

    private void publish() {
        meta.reached(lyon.state, 0);
        map.publish(lyon.image());
    }

    private StandbyAdmin admin() {
        publish();
        ClusterClock clock = AgreedClocks.following(() -> Instant.ofEpochMilli(lyon.nowMs));
        NodeObservations observations = new NodeObservations(() -> 0, () -> 3);
        MetaLeader leader =
                new MetaLeader(map, meta, observations, null, null, clock, null)
                        .as(Caller.anyone(""), "POST");
        BackupDesk desk =
                new BackupDesk(leader, new Dispatch(meta, map, clock, image -> List.of()));
        return new FollowerAdmin(desk, pool -> MetaFixtures.slots(), project -> Optional.empty())
                .standbys();
    }

    @Test
    void aPromotionOpensTheVolumes() {
        admin().promote(standby, NOW);

        assertThat(lyon.backups().followerOf(copy)).isEmpty();
    }

    @Test
    void aPromotionThatIsRepeatedAfterARecoveryDoesNotReportSuccess() {
        // The promotion waits until the worker is fenced.
        lyon.fill(standby, lyon.backups().follower(standby).backups());
        lyon.promote(standby);
        lyon.log(lyon.groupRecovery()).orThrow();
        lyon.step();
        assertThat(lyon.backups().follower(standby).opening()).isTrue();

        assertThatThrownBy(() -> admin().promote(standby, NOW))
                .hasMessageContaining("may differ from their backups");
    }

    @Test
    void aStoppedStandbyKeepsItsTags() {
        Map<String, String> own = Map.of("tier", "gold");
        lyon.log(
                        new VolumeCommand.SetLabels(
                                copy, new VolumeLabels.Change(Optional.empty(), own, List.of())))
                .orThrow();

        admin().stopStandby(standby);

        assertThat(lyon.volume(copy).lifecycle().labels().tags()).isEqualTo(own);
    }
}
