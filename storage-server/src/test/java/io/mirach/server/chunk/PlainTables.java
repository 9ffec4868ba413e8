package io.mirach.server.chunk;

import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.StoredTables;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Answers by searching all stored records what {@link GroupTables} answers by its indexes. */
final class PlainTables {
    private PlainTables() {}

    static void requireSame(GroupTables tables, StoredTables stored) {
        Map<LayerId, LayerRecord> layers =
                stored.layers().stream()
                        .collect(Collectors.toMap(LayerRecord::layer, layer -> layer));
        List<LayerId> unsettled = new ArrayList<>();
        Set<VolumeId> cloned = new HashSet<>();
        for (LayerRecord layer : stored.layers()) {
            LayerId id = layer.layer();
            assertThat(tables.layer(id)).contains(layer);
            assertThat(tables.childrenOf(id))
                    .isEqualTo(ids(stored, child -> child.parent().equals(Optional.of(id))));
            assertThat(tables.chainOf(id))
                    .isEqualTo(
                            Stream.iterate(
                                            id,
                                            Objects::nonNull,
                                            above -> layers.get(above).parent().orElse(null))
                                    .toList());
            boolean named =
                    stored.snapshots().stream().anyMatch(snapshot -> snapshot.layer().equals(id));
            if (layer.work().isPresent() || (layer.sealed() && !named)) {
                unsettled.add(id);
            }
            layer.parent()
                    .map(parent -> layers.get(parent).volume())
                    .filter(owner -> !owner.equals(layer.volume()))
                    .ifPresent(cloned::add);
        }
        assertThat(tables.unsettled()).isEqualTo(unsettled);
        for (SnapshotRecord snapshot : stored.snapshots()) {
            assertThat(tables.layerOfSnapshot(snapshot.snapshotId())).contains(snapshot.layer());
        }
        for (VolumeRecord volume : stored.volumes()) {
            VolumeId id = volume.volume();
            assertThat(tables.layersOf(id))
                    .isEqualTo(ids(stored, layer -> layer.volume().equals(id)));
            assertThat(tables.hasClones(id)).isEqualTo(cloned.contains(id));
        }
    }

    private static List<LayerId> ids(StoredTables stored, Predicate<LayerRecord> which) {
        return stored.layers().stream().filter(which).map(LayerRecord::layer).toList();
    }
}
