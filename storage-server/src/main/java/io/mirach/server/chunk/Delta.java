package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.MoveCursor;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * What a version holds above the next named one. Groups merge layers at their own pace, but agree
 * on this.
 *
 * @param version a snapshot's id, or the number of the head
 * @param base the snapshot below it, of whatever volume; 0 for none
 * @param layers the version's own, then those without a name, newest first
 */
@NullMarked
public record Delta(
        VolumeId volume, long version, long base, List<LayerId> layers, int blocksPerExtent) {
    public static Optional<Delta> of(GroupTables tables, VolumeId volume, long version) {
        return tables.volume(volume)
                .flatMap(
                        state -> {
                            LayerId head = state.volume().head();
                            return (head.value() == version
                                            ? Optional.of(head)
                                            : state.layers().holderOf(version))
                                    .map(top -> below(tables, state, version, top));
                        });
    }

    private static Delta below(GroupTables tables, VolumeState state, long version, LayerId top) {
        List<LayerId> chain = tables.chainOf(top);
        int end = 1;
        long base = 0;
        for (; end < chain.size(); end++) {
            List<Long> names = tables.snapshotsOf(tables.layer(chain.get(end)).orElseThrow());
            if (!names.isEmpty()) {
                base = names.get(0);
                break;
            }
        }
        return new Delta(
                state.volume().volume(),
                version,
                base,
                List.copyOf(chain.subList(0, end)),
                state.volume().blocksPerExtent());
    }

    /** Where the blocks of a layer begin; empty unless it is a head, or has a snapshot's name. */
    public static Optional<MoveCursor> startOf(GroupTables tables, LayerRecord layer) {
        return (layer.sealed()
                        ? tables.snapshotsOf(layer).stream().findFirst()
                        : Optional.of(layer.layer().value()))
                .map(version -> new MoveCursor(layer.volume().value(), version, 0));
    }

    /** The first version of a family that has blocks at or behind a cursor. */
    public static Optional<Delta> from(
            GroupTables tables, NavigableSet<VolumeId> family, MoveCursor cursor) {
        for (VolumeId volume : family.tailSet(new VolumeId(Math.max(1, cursor.volume())))) {
            VolumeState state = tables.volume(volume).orElseThrow();
            long least = volume.value() == cursor.volume() ? cursor.version() : 0;
            long head = state.volume().head().value();
            if (least <= head) {
                return of(tables, volume, state.layers().firstSnapshotFrom(least).orElse(head));
            }
        }
        return Optional.empty();
    }

    public MoveCursor at(long block) {
        return new MoveCursor(volume.value(), version, block);
    }

    /** Behind its last block. */
    public MoveCursor end() {
        return new MoveCursor(volume.value(), version + 1, 0);
    }
}
