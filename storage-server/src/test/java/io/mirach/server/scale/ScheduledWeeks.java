package io.mirach.server.scale;

import static io.mirach.server.TestRecords.scheduleWith;
import static io.mirach.server.scale.SeededCluster.heapMib;
import static io.mirach.server.scale.SeededCluster.print;
import static io.mirach.server.scale.SeededCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.SnapshotView;
import io.mirach.admin.StatusView;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeTable;
import io.mirach.server.TestRecords;
import io.mirach.server.metadata.BusyMap;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.audit.AuditLog;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.event.EventLog;
import io.mirach.server.metadata.key.MasterKeys;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.placement.SimulatedCluster;
import io.mirach.server.placement.SlotAssignment;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeAgenda;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * For {@code bench/scale weeks}: volumes after three weeks of the manual's schedule. The leader's
 * own plans and commands make the map, by a simulated clock. Then three real nodes go on with it,
 * and are asked.
 */
public final class ScheduledWeeks {
    private static final long HOUR_MS = 3_600_000;
    private static final long DAY_MS = 24 * HOUR_MS;
    private static final SnapshotSchedule SCHEDULE =
            scheduleWith(
                    List.of(
                            new SnapshotSchedule.Rule(10_000, HOUR_MS),
                            new SnapshotSchedule.Rule(HOUR_MS, DAY_MS),
                            new SnapshotSchedule.Rule(DAY_MS, 30 * DAY_MS)));

    private ScheduledWeeks() {}

    /**
     * @param arguments the launcher, an empty folder, how many volumes
     */
    public static void main(String[] arguments) throws Exception {
        int volumes = Integer.parseInt(arguments[2]);
        System.out.printf("%d volumes after three weeks of a schedule%n", volumes);
        try (SeededCluster cluster =
                new SeededCluster(Path.of(arguments[0]), Path.of(arguments[1]))) {
            print(
                    "snapshots",
                    (double)
                            cluster.seed(state -> aged(state, volumes))
                                    .volumes()
                                    .useOf(VolumeLabels.DEFAULT_PROJECT)
                                    .snapshots(),
                    "");
            cluster.startNodes();
            until(
                    () ->
                            cluster.admin().status().health() == StatusView.Health.OK
                                    && cluster.admin().volumes().stream()
                                            .allMatch(
                                                    volume ->
                                                            volume.state()
                                                                    == Volume.State.AVAILABLE));
            Process leader = cluster.leader();
            // What came due while the groups were told is caught up on.
            assertThat(leader.waitFor(60, TimeUnit.SECONDS)).isFalse();
            cluster.timeCalls("vm-1");
            cluster.timeCommand("snapshot", "ls");
            cluster.timeCommand("volume", "du");
            long begun = System.nanoTime();
            cluster.startGateway("real");
            print("start of a gateway", (System.nanoTime() - begun) / 1e9, "s");
            List<SnapshotView> last = cluster.admin().snapshots("vm-" + volumes);
            print(
                    "age of the last volume's newest snapshot",
                    (System.currentTimeMillis() - last.get(last.size() - 1).createdAtMs()) / 1e3,
                    "s");
            print("heap of the leader", heapMib(leader), "MiB");
        }
    }

    /**
     * The clock moves by 10 minutes, and by 10 s in the last two hours: snapshots in between would
     * be gone by now.
     */
    private static MetaState aged(MetaState formed, int volumes) {
        BusyMap map = new BusyMap(formed);
        long nowMs = System.currentTimeMillis() - 21 * DAY_MS;
        for (int number = 1; number <= volumes; number++) {
            long id =
                    map.log(
                                    TestRecords.createVolume(
                                            "vm-" + number,
                                            100L << 30,
                                            Volume.DEFAULT_EXTENT_BYTES,
                                            SimulatedCluster.wideSlots(
                                                    map.image(),
                                                    map.image().volumes().size(),
                                                    group -> new SlotAssignment.Seen(0, 0, 1)),
                                            nowMs,
                                            false))
                            .orThrow()
                            .id();
            map.log(new VolumeCommand.SetSchedule(new VolumeId(id), Optional.of(SCHEDULE)))
                    .orThrow();
        }
        VolumeAgenda agenda = new VolumeAgenda();
        for (;
                nowMs < System.currentTimeMillis();
                nowMs += System.currentTimeMillis() - nowMs > 2 * HOUR_MS ? 600_000 : 10_000) {
            List<Step> steps;
            do {
                steps = agenda.plan(map.image(), nowMs, true);
                steps.forEach(map::take);
            } while (!steps.isEmpty());
        }
        print("changes of the map", (double) map.image().version(), "");
        // As after a recovery: the leader tells the groups of every layer.
        VolumeTable untold = VolumeTable.EMPTY;
        for (Volume volume : map.image().volumes().values()) {
            untold = untold.with(volume.inState(Volume.State.CREATING));
        }
        return new MetaState(
                Optional.of(map.image().with(untold)),
                map.state().counters(),
                formed.level(),
                Map.of(),
                Optional.empty(),
                AuditLog.EMPTY,
                Optional.empty(),
                Backups.NONE,
                EventLog.EMPTY,
                MetaState.EMPTY.hostSecrets(),
                MetaState.EMPTY.alerts(),
                SlotMoves.NONE,
                MasterKeys.NONE);
    }
}
