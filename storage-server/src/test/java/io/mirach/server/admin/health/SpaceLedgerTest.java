package io.mirach.server.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.SpaceView;
import io.mirach.model.ClusterImage;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.TestRecords;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.cluster.observation.NodeHeartbeat.DirUsage;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.store.StoredShares;
import io.mirach.server.store.space.Room;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class SpaceLedgerTest {
    private static final VolumeId VOLUME = new VolumeId(1);
    private static final PlacementGroupId PG = new PlacementGroupId(1);

    private static ClusterImage image() {
        ClusterImage image =
                MetaFixtures.after(
                                MetaFixtures.form(),
                                TestRecords.createVolume(
                                        "vm1",
                                        1 << 30,
                                        4 << 20,
                                        Collections.nCopies(Slot.COUNT, PG),
                                        0,
                                        false),
                                new VolumeCommand.VolumeOpened(VOLUME),
                                new SnapshotCommand.CreateSnapshot(VOLUME, "monday", 0, false),
                                new SnapshotCommand.LayerSealed(VOLUME, 1))
                        .image()
                        .orElseThrow();
        assertThat(image.volumes().get(VOLUME).snapshots().get(0).layer())
                .isEqualTo(new LayerId(1));
        return image;
    }

    private static DirUsage dir(int number) {
        return TestRecords.dirUsage(
                MetaFixtures.dir(number),
                "/" + number,
                10_000,
                1_000,
                OptionalLong.of(300),
                9_000,
                Room.AMPLE,
                0);
    }

    @Test
    void everythingIsAttributedAndTheSumIsWhatTheDisksHold() {
        ClusterImage image = image();
        // Snapshot 9 is gone from the map, and volume 7 too.
        StoredBytes counted =
                new StoredBytes(
                        List.of(
                                new StoredBytes.OfGroup(
                                        PG,
                                        List.of(
                                                new StoredBytes.OfVolume(
                                                        VOLUME,
                                                        new StoredShares(
                                                                100,
                                                                Map.of(1L, 20L, 9L, 3L),
                                                                4,
                                                                5,
                                                                6)),
                                                new StoredBytes.OfVolume(
                                                        new VolumeId(7),
                                                        new StoredShares(50, Map.of(), 0, 0, 0))))),
                        Optional.empty());
        SpaceView space =
                SpaceLedger.of(image, shown(image), counted, List.of(dir(1), dir(2), dir(3)));
        assertThat(space.volumes())
                .containsExactly(
                        new SpaceView.OfVolume(
                                "vm1",
                                false,
                                100,
                                List.of(new SpaceView.OfSnapshot("monday", 20)),
                                4,
                                5,
                                9,
                                138));
        assertThat(space.removingBytes()).isEqualTo(50);
        int replicas = image.placementGroups().get(PG).replicaSet().replicas().size();
        long blocks = (138 + 50) * replicas;
        assertThat(space.disks())
                .isEqualTo(new SpaceView.Disks(3_000, blocks, 900, 3_000 - 900 - blocks));
        assertThat(space.complete()).isEqualTo(image.placementGroups().size() == 1);
    }

    @Test
    void groupsThatWereNotCountedAreSaid() {
        SpaceView space =
                SpaceLedger.of(
                        image(),
                        shown(image()),
                        new StoredBytes(List.of(), Optional.empty()),
                        List.of());
        assertThat(space.complete()).isFalse();
        assertThat(space.volumes()).hasSize(1);
    }

    private static List<Volume> shown(ClusterImage image) {
        return image.volumes()
                .byNameFrom("")
                .filter(volume -> volume.state() != Volume.State.DELETING)
                .toList();
    }
}
