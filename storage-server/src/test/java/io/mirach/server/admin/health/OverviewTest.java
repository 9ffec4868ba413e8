package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.mirach.admin.DfView;
import io.mirach.admin.PgView;
import io.mirach.admin.StatusView;
import io.mirach.admin.StatusView.Health;
import io.mirach.admin.UsableSpace;
import io.mirach.admin.watch.OverviewView;
import io.mirach.admin.watch.OverviewView.Work;
import io.mirach.admin.watch.Problem;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.ReplicaMove;
import io.mirach.model.VolumeId;
import io.mirach.raft.LogPosition;
import io.mirach.raft.Members;
import io.mirach.raft.ReplicaStatus;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.ClusterReports;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.history.LoadHistory;
import io.mirach.server.maintenance.Scrubs;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.store.space.Room;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The parts of the overview: the forecast, the work, and the health of volumes. */
class OverviewTest {
    private static final long GIB = 1L << 30;
    private static final long HOUR_MS = 3_600_000;

    /** Two disks of 100 GiB, each with 10 GiB of live data. */
    private static OverviewView.Space forecast(DfView.Fill fill, long grownGib, long observedMs) {
        List<DfView.Row> dirs =
                Stream.of(75, 20)
                        .map(
                                free ->
                                        new DfView.Row(
                                                "n",
                                                new UUID(0, free),
                                                "/",
                                                100 * GIB,
                                                30 * GIB,
                                                3 * GIB,
                                                fill,
                                                usable(10, free)))
                        .toList();
        return Forecast.of(
                new DfView(
                        new StatusView.Capacity(200 * GIB, 60 * GIB, 6 * GIB, usable(20, 95)),
                        0,
                        dirs),
                new LoadHistory.Growth(grownGib * GIB, observedMs));
    }

    private static Optional<UsableSpace> usable(long liveGib, long freeGib) {
        return Optional.of(
                new UsableSpace((liveGib + freeGib) * GIB, liveGib * GIB, freeGib * GIB));
    }

    @Test
    void spaceRunsOutWhenTheFirstDiskReachesItsUsableCapacity() {
        OverviewView.Space space = forecast(DfView.Fill.OK, 2, HOUR_MS);

        assertThat(space.growthBytesPerDay()).hasValue(48 * GIB);
        assertThat(space.fullInMs()).hasValue(20 * HOUR_MS);
        assertThat(forecast(DfView.Fill.FULL, 0, 0).fullInMs()).hasValue(0);
    }

    @Test
    void thereIsNoForecastWithoutGrowthOrFromAMinute() {
        assertThat(forecast(DfView.Fill.OK, -2, HOUR_MS).fullInMs()).isEmpty();
        assertThat(forecast(DfView.Fill.OK, 2, 60_000).fullInMs()).isEmpty();
        assertThat(forecast(DfView.Fill.OK, 2, 60_000).growthBytesPerDay()).isEmpty();
    }

    private static PgView moving(
            int id, ReplicaMove.Reason reason, Optional<PgView.Backfill> copy) {
        var target =
                new PgView.Member(
                        "to",
                        new UUID(0, 0),
                        "LISTENER",
                        0,
                        0,
                        true,
                        copy,
                        Optional.empty(),
                        true,
                        PgView.Damage.NONE,
                        Optional.empty());
        return new PgView(
                id,
                new UUID(0, id),
                PgView.Condition.HEALTHY,
                Optional.empty(),
                1,
                1,
                List.of(target),
                Optional.of(new PgView.Move("from", "to", reason)),
                PgView.Scrub.NONE,
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void workThatRunsComesFirstWithItsTimeLeft() {
        PgView waits = moving(1, ReplicaMove.Reason.AWAY, Optional.empty());
        PgView runs =
                moving(
                        2,
                        ReplicaMove.Reason.DRAIN,
                        Optional.of(new PgView.Backfill(1, 50, 200, 10, 15, Optional.empty())));

        assertThat(RunningWork.of(List.of(waits, runs)))
                .extracting(Work::kind, Work::percent, Work::secondsLeft)
                .containsExactly(
                        tuple(Work.Kind.MOVE, Optional.of(25), Optional.of(15L)),
                        tuple(Work.Kind.REPAIR, Optional.empty(), Optional.empty()));
    }

    @Test
    void aThousandProblemsOfOneKindHideNoOther() {
        List<Problem> all =
                new ArrayList<>(
                        Collections.nCopies(
                                1000,
                                new Problem(
                                        Health.WARN, "SCHEDULE_LATE", "late", "", "", List.of())));
        all.add(new Problem(Health.WARN, "DISK_SLOW", "slow", "", "", List.of()));

        assertThat(Overview.shortened(all))
                .extracting(Problem::detail)
                .hasSize(7)
                .endsWith("995 more of this kind", "slow");
    }

    @Test
    void aVolumeIsAsWellAsTheGroupsThatItLiesInAndItsGateway() {
        List<PlacementGroupId> slots = new ArrayList<>(MetaFixtures.slots());
        slots.set(1, new PlacementGroupId(2));
        ClusterImage image =
                MetaFixtures.after(
                                MetaFixtures.form(),
                                new GroupCommand.ActivateGroup(new PlacementGroupId(1)),
                                TestRecords.createVolume(
                                        "small", 4 << 20, 4 << 20, slots, 1000, false),
                                TestRecords.createVolume(
                                        "large", 5 << 20, 4 << 20, slots, 1000, false),
                                new VolumeCommand.VolumeOpened(new VolumeId(1)),
                                MetaFixtures.attach(1, "host", "proof"))
                        .image()
                        .orElseThrow();

        assertThat(problems(image, Room.AMPLE, 3)).containsExactly("VOLUME_UNSERVED volume large");
        assertThat(problems(image, Room.AMPLE, 2)).contains("VOLUME_DEGRADED 2 volumes");
        assertThat(problems(image, Room.LOW, 3)).contains("FULL 2 volumes");
        assertThat(
                        problems(
                                image.withGateways(Map.of("host", MetaFixtures.gateway("host"))),
                                Room.AMPLE,
                                3))
                .contains("GATEWAY_DOWN volume small");
    }

    /** The first node leads pg1. Nobody has created pg2, and no gateway is heard. */
    private static List<String> problems(ClusterImage image, Room room, int nodesUp) {
        AtomicLong nanos = new AtomicLong();
        NodeObservations seen = new NodeObservations(nanos::get, () -> 3);
        nanos.set(TimeUnit.HOURS.toNanos(1));
        LogPosition at = new LogPosition(1, 1);
        for (int node = 1; node <= nodesUp; node++) {
            UUID dir = MetaFixtures.dir(node);
            var role = node == 1 ? ReplicaStatus.Role.LEADER : ReplicaStatus.Role.FOLLOWER;
            var replica =
                    new ReplicaStatus(
                            new UUID(3, 1),
                            role,
                            1,
                            Optional.empty(),
                            at,
                            at,
                            1,
                            1,
                            1,
                            List.of(),
                            Members.NONE,
                            -1);
            var usage = TestRecords.dirUsage(dir, "/", 100, 1, OptionalLong.empty(), 50, room, 0);
            seen.heard(
                    TestRecords.heartbeat(
                            MetaFixtures.node(node),
                            List.of(usage),
                            List.of(NodeHeartbeat.ReplicaReport.of(dir, replica)),
                            List.of()));
        }
        var terms = new AttachmentTerms(AttachmentTerms.DEFAULT_TERM, nanos::get);
        var reports =
                new ClusterReports(
                        image, SlotMoves.NONE, seen, terms, group -> Scrubs.Progress.NONE, 0);
        return new VolumeHealth(image, reports)
                .problems(image.volumes().values()).stream()
                        .map(problem -> problem.code() + " " + problem.detail().split(":", 2)[0])
                        .toList();
    }
}
