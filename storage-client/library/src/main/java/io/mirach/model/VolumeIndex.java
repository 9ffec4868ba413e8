package io.mirach.model;

import java.util.Set;
import java.util.stream.Stream;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** Finds volumes by something that several may share. Immutable. */
record VolumeIndex<K extends Comparable<K>>(TreePMap<K, TreePSet<VolumeId>> volumes) {
    static <K extends Comparable<K>> VolumeIndex<K> empty() {
        return new VolumeIndex<>(TreePMap.<K, TreePSet<VolumeId>>empty());
    }

    /** In the order of their ids. */
    TreePSet<VolumeId> at(K key) {
        return volumes.getOrDefault(key, TreePSet.empty());
    }

    /** From a key on, in the order of the keys. */
    Stream<VolumeId> from(K key) {
        return volumes.tailMap(key, true).values().stream().flatMap(Set::stream);
    }

    /** With a volume under other keys. */
    VolumeIndex<K> moved(VolumeId volume, Set<K> before, Set<K> after) {
        if (before.equals(after)) {
            return this;
        }
        VolumeIndex<K> index = this;
        for (K key : before) {
            index = index.with(key, index.at(key).minus(volume));
        }
        for (K key : after) {
            index = index.with(key, index.at(key).plus(volume));
        }
        return index;
    }

    private VolumeIndex<K> with(K key, TreePSet<VolumeId> ids) {
        return new VolumeIndex<>(ids.isEmpty() ? volumes.minus(key) : volumes.plus(key, ids));
    }
}
