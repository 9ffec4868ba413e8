package io.mirach.server.chunk;

import io.mirach.model.VolumeId;

/**
 * Finds the volumes of a group that have to do with a layer or snapshot. All of it follows from
 * their {@link VolumeLayers}; each value is a volume. Immutable.
 *
 * @param owners by layer
 * @param clones by the layer of another volume that they rest on
 * @param movedSnapshots by snapshot
 * @param unsettled by layer
 */
record LayerIndexes(PairSet owners, PairSet clones, PairSet movedSnapshots, PairSet unsettled) {
    static final LayerIndexes EMPTY =
            new LayerIndexes(PairSet.EMPTY, PairSet.EMPTY, PairSet.EMPTY, PairSet.EMPTY);

    LayerIndexes changed(VolumeId volume, VolumeLayers before, VolumeLayers after) {
        return new LayerIndexes(
                changed(owners, volume, before.ids(), after.ids()),
                changed(clones, volume, before.foreignParents(), after.foreignParents()),
                changed(movedSnapshots, volume, before.movedSnapshots(), after.movedSnapshots()),
                changed(unsettled, volume, before.unsettled(), after.unsettled()));
    }

    private static PairSet changed(PairSet index, VolumeId volume, long[] before, long[] after) {
        PairSet next = index;
        for (long key : LongColumns.minus(before, after)) {
            next = next.minus(key, volume.value());
        }
        for (long key : LongColumns.minus(after, before)) {
            next = next.plus(key, volume.value());
        }
        return next;
    }
}
