package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Gateway;
import io.mirach.model.GroupTable;
import io.mirach.model.IdTable;
import io.mirach.model.Layout;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.ReplicaSet;
import io.mirach.model.StorageNode;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/** What changed between two versions of the cluster map: entries set, and keys removed. */
public record ClusterDelta(
        long fromVersion,
        long toVersion,
        Optional<ReplicaSet> metaReplicas,
        List<StorageNode> nodes,
        List<String> removedNodes,
        List<PlacementGroup> placementGroups,
        List<PlacementGroupId> removedPlacementGroups,
        List<Volume> volumes,
        List<VolumeId> removedVolumes,
        List<VolumeAccess> access,
        List<VolumeId> removedAccess,
        List<Gateway> gateways,
        List<String> removedGateways,
        List<Project> projects,
        List<String> removedProjects,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Layout> layout) {
    public ClusterDelta {
        // Absent from what nodes without projects send.
        projects = projects == null ? List.of() : projects;
        removedProjects = removedProjects == null ? List.of() : removedProjects;
    }

    /** The difference of two images. */
    public static ClusterDelta between(ClusterImage from, ClusterImage to) {
        return new ClusterDelta(
                from.version(),
                to.version(),
                from.metaReplicas().equals(to.metaReplicas())
                        ? Optional.empty()
                        : Optional.of(to.metaReplicas()),
                changed(from.nodes(), to.nodes()),
                removed(from.nodes(), to.nodes()),
                changed(from.placementGroups(), to.placementGroups()),
                removed(from.placementGroups(), to.placementGroups()),
                changed(from.volumes(), to.volumes()),
                removed(from.volumes(), to.volumes()),
                changed(from.access(), to.access()),
                removed(from.access(), to.access()),
                changed(from.gateways(), to.gateways()),
                removed(from.gateways(), to.gateways()),
                changed(from.projects(), to.projects()),
                removed(from.projects(), to.projects()),
                from.layout().equals(to.layout()) ? Optional.empty() : to.layout());
    }

    /** The image at {@link #toVersion}, made from the one at {@link #fromVersion}. */
    public ClusterImage applyTo(ClusterImage image) {
        if (image.version() != fromVersion) {
            throw new IllegalArgumentException(
                    "delta from version "
                            + fromVersion
                            + " on image of version "
                            + image.version());
        }
        return image.at(toVersion)
                .withLayout(layout.or(image::layout))
                .withMeta(metaReplicas.orElse(image.metaReplicas()))
                .withNodes(patched(image.nodes(), nodes, StorageNode::name, removedNodes))
                .with(
                        edited(
                                edited(
                                        image.placementGroups(),
                                        removedPlacementGroups,
                                        GroupTable::without),
                                placementGroups,
                                GroupTable::with))
                .with(
                        edited(
                                edited(image.volumes(), removedVolumes, VolumeTable::without),
                                volumes,
                                VolumeTable::with))
                .with(
                        edited(
                                edited(image.access(), removedAccess, AccessTable::without),
                                access,
                                AccessTable::with))
                .withGateways(patched(image.gateways(), gateways, Gateway::name, removedGateways))
                .withProjects(patched(image.projects(), projects, Project::name, removedProjects));
    }

    private static <T, E> T edited(T table, List<E> edits, BiFunction<T, E, T> edit) {
        T next = table;
        for (E each : edits) {
            next = edit.apply(next, each);
        }
        return next;
    }

    private static <K, V> List<V> changed(IdTable<K, V> from, IdTable<K, V> to) {
        return to.changedSince(from).stream().map(to::get).filter(Objects::nonNull).toList();
    }

    private static <K, V> List<V> changed(Map<K, V> from, Map<K, V> to) {
        if (from == to) {
            return List.of();
        }
        List<V> values = new ArrayList<>();
        to.forEach(
                (key, value) -> {
                    if (!value.equals(from.get(key))) {
                        values.add(value);
                    }
                });
        return values;
    }

    private static <K, V> List<K> removed(IdTable<K, V> from, IdTable<K, V> to) {
        return to.changedSince(from).stream().filter(key -> !to.containsKey(key)).toList();
    }

    private static <K, V> List<K> removed(Map<K, V> from, Map<K, V> to) {
        if (from == to) {
            return List.of();
        }
        List<K> keys = new ArrayList<>(from.keySet());
        keys.removeAll(to.keySet());
        return keys;
    }

    private static <V> Map<String, V> patched(
            Map<String, V> base, List<V> set, Function<V, String> nameOf, List<String> removed) {
        return set.isEmpty() && removed.isEmpty()
                ? base
                : edited(
                        ClusterImage.shared(base).minusAll(removed),
                        set,
                        (table, value) -> table.plus(nameOf.apply(value), value));
    }
}
