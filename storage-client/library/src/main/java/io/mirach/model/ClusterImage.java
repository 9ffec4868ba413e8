package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The cluster map at one version. Immutable; a change makes a new image with a higher version,
 * which shares all else with this one. Members of the meta group have the whole map; others have
 * its topology and the volumes that they use.
 *
 * @param version grows by one with every change
 * @param nodes by name
 * @param access who uses a volume; volumes that nobody uses are left out
 * @param gateways by name
 * @param projects by name; absent from what releases without projects have written
 * @param layout from level 4 on; see {@link Layout#of(ClusterImage)}
 */
public record ClusterImage(
        long version,
        UUID clusterId,
        UUID metaGroupId,
        ReplicaSet metaReplicas,
        NodeTable nodes,
        GroupTable placementGroups,
        VolumeTable volumes,
        AccessTable access,
        Map<String, Gateway> gateways,
        Map<String, Project> projects,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Layout> layout) {
    public ClusterImage {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(metaGroupId, "metaGroupId");
        Objects.requireNonNull(metaReplicas, "metaReplicas");
        Objects.requireNonNull(nodes, "nodes");
        Objects.requireNonNull(placementGroups, "placementGroups");
        Objects.requireNonNull(volumes, "volumes");
        Objects.requireNonNull(access, "access");
        gateways = shared(gateways);
        projects = shared(projects == null ? Map.of() : projects);
    }

    /** A table by names in the form that its versions share. */
    public static <V> TreePMap<String, V> shared(Map<String, V> table) {
        return table instanceof TreePMap<String, V> tree ? tree : TreePMap.from(table);
    }

    public ClusterImage at(long next) {
        return edited(draft -> draft.version = next);
    }

    public ClusterImage withMeta(ReplicaSet next) {
        return edited(draft -> draft.metaReplicas = next);
    }

    public ClusterImage withNodes(Map<String, StorageNode> next) {
        return edited(draft -> draft.nodes = NodeTable.of(next));
    }

    public ClusterImage with(GroupTable next) {
        return edited(draft -> draft.placementGroups = next);
    }

    public ClusterImage with(VolumeTable next) {
        return edited(draft -> draft.volumes = next);
    }

    public ClusterImage with(AccessTable next) {
        return edited(draft -> draft.access = next);
    }

    public ClusterImage withGateways(Map<String, Gateway> next) {
        return edited(draft -> draft.gateways = next);
    }

    public ClusterImage withProjects(Map<String, Project> next) {
        return edited(draft -> draft.projects = next);
    }

    public ClusterImage withLayout(Optional<Layout> next) {
        return edited(draft -> draft.layout = next);
    }

    /** What everyone needs: nodes, pools, placement groups and the meta group's members. */
    public ClusterImage topology() {
        return edited(
                draft -> {
                    draft.volumes = VolumeTable.EMPTY;
                    draft.access = AccessTable.EMPTY;
                    draft.gateways = Map.of();
                    draft.projects = Map.of();
                });
    }

    private final class Draft {
        private long version = version();
        private ReplicaSet metaReplicas = metaReplicas();
        private NodeTable nodes = nodes();
        private GroupTable placementGroups = placementGroups();
        private VolumeTable volumes = volumes();
        private AccessTable access = access();
        private Map<String, Gateway> gateways = gateways();
        private Map<String, Project> projects = projects();
        private Optional<Layout> layout = layout();
    }

    private ClusterImage edited(Consumer<Draft> change) {
        Draft draft = new Draft();
        change.accept(draft);
        return new ClusterImage(
                draft.version,
                clusterId,
                metaGroupId,
                draft.metaReplicas,
                draft.nodes,
                draft.placementGroups,
                draft.volumes,
                draft.access,
                draft.gateways,
                draft.projects,
                draft.layout);
    }

    public boolean hasTopologyOf(ClusterImage other) {
        return metaReplicas.equals(other.metaReplicas)
                && nodes.equals(other.nodes)
                && layout.equals(other.layout)
                && placementGroups.equals(other.placementGroups);
    }

    /** The volumes that have changed, or whose access has. */
    public Set<VolumeId> volumesChangedSince(ClusterImage older) {
        Set<VolumeId> changed = new TreeSet<>(volumes.changedSince(older.volumes));
        changed.addAll(access.changedSince(older.access));
        return changed;
    }

    /** Where the meta group's members serve the native protocol, sorted. */
    public List<String> metaAddresses() {
        return metaReplicas.replicas().stream()
                .map(replica -> nodes.get(replica.node()))
                .filter(Objects::nonNull)
                .map(StorageNode::nativeAddress)
                .sorted()
                .toList();
    }

    public boolean hasProject(String name) {
        return name.equals(VolumeLabels.DEFAULT_PROJECT) || projects.containsKey(name);
    }

    /** The project of that name; without a quota if none was set. */
    public Project project(String name) {
        Project known = projects.get(name);
        return known == null ? new Project(name, Project.Quota.NONE, Optional.empty()) : known;
    }

    /** The volume of that name: neither one that is being deleted nor one in the trash. */
    public Optional<Volume> volumeNamed(String name) {
        return volumes.named(name).filter(Volume::exists).findFirst();
    }

    /** The clones that read from a volume, in no order. */
    public Stream<Volume> clonesOf(VolumeId parent) {
        return volumes.clonesOf(parent);
    }

    /**
     * The snapshots of a volume that users know of no more, and that nothing needs: placement
     * groups may forget them. In the order of their ids.
     */
    public List<Long> unneededSnapshots(Volume volume) {
        if (volume.snapshots().stream().allMatch(Snapshot::visible)) {
            return List.of();
        }
        Set<Long> needed = new HashSet<>();
        volume.sealing().map(Sealing::snapshot).ifPresent(needed::add);
        // A placement group that has yet to roll back has to find it.
        volume.sealing().flatMap(Sealing::base).map(Base::snapshot).ifPresent(needed::add);
        clonesOf(volume.id())
                .flatMap(v -> v.origin().stream())
                .forEach(o -> needed.add(o.snapshot()));
        List<Long> unneeded =
                new ArrayList<>(volume.snapshots().stream().map(Snapshot::id).toList());
        volume.tree()
                .without(s -> !s.visible() && !needed.contains(s.id()))
                .snapshots()
                .forEach(left -> unneeded.remove(left.id()));
        return List.copyOf(unneeded);
    }

    /** The volumes of which snapshots are being taken at one instant, under that id. */
    public List<Volume> volumesOfSetBeingTaken(long set) {
        return volumes.beingSealed()
                .filter(volume -> volume.setBeingTaken().filter(id -> id == set).isPresent())
                .toList();
    }

    /** The name of the pool that a volume lies in. */
    public String poolOf(Volume volume) {
        return placementGroups.get(volume.slots().get(0)).poolName();
    }

    /** The sizes of each pool's volumes, as quotas count them. Pools without any are left out. */
    public Map<String, Long> bytesByPool() {
        return byPool(volumes.bytesByFirstGroup());
    }

    /** The same of one project's volumes. */
    public Map<String, Long> bytesByPool(String project) {
        return byPool(volumes.bytesByFirstGroup(project));
    }

    private Map<String, Long> byPool(Map<PlacementGroupId, Long> ofGroups) {
        Map<String, Long> sums = new TreeMap<>();
        ofGroups.forEach(
                (group, bytes) ->
                        sums.merge(placementGroups.get(group).poolName(), bytes, Long::sum));
        return sums;
    }

    /** Who uses a volume. */
    public VolumeAccess accessTo(VolumeId volume) {
        VolumeAccess known = access.get(volume);
        return known == null ? VolumeAccess.none(volume) : known;
    }

    /** The attachments of all volumes, in no order. */
    public Stream<Attachment> attachments() {
        return access.values().stream().flatMap(a -> a.attachments().stream());
    }

    /** The node that holds a data dir. */
    public Optional<StorageNode> nodeOfDataDir(UUID dataDir) {
        return nodes.ofDataDir(dataDir);
    }

    /** Every group's members, the meta group's among them. */
    public Stream<ReplicaSet> replicaSets() {
        return Stream.concat(
                Stream.of(metaReplicas),
                placementGroups.values().stream().map(PlacementGroup::replicaSet));
    }

    /** How many replicas a node has, or is about to have; the meta group's count. */
    public int replicasOn(String node) {
        return replicasByNode().getOrDefault(node, 0);
    }

    /** The same of all nodes that have any. */
    public Map<String, Integer> replicasByNode() {
        return replicaSets()
                .flatMap(set -> set.holders().stream())
                .collect(Collectors.toMap(Replica::node, replica -> 1, Integer::sum));
    }

    /** Stands for the ids of all Raft groups. So it changes with every recovery. */
    public String raftGroupsFingerprint() {
        String ids =
                placementGroups.values().stream()
                        .map(group -> group.raftGroupId().toString())
                        .sorted()
                        .collect(Collectors.joining("", metaGroupId.toString(), ""));
        return UUID.nameUUIDFromBytes(ids.getBytes(StandardCharsets.US_ASCII)).toString();
    }
}
