package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.DfView;
import io.mirach.admin.StatusView;
import io.mirach.admin.UsableSpace;
import io.mirach.admin.watch.OverviewView;
import io.mirach.model.Pool;
import io.mirach.server.TestRecords;
import io.mirach.server.admin.leader.SpaceReport;
import io.mirach.server.cluster.observation.DiskReport;
import io.mirach.server.cluster.observation.NodeHeartbeat;
import io.mirach.server.history.LoadHistory;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.store.space.Room;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Capacity and its warnings, on file systems of 100 GiB. */
class CapacityTest extends HeardCluster {
    private static final long GIB = 1L << 30;

    private OptionalLong liveBytesOfGroup = OptionalLong.of(0);

    @Test
    void garbageNeitherLowersTheCapacityNorWarns() {
        live(69);
        heardOn(1, "a", dir(1, 70, 30, Room.AMPLE));
        assertThat(usable()).isEqualTo(new UsableSpace(85 * GIB, 69 * GIB, 16 * GIB));
        heardOn(1, "a", dir(1, 99, 1, Room.SCARCE));
        assertThat(usable()).isEqualTo(new UsableSpace(85 * GIB, 69 * GIB, 16 * GIB));
        assertThat(warnings()).isEmpty();
    }

    @Test
    void liveDataWarnsAndDoesNotFlapAtTheThreshold() {
        List<Integer> warned = new ArrayList<>();
        for (int gib : List.of(76, 77, 75, 73, 76)) {
            live(gib);
            heardOn(1, "a", dir(1, 80, 20, Room.AMPLE));
            warned.add(warnings().size());
        }
        assertThat(warned).containsExactly(0, 1, 1, 0, 0);
    }

    @Test
    void aDiskThatRefusesWritesPromisesNothing() {
        heardOn(1, "a", dir(1, 50, 50, Room.LOW));
        assertThat(usable().freeBytes()).isZero();
        assertThat(warnings()).containsExactly("FULL: /1 on node node-1 is full");
    }

    @Test
    void otherFilesLowerTheCapacityButNotTheReserve() {
        live(3);
        heardOn(1, "a", dir(1, 3, 1, Room.SCARCE));
        assertThat(usable().freeBytes()).isZero();
        assertThat(warnings()).containsExactly("NEAR_FULL: /1 on node node-1 is nearly full");
    }

    @Test
    void uncountedGroupsPromiseNoSpaceAndRaiseNoWarning() {
        liveBytesOfGroup = OptionalLong.empty();
        heardOn(1, "a", dir(1, 84, 16, Room.AMPLE));
        assertThat(usable().freeBytes()).isEqualTo(GIB);
        assertThat(warnings()).isEmpty();
    }

    @Test
    void spaceThatDirsOfOneNodeShareIsCountedOnce() {
        live(6);
        heardOn(1, "a", dir(1, 10, 50, Room.AMPLE), dir(11, 40, 50, Room.AMPLE));
        heardOn(2, "a", dir(2, 50, 50, Room.AMPLE));
        heardOn(3, "", dir(3, 50, 50, Room.AMPLE), dir(13, 50, 50, Room.AMPLE));
        assertThat(status().capacity())
                .isEqualTo(
                        new StatusView.Capacity(
                                400 * GIB,
                                200 * GIB,
                                200 * GIB,
                                Optional.of(new UsableSpace(340 * GIB, 18 * GIB, 322 * GIB))));
    }

    @Test
    void theDiskOfANodeThatIsDownHasARowButIsInNoTotal() {
        live(6);
        heardWith10GibUsed(1, 2, 3);
        assertThat(usable().totalBytes()).isEqualTo(255 * GIB);

        nowNanos += TimeUnit.SECONDS.toNanos(6);
        heardWith10GibUsed(1, 2);
        UsableSpace ofOne = new UsableSpace(85 * GIB, 6 * GIB, 79 * GIB);
        Optional<UsableSpace> ofTwo = Optional.of(ofOne.plus(ofOne));
        DfView df = new SpaceReport(image(), seen).df();
        assertThat(df.rows().stream().map(row -> row.usable().orElseThrow()).toList())
                .containsExactly(ofOne, ofOne, UsableSpace.NONE);
        assertThat(df.totals())
                .isEqualTo(new StatusView.Capacity(200 * GIB, 20 * GIB, 180 * GIB, ofTwo));
        assertThat(status().capacity()).isEqualTo(df.totals());
        assertThat(warnings()).isEmpty();

        // The overview must not take the missing disk for a full one.
        OverviewView.Space space =
                Forecast.of(df, new LoadHistory.Growth(2 * GIB, TimeUnit.HOURS.toMillis(1)));
        assertThat(space.usable()).isEqualTo(ofTwo);
        assertThat(space.fullInMs()).hasValue(TimeUnit.HOURS.toMillis(79));

        heardWith10GibUsed(3);
        assertThat(usable().totalBytes()).isEqualTo(255 * GIB);
    }

    @Test
    void aDiskThatWasFullStopsNoWritesOnceItsNodeIsDown() {
        heardOn(3, "a", dir(3, 99, 1, Room.LOW));
        nowNanos += TimeUnit.SECONDS.toNanos(6);
        heardWith10GibUsed(1, 2);

        assertThat(warnings()).isEmpty();
    }

    private void heardWith10GibUsed(int... nodes) {
        for (int number : nodes) {
            heardOn(number, "a", dir(number, 10, 90, Room.AMPLE));
        }
    }

    private void live(long gib) {
        liveBytesOfGroup = OptionalLong.of(gib * GIB / 3);
    }

    private UsableSpace usable() {
        return status().capacity().usable().orElseThrow();
    }

    private List<String> warnings() {
        return texts(status()).stream().filter(text -> text.contains("FULL")).toList();
    }

    private void heardOn(int number, String fileSystem, NodeHeartbeat.DirUsage... dirs) {
        List<DiskReport> disks = new ArrayList<>();
        for (NodeHeartbeat.DirUsage dir : dirs) {
            disks.add(
                    new DiskReport(
                            Optional.of(dir.dataDir()),
                            dir.path(),
                            "",
                            fileSystem,
                            DiskReport.State.SERVING,
                            "",
                            Pool.DEFAULT_CLASS,
                            Optional.empty()));
        }
        List<NodeHeartbeat.ReplicaReport> replicas =
                GROUPS.stream()
                        .map(
                                group ->
                                        report(
                                                group,
                                                number,
                                                number == 1
                                                        ? List.of(follower(2, 0, false))
                                                        : List.of()))
                        .map(replica -> replica.withLive(liveBytesOfGroup))
                        .toList();
        seen.heard(
                TestRecords.heartbeat(node(number), List.of(dirs), replicas, List.of())
                        .withDisks(disks));
    }

    private static NodeHeartbeat.DirUsage dir(int number, long usedGib, long freeGib, Room room) {
        return TestRecords.dirUsage(
                MetaFixtures.dir(number),
                "/" + number,
                100 * GIB,
                usedGib * GIB,
                OptionalLong.empty(),
                freeGib * GIB,
                room,
                0);
    }
}
