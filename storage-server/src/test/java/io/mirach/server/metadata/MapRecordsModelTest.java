package io.mirach.server.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Pool;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeLabels;
import io.mirach.protocol.Json;
import io.mirach.protocol.cluster.ClusterDelta;
import io.mirach.raft.LogPosition;
import io.mirach.server.Seeds;
import io.mirach.server.placement.WholePlan;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What is kept up change by change is what follows from the whole map. */
@Tag("slow")
class MapRecordsModelTest {
    private final BusyMap map = new BusyMap(MetaFixtures.after(MetaFixtures.form()));
    private final Map<String, byte[]> stored =
            new HashMap<>(MetaRecords.between(MetaState.EMPTY, map.state()).puts());

    static List<Long> seeds() {
        return Seeds.upTo(4);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void recordsAndIndexesFollowTheMapAcrossARaise(long seed) {
        Random random = new Random(seed);
        for (int entry = 0; entry < 400; entry++) {
            MetaState before = map.state();
            map.change(random, entry * 2000L);
            if (entry == 200) {
                assertThat(stored.keySet()).noneMatch(key -> key.startsWith("snapshot/"));
                Set<UUID> dirs = LevelCommand.dataDirs(map.image().nodes().values());
                map.log(new LevelCommand.Raising(ClusterLevel.MAP_IN_PARTS, dirs)).orThrow();
                map.log(new LevelCommand.Raised(ClusterLevel.MAP_IN_PARTS, dirs)).orThrow();
            }
            if (entry > 200 && entry % 7 == 0) {
                changeLayout(random);
            }
            if (random.nextBoolean()) {
                WholePlan.due(map.image(), entry * 2000L).forEach(map::take);
                WholePlan.ofVolumes(map.image()).forEach(map::take);
            }
            MetaRecords.Changes changes = MetaRecords.between(before, map.state());
            changes.deletes().forEach(stored::remove);
            stored.putAll(changes.puts());
            checkIndexes(map.image());
            if (entry % 10 == 0) {
                checkRecords(1 + random.nextInt(3000));
            }
        }
        assertThat(stored.keySet()).anyMatch(key -> key.startsWith("snapshot/"));
    }

    private void changeLayout(Random random) {
        ClusterImage before = map.image();
        Pool pool = MetaFixtures.pool("pool-" + random.nextInt(3), Optional.of(random.nextLong(9)));
        map.log(new LayoutCommand.SetPool(Layout.of(before).pool(pool.name()), pool)).orThrow();
        map.log(new LayoutCommand.SetLevelling(Layout.Levelling.values()[random.nextInt(3)]))
                .orThrow();
        map.log(MetaFixtures.addGroup(pool, before.placementGroups().size())).orThrow();
        ClusterDelta sent =
                Json.mapper()
                        .convertValue(
                                Json.mapper()
                                        .valueToTree(ClusterDelta.between(before, map.image())),
                                ClusterDelta.class);
        assertThat(sent.applyTo(before)).isEqualTo(map.image());
    }

    private void checkRecords(int pieceBytes) {
        MetaRecords.Loader loader = new MetaRecords.Loader();
        stored.forEach(loader::add);
        assertThat(loader.state()).isEqualTo(map.state());
        MetaStateCopy copy = new MetaStateCopy(new LogPosition(1, 1), map.state());
        assertThat(MetaCopies.inPieces(copy, pieceBytes)).isEqualTo(copy);
    }

    private static void checkIndexes(ClusterImage image) {
        List<Volume> all = List.copyOf(image.volumes().values());
        assertThat(image.volumes().byNameFrom("").toList())
                .isEqualTo(all.stream().sorted(Comparator.comparing(Volume::name)).toList());
        assertThat(image.volumes().beingSealed().toList())
                .isEqualTo(all.stream().filter(volume -> volume.sealing().isPresent()).toList());
        assertThat(image.volumes().useOf(VolumeLabels.DEFAULT_PROJECT).snapshots())
                .isEqualTo(
                        all.stream()
                                .filter(Volume::exists)
                                .flatMap(volume -> volume.snapshots().stream())
                                .filter(Snapshot::visible)
                                .count());
        assertThat(image.bytesByPool().getOrDefault(Pool.DEFAULT, 0L))
                .isEqualTo(image.volumes().useOf(VolumeLabels.DEFAULT_PROJECT).bytes());
        List<Volume> existing = all.stream().filter(Volume::exists).toList();
        assertThat(image.volumes().existing()).isEqualTo(existing.size());
        assertThat(image.volumes().existingBytes())
                .isEqualTo(existing.stream().mapToLong(Volume::sizeBytes).sum());
        assertThat(image.volumes().slotsIn(new PlacementGroupId(1))).isEqualTo(64 * all.size());
        assertThat(List.copyOf(image.access().volumesOf("gw1")))
                .isEqualTo(
                        all.stream()
                                .map(Volume::id)
                                .filter(id -> image.accessTo(id).gateways().contains("gw1"))
                                .toList());
        for (Volume parent : all) {
            assertThat(image.clonesOf(parent.id()).toList())
                    .isEqualTo(
                            all.stream()
                                    .filter(
                                            volume ->
                                                    volume.origin()
                                                            .map(Origin::volume)
                                                            .equals(Optional.of(parent.id())))
                                    .toList());
        }
    }
}
