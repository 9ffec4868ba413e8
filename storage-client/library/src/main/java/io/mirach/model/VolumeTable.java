package io.mirach.model;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The volumes of a cluster map, with indexes and sums. These follow from the volumes, and are never
 * stored or sent.
 */
public final class VolumeTable extends IdTable<VolumeId, Volume> {
    public static final VolumeTable EMPTY = new VolumeTable();

    /** Volumes in any state, and their snapshots, hidden ones included. */
    public record Count(long volumes, long snapshots) {
        private static final Count NONE = new Count(0, 0);
    }

    private final VolumeIndex<String> byName;
    private final VolumeIndex<VolumeId> byParent;
    // By project: those in the trash, and those with deleted snapshots.
    private final VolumeIndex<String> withTrash;
    private final TreePSet<VolumeId> beingSealed;
    private final TreePSet<VolumeId> scheduled;
    private final TreePSet<VolumeId> doubted;
    private final TreePSet<VolumeId> striped;
    private final int existing;
    private final long existingBytes;
    private final TreePMap<String, Project.Use> useOfProjects;
    private final TreePMap<PlacementGroupId, Integer> slotsOfGroups;
    private final TreePMap<PlacementGroupId, Long> provisionedInGroups;
    private final TreePMap<PlacementGroupId, Count> countsOfGroups;
    private final long snapshotCount;
    // By the group of slot 0, which tells the pool.
    private final TreePMap<PlacementGroupId, Long> bytesOfGroups;
    private final TreePMap<String, TreePMap<PlacementGroupId, Long>> bytesOfProjects;

    private VolumeTable() {
        super(new IdTrie<>());
        byName = VolumeIndex.empty();
        byParent = VolumeIndex.empty();
        withTrash = VolumeIndex.empty();
        beingSealed = TreePSet.empty();
        scheduled = TreePSet.empty();
        doubted = TreePSet.empty();
        striped = TreePSet.empty();
        existing = 0;
        existingBytes = 0;
        useOfProjects = TreePMap.empty();
        slotsOfGroups = TreePMap.empty();
        provisionedInGroups = TreePMap.empty();
        countsOfGroups = TreePMap.empty();
        snapshotCount = 0;
        bytesOfGroups = TreePMap.empty();
        bytesOfProjects = TreePMap.empty();
    }

    private VolumeTable(VolumeTable old, VolumeId id, Optional<Volume> after) {
        super(
                after.isPresent()
                        ? old.rows.with(id.value(), after.get())
                        : old.rows.without(id.value()));
        Optional<Volume> before = old.find(id);
        byName = old.byName.moved(id, name(before), name(after));
        byParent = old.byParent.moved(id, parent(before), parent(after));
        withTrash = old.withTrash.moved(id, projectOfTrash(before), projectOfTrash(after));
        beingSealed =
                after.flatMap(Volume::sealing).isPresent()
                        ? old.beingSealed.plus(id)
                        : old.beingSealed.minus(id);
        Optional<Volume> was = before.filter(Volume::exists);
        Optional<Volume> is = after.filter(Volume::exists);
        scheduled =
                is.flatMap(volume -> volume.lifecycle().schedule()).isPresent()
                        ? old.scheduled.plus(id)
                        : old.scheduled.minus(id);
        doubted = is.flatMap(Doubt::of).isPresent() ? old.doubted.plus(id) : old.doubted.minus(id);
        striped =
                is.filter(volume -> volume.stripes() > 1).isPresent()
                        ? old.striped.plus(id)
                        : old.striped.minus(id);
        existing = old.existing - (was.isPresent() ? 1 : 0) + (is.isPresent() ? 1 : 0);
        existingBytes =
                old.existingBytes
                        - was.map(Volume::sizeBytes).orElse(0L)
                        + is.map(Volume::sizeBytes).orElse(0L);
        useOfProjects = addUse(addUse(old.useOfProjects, before, -1), after, 1);
        boolean sameSlots = before.map(Volume::slots).equals(after.map(Volume::slots));
        int had = before.map(volume -> volume.snapshots().size()).orElse(0);
        int has = after.map(volume -> volume.snapshots().size()).orElse(0);
        snapshotCount = old.snapshotCount + has - had;
        countsOfGroups =
                sameSlots
                        ? addCount(old.countsOfGroups, after, 0, has - had)
                        : addCount(addCount(old.countsOfGroups, before, -1, -had), after, 1, has);
        slotsOfGroups =
                sameSlots
                        ? old.slotsOfGroups
                        : addSlots(addSlots(old.slotsOfGroups, before, -1), after, 1);
        provisionedInGroups =
                sameSlots && before.map(Volume::sizeBytes).equals(after.map(Volume::sizeBytes))
                        ? old.provisionedInGroups
                        : addProvisioned(
                                addProvisioned(old.provisionedInGroups, before, -1), after, 1);
        bytesOfGroups = addBytes(addBytes(old.bytesOfGroups, before, -1), after, 1);
        bytesOfProjects = addToProject(addToProject(old.bytesOfProjects, before, -1), after, 1);
    }

    public static VolumeTable of(Map<VolumeId, Volume> all) {
        if (all instanceof VolumeTable table) {
            return table;
        }
        VolumeTable table = EMPTY;
        for (Volume volume : all.values()) {
            table = table.with(volume);
        }
        return table;
    }

    @Override
    VolumeId key(long number) {
        return new VolumeId(number);
    }

    @Override
    public Volume get(Object key) {
        return Objects.requireNonNull(key) instanceof VolumeId id ? rows.get(id.value()) : null;
    }

    public Optional<Volume> find(VolumeId id) {
        return Optional.ofNullable(get(id));
    }

    public VolumeTable with(Volume volume) {
        return new VolumeTable(this, volume.id(), Optional.of(volume));
    }

    public VolumeTable without(VolumeId id) {
        return new VolumeTable(this, id, Optional.empty());
    }

    /** All of that name, those in the trash and those that are being deleted too. */
    public Stream<Volume> named(String name) {
        return byName.at(name).stream().map(this::get);
    }

    /** The one that {@link Volume#hasItsName}. */
    public Optional<Volume> holderOf(String name) {
        return named(name).filter(Volume::hasItsName).findFirst();
    }

    /** All from that name on, in the order of name and id. */
    public Stream<Volume> byNameFrom(String name) {
        return byName.from(name).map(this::get);
    }

    Stream<Volume> clonesOf(VolumeId parent) {
        return byParent.at(parent).stream().map(this::get);
    }

    /** Those that have a {@link Volume#sealing}, in the order of their ids. */
    public Stream<Volume> beingSealed() {
        return beingSealed.stream().map(this::get);
    }

    /** Those that exist and have a schedule, in the order of their ids. */
    public Stream<Volume> scheduled() {
        return scheduled.stream().map(this::get);
    }

    /** Those that exist and wait for a person to accept them, in the order of their ids. */
    public Stream<Volume> doubted() {
        return doubted.stream().map(this::get);
    }

    /** Those that exist and ask for more than one stripe, in the order of their ids. */
    public Stream<Volume> striped() {
        return striped.stream().map(this::get);
    }

    /** Those that have clones, in the order of their ids. */
    public Stream<Volume> parents() {
        return byParent.volumes().keySet().stream().flatMap(id -> find(id).stream());
    }

    /** How many exist; see {@link Volume#exists}. */
    public int existing() {
        return existing;
    }

    /** The sum of the sizes of those that exist. */
    public long existingBytes() {
        return existingBytes;
    }

    public Project.Use useOf(String project) {
        return useOfProjects.getOrDefault(project, Project.Use.NONE);
    }

    /**
     * The size of all that a project has deleted and that stays: volumes in the trash, and
     * snapshots that clones read from.
     */
    public long trashBytesOf(String project) {
        return withTrash.at(project).stream().map(this::get).mapToLong(this::trashBytesIn).sum();
    }

    /** The part of {@link #trashBytesOf} that is the size of volumes which can be restored. */
    public long restorableBytesOf(String project) {
        return withTrash.at(project).stream()
                .map(this::get)
                .filter(
                        volume ->
                                volume.lifecycle()
                                        .trashed()
                                        .filter(trashed -> trashed.keepMs() > 0)
                                        .isPresent())
                .mapToLong(Volume::sizeBytes)
                .sum();
    }

    /** One volume's part of {@link #trashBytesOf}. */
    public long trashBytesIn(Volume volume) {
        if (!withTrash.at(volume.project()).contains(volume.id())) {
            return 0;
        }
        Set<Long> cloned =
                clonesOf(volume.id())
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .map(clone -> clone.origin().orElseThrow().snapshot())
                        .collect(Collectors.toSet());
        long forClones = 0;
        // Shrinking a volume frees nothing that its snapshots hold.
        long largest = volume.sizeBytes();
        for (Snapshot snapshot : volume.snapshots()) {
            if (snapshot.visible()) {
                largest = Math.max(largest, snapshot.sizeBytes());
            } else if (cloned.contains(snapshot.id())) {
                forClones += snapshot.sizeBytes();
            }
        }
        boolean stays =
                volume.lifecycle()
                        .trashed()
                        .filter(
                                trashed ->
                                        trashed.keepMs() > 0
                                                || !cloned.isEmpty()
                                                || volume.keepsSnapshots())
                        .isPresent();
        return forClones + (stays ? largest : 0);
    }

    private static Set<String> projectOfTrash(Optional<Volume> volume) {
        return volume.filter(known -> known.state() != Volume.State.DELETING)
                .filter(
                        known ->
                                !known.exists()
                                        || !known.snapshots().stream().allMatch(Snapshot::visible))
                .map(known -> Set.of(known.project()))
                .orElse(Set.of());
    }

    /** How many slots of volumes lie in a group. */
    public int slotsIn(PlacementGroupId group) {
        return slotsOfGroups.getOrDefault(group, 0);
    }

    /** What the slots in a group hold if their volumes fill up. */
    public long provisionedBytesIn(PlacementGroupId group) {
        return provisionedInGroups.getOrDefault(group, 0L);
    }

    /** Of the volumes that have a slot in a group. */
    public Count countIn(PlacementGroupId group) {
        return countsOfGroups.getOrDefault(group, Count.NONE);
    }

    /** Of all volumes, as {@link Count} counts them. */
    public long snapshotCount() {
        return snapshotCount;
    }

    Map<PlacementGroupId, Long> bytesByFirstGroup() {
        return bytesOfGroups;
    }

    Map<PlacementGroupId, Long> bytesByFirstGroup(String project) {
        return bytesOfProjects.getOrDefault(project, TreePMap.empty());
    }

    private static Set<String> name(Optional<Volume> volume) {
        return volume.map(known -> Set.of(known.name())).orElse(Set.of());
    }

    private static Set<VolumeId> parent(Optional<Volume> volume) {
        return volume.flatMap(Volume::origin)
                .map(origin -> Set.of(origin.volume()))
                .orElse(Set.of());
    }

    private static TreePMap<String, Project.Use> addUse(
            TreePMap<String, Project.Use> sums, Optional<Volume> volume, int sign) {
        if (volume.filter(Volume::hasItsName).isEmpty()) {
            return sums;
        }
        String project = volume.get().project();
        Project.Use sum =
                sums.getOrDefault(project, Project.Use.NONE)
                        .plus(Project.Use.of(volume.get()), sign);
        return sum.equals(Project.Use.NONE) ? sums.minus(project) : sums.plus(project, sum);
    }

    private static TreePMap<PlacementGroupId, Integer> addSlots(
            TreePMap<PlacementGroupId, Integer> sums, Optional<Volume> volume, int sign) {
        TreePMap<PlacementGroupId, Integer> next = sums;
        for (PlacementGroupId group : volume.map(Volume::slots).orElse(List.of())) {
            next = next.plus(group, next.getOrDefault(group, 0) + sign);
        }
        return next;
    }

    private static TreePMap<PlacementGroupId, Long> addProvisioned(
            TreePMap<PlacementGroupId, Long> sums, Optional<Volume> volume, int sign) {
        if (volume.isEmpty()) {
            return sums;
        }
        long slotBytes = sign * volume.get().sizeBytes() / Slot.COUNT;
        TreePMap<PlacementGroupId, Long> next = sums;
        for (Map.Entry<PlacementGroupId, Integer> part : SlotBits.counts(volume.get()).entrySet()) {
            next =
                    next.plus(
                            part.getKey(),
                            next.getOrDefault(part.getKey(), 0L) + part.getValue() * slotBytes);
        }
        return next;
    }

    private static TreePMap<PlacementGroupId, Count> addCount(
            TreePMap<PlacementGroupId, Count> sums,
            Optional<Volume> volume,
            int volumes,
            int snapshots) {
        if (volume.isEmpty() || (volumes == 0 && snapshots == 0)) {
            return sums;
        }
        TreePMap<PlacementGroupId, Count> next = sums;
        for (PlacementGroupId group : Set.copyOf(volume.get().slots())) {
            Count sum = next.getOrDefault(group, Count.NONE);
            next = next.plus(group, new Count(sum.volumes + volumes, sum.snapshots + snapshots));
        }
        return next;
    }

    private static TreePMap<PlacementGroupId, Long> addBytes(
            TreePMap<PlacementGroupId, Long> sums, Optional<Volume> volume, int sign) {
        if (volume.isEmpty()) {
            return sums;
        }
        PlacementGroupId group = volume.get().slots().get(0);
        long sum = sums.getOrDefault(group, 0L) + sign * Project.Use.bytesOf(volume.get());
        return sum == 0 ? sums.minus(group) : sums.plus(group, sum);
    }

    private static TreePMap<String, TreePMap<PlacementGroupId, Long>> addToProject(
            TreePMap<String, TreePMap<PlacementGroupId, Long>> sums,
            Optional<Volume> volume,
            int sign) {
        if (volume.isEmpty()) {
            return sums;
        }
        String project = volume.get().project();
        TreePMap<PlacementGroupId, Long> next =
                addBytes(sums.getOrDefault(project, TreePMap.empty()), volume, sign);
        return next.isEmpty() ? sums.minus(project) : sums.plus(project, next);
    }
}
