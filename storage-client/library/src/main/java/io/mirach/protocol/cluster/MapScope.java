package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.mirach.model.AccessTable;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeTable;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Which volumes somebody wants of the cluster map, beside its topology: all that any of the fields
 * choose. It is a rule and no list, so that a request is as short for a thousand volumes as for
 * one.
 *
 * @param gateway those that it uses; see {@link io.mirach.model.VolumeAccess#gateways}
 * @param name the one that has it
 * @param after a {@link #page} of those whose names follow this one
 */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record MapScope(
        Optional<String> gateway,
        Set<VolumeId> ids,
        Optional<String> name,
        Optional<String> after) {
    /** No volume. */
    public static final MapScope TOPOLOGY = ofIds(Set.of());

    public static final int PAGE_VOLUMES = 32;

    public MapScope {
        ids = Set.copyOf(ids);
    }

    public static MapScope ofGateway(String gateway, Set<VolumeId> also) {
        return new MapScope(Optional.of(gateway), also, Optional.empty(), Optional.empty());
    }

    public static MapScope ofIds(Set<VolumeId> ids) {
        return new MapScope(Optional.empty(), ids, Optional.empty(), Optional.empty());
    }

    public static MapScope ofName(String name) {
        return new MapScope(Optional.empty(), Set.of(), Optional.of(name), Optional.empty());
    }

    /**
     * @param after empty for the first page
     */
    public static MapScope ofPage(String after) {
        return new MapScope(Optional.empty(), Set.of(), Optional.empty(), Optional.of(after));
    }

    /** The next volumes by name; fewer than {@link #PAGE_VOLUMES} only at the end. */
    public static List<Volume> page(ClusterImage image, String after) {
        return page(image, after, volume -> true);
    }

    private static List<Volume> page(ClusterImage image, String after, Predicate<Volume> seen) {
        return image.volumes()
                .byNameFrom(after)
                .filter(volume -> volume.exists() && !volume.name().equals(after))
                .filter(seen)
                .limit(PAGE_VOLUMES)
                .toList();
    }

    /** Both together. Of two gateways, names or pages, this one's counts. */
    public MapScope and(MapScope other) {
        Set<VolumeId> both = new HashSet<>(ids);
        both.addAll(other.ids);
        return new MapScope(
                gateway.or(other::gateway), both, name.or(other::name), after.or(other::after));
    }

    /** Those of an image that this chooses. */
    public NavigableSet<VolumeId> volumesIn(ClusterImage image) {
        return volumesIn(image, volume -> true);
    }

    /** The same without those that the asker must not know of. */
    public NavigableSet<VolumeId> volumesIn(ClusterImage image, Predicate<Volume> seen) {
        NavigableSet<VolumeId> chosen = new TreeSet<>(ids);
        gateway.map(image.access()::volumesOf).ifPresent(chosen::addAll);
        name.flatMap(image::volumeNamed).map(Volume::id).ifPresent(chosen::add);
        after.ifPresent(last -> page(image, last, seen).forEach(volume -> chosen.add(volume.id())));
        chosen.removeIf(id -> image.volumes().find(id).filter(seen).isEmpty());
        return chosen;
    }

    /** The topology of an image, and the volumes that this chooses. */
    public ClusterImage cut(ClusterImage image) {
        Set<VolumeId> others = new HashSet<>(image.volumes().keySet());
        others.addAll(image.access().keySet());
        others.removeAll(volumesIn(image));
        VolumeTable volumes = image.volumes();
        AccessTable access = image.access();
        for (VolumeId id : others) {
            volumes = volumes.without(id);
            access = access.without(id);
        }
        return image.topology().with(volumes).with(access);
    }
}
