package io.mirach.server.chunk;

import io.mirach.model.LayerId;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.store.format.AdmissionRecord;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.LayerWork;
import io.mirach.server.store.format.SlotState;
import io.mirach.server.store.format.SnapshotRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.StoredTables;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/**
 * The volumes, layers, snapshots and admissions of a placement group at one log position.
 * Immutable, so that readers check against one state while the next is being made. A question or a
 * change costs what the volumes have that it concerns, however many others there are.
 */
public final class GroupTables {
    private final PMap<VolumeId, VolumeState> volumes;
    private final LayerIndexes indexes;
    // The few volumes whose phase holds layers.
    private final TreePSet<VolumeId> holding;

    private GroupTables(
            PMap<VolumeId, VolumeState> volumes, LayerIndexes indexes, TreePSet<VolumeId> holding) {
        this.holding = holding;
        this.volumes = volumes;
        this.indexes = indexes;
    }

    static GroupTables of(StoredTables stored) {
        Map<VolumeId, List<LayerRecord>> layers =
                stored.layers().stream().collect(Collectors.groupingBy(LayerRecord::volume));
        Map<VolumeId, List<SnapshotRecord>> snapshots =
                stored.snapshots().stream().collect(Collectors.groupingBy(SnapshotRecord::volume));
        GroupTables tables =
                new GroupTables(
                        TreePMap.<VolumeId, VolumeState>empty(),
                        LayerIndexes.EMPTY,
                        TreePSet.empty());
        for (VolumeRecord volume : stored.volumes()) {
            VolumeId id = volume.volume();
            Map<Long, LayerId> named =
                    snapshots.getOrDefault(id, List.of()).stream()
                            .collect(
                                    Collectors.toMap(
                                            SnapshotRecord::snapshotId, SnapshotRecord::layer));
            tables =
                    tables.put(VolumeState.of(volume))
                            .edited(
                                    id,
                                    none ->
                                            VolumeLayers.of(
                                                    id, layers.getOrDefault(id, List.of()), named));
        }
        for (AdmissionRecord admission : stored.admissions()) {
            tables = tables.with(admission);
        }
        return tables.withChains(tables.volumes.keySet());
    }

    public Optional<VolumeState> volume(VolumeId volume) {
        return Optional.ofNullable(volumes.get(volume));
    }

    Collection<VolumeState> volumes() {
        return volumes.values();
    }

    public Optional<LayerRecord> layer(LayerId layer) {
        return ownerOf(layer).flatMap(owner -> owner.layers().layer(layer));
    }

    private Optional<VolumeState> ownerOf(LayerId layer) {
        return found(indexes.owners(), layer.value()).findFirst();
    }

    private Stream<VolumeState> found(PairSet index, long key) {
        return Arrays.stream(index.valuesOf(key)).mapToObj(VolumeId::new).map(volumes::get);
    }

    /** Whether {@code layer} may be named as the head of {@code state}'s volume. */
    ErrorCode checkHead(VolumeState state, LayerId layer) {
        if (state.volume().head().equals(layer)) {
            return ErrorCode.OK;
        }
        LayerRecord known = layer(layer).orElse(null);
        // One that is older and not there was a head, and was merged with another since.
        boolean wasHead =
                known == null
                        ? layer.compareTo(state.volume().head()) < 0
                        : known.volume().equals(state.volume().volume());
        return wasHead ? ErrorCode.STALE_LAYER : ErrorCode.UNKNOWN_LAYER;
    }

    /**
     * The layers that a snapshot is read from, newest first; empty if there is no such snapshot.
     *
     * @param snapshot the layer that was sealed for it. What it held may be in another one by now.
     */
    Optional<List<LayerId>> snapshotChain(VolumeState state, LayerId snapshot) {
        return state.layers().holderOf(snapshot.value()).map(layer -> chainOf(state, layer));
    }

    /** The layer that holds a snapshot, of whatever volume: their ids are unique in the cluster. */
    Optional<LayerId> layerOfSnapshot(long snapshot) {
        return Stream.concat(
                        found(indexes.owners(), snapshot),
                        found(indexes.movedSnapshots(), snapshot))
                .flatMap(state -> state.layers().holderOf(snapshot).stream())
                .findFirst();
    }

    /** A layer that is known, and its older ones, newest first. */
    List<LayerId> chainOf(LayerId layer) {
        return chainOf(ownerOf(layer).orElseThrow(() -> broken(layer)), layer);
    }

    private LayerChain chainOf(VolumeState owner, LayerId layer) {
        return owner.chain().from(layer).orElseGet(() -> walk(owner, layer));
    }

    /** The layers that rest on one. */
    List<LayerId> childrenOf(LayerId layer) {
        return Stream.concat(ownerOf(layer).stream(), found(indexes.clones(), layer.value()))
                .flatMapToLong(state -> state.layers().childrenOf(layer))
                .sorted()
                .mapToObj(LayerId::new)
                .toList();
    }

    /** The ids of the snapshots whose content a layer holds. */
    List<Long> snapshotsOf(LayerRecord layer) {
        VolumeState state = volumes.get(layer.volume());
        return state == null
                ? List.of()
                : state.layers().snapshotsOf(layer.layer()).boxed().toList();
    }

    /** Whether nobody can ask for a layer any more, but by what rests on it. */
    boolean isUnwanted(LayerRecord layer) {
        return layer.sealed() && snapshotsOf(layer).isEmpty();
    }

    /**
     * The layers that nobody can ask for any more, or with which something is under way; ascending.
     */
    public List<LayerId> unsettled() {
        List<LayerId> layers = new ArrayList<>();
        indexes.unsettled().forEach((layer, volume) -> layers.add(new LayerId(layer)));
        return layers;
    }

    /** Whether something is under way with a layer's blocks; of a merge, with either of both. */
    boolean isBusy(LayerRecord layer) {
        return layer.work().isPresent()
                || layer.parent()
                        .flatMap(this::layer)
                        .flatMap(LayerRecord::work)
                        .filter(LayerWork::isMerge)
                        .isPresent();
    }

    /** The layer of a volume that rests on another volume's, if it is a clone. */
    Optional<LayerRecord> tiedLayer(VolumeId volume) {
        VolumeLayers own = own(volume);
        return own.all()
                .filter(
                        layer ->
                                layer.parent()
                                        .filter(parent -> own.layer(parent).isEmpty())
                                        .isPresent())
                .findFirst();
    }

    int blocksPerExtent(LayerRecord layer) {
        return volumes.get(layer.volume()).volume().blocksPerExtent();
    }

    /** The layers that a snapshot of any volume rests on, newest first; UNKNOWN_LAYER if none. */
    List<LayerId> chainOfSnapshot(LayerId snapshot) {
        return layerOfSnapshot(snapshot.value())
                .map(this::chainOf)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.UNKNOWN_LAYER, "no snapshot is " + snapshot));
    }

    /** The layers that belong to a volume, without its parents'. */
    public List<LayerId> layersOf(VolumeId volume) {
        return own(volume).all().map(LayerRecord::layer).toList();
    }

    private VolumeLayers own(VolumeId volume) {
        return volume(volume).map(VolumeState::layers).orElseGet(() -> VolumeLayers.none(volume));
    }

    /** Whether another volume's chain goes through a layer of this one. */
    boolean hasClones(VolumeId volume) {
        return clonesOf(volume).findAny().isPresent();
    }

    private Stream<VolumeId> clonesOf(VolumeId volume) {
        return Arrays.stream(own(volume).ids())
                .flatMap(layer -> Arrays.stream(indexes.clones().valuesOf(layer)))
                .mapToObj(VolumeId::new);
    }

    /** A volume, its clones, and theirs. */
    public NavigableSet<VolumeId> descent(VolumeId volume) {
        NavigableSet<VolumeId> all = new TreeSet<>(Set.of(volume));
        Deque<VolumeId> left = new ArrayDeque<>(all);
        while (!left.isEmpty()) {
            clonesOf(left.remove()).filter(all::add).forEach(left::add);
        }
        return all;
    }

    /** The volumes that rest on no other. */
    public Stream<VolumeId> roots() {
        return volumes.keySet().stream().filter(volume -> parentOf(volume).isEmpty());
    }

    Optional<VolumeId> parentOf(VolumeId volume) {
        return Arrays.stream(own(volume).foreignParents())
                .mapToObj(LayerId::new)
                .flatMap(layer -> ownerOf(layer).stream())
                .map(state -> state.volume().volume())
                .findFirst();
    }

    /**
     * The state of the nearest volume below one that may have blocks of slots that are not served.
     */
    Optional<SlotState> keptBelow(VolumeId volume) {
        return parentOf(volume)
                .flatMap(
                        parent ->
                                Optional.of(volumes.get(parent).volume().slots())
                                        .filter(slots -> slots.phase() == SlotState.Phase.KEPT)
                                        .or(() -> keptBelow(parent)));
    }

    /** The slots that a volume or any of its clones is served in. */
    public long servedIn(VolumeId volume) {
        return descent(volume).stream()
                .mapToLong(each -> volumes.get(each).volume().slotBits())
                .reduce(0, (one, other) -> one | other);
    }

    /** See {@link SlotState.Phase#holdsLayers}. */
    Set<VolumeId> holdingLayers() {
        return holding;
    }

    /** Whether a move keeps a volume's layers from being merged or flattened. */
    public boolean isHeld(VolumeId volume) {
        return !holding.isEmpty()
                && (holding.contains(volume) || parentOf(volume).filter(this::isHeld).isPresent());
    }

    /** With another snapshot of a volume that is known. */
    GroupTables with(SnapshotRecord snapshot) {
        return edited(snapshot.volume(), own -> own.with(snapshot));
    }

    /** With a volume's record and layers replaced or added. */
    GroupTables with(VolumeRecord volume, LayerRecord... changed) {
        GroupTables next =
                put(
                        volume(volume.volume())
                                .map(known -> known.with(volume))
                                .orElseGet(() -> VolumeState.of(volume)));
        for (LayerRecord layer : changed) {
            next = next.with(layer);
        }
        return next.withChains(Set.of(volume.volume()));
    }

    /** With other snapshots of a volume that is known. */
    GroupTables with(VolumeId volume, Map<Long, LayerId> snapshots) {
        return edited(volume, own -> own.withSnapshots(snapshots));
    }

    /** With a layer changed, but for its volume and what it rests on. */
    GroupTables with(LayerRecord changed) {
        return edited(changed.volume(), own -> own.with(changed));
    }

    /** With another admission of a volume that is known. */
    GroupTables with(AdmissionRecord admission) {
        return volume(admission.volume()).map(state -> put(state.with(admission))).orElse(this);
    }

    /** With a layer that rests on something else now. */
    GroupTables rechained(LayerRecord changed) {
        return with(changed).withChains(readersOf(changed.layer()));
    }

    /** Without a layer on which nothing rests. */
    GroupTables withoutLayer(LayerId layer) {
        return layer(layer)
                .map(known -> edited(known.volume(), own -> own.without(layer)))
                .orElse(this);
    }

    /** With a layer gone, and another one in its place under what rested on it or was named so. */
    GroupTables replaced(LayerId gone, LayerRecord successor) {
        GroupTables next = this;
        for (LayerId child : childrenOf(gone)) {
            next = next.with(layer(child).orElseThrow().withParent(Optional.of(successor.layer())));
        }
        Map<Long, LayerId> renamed = own(successor.volume()).snapshots();
        renamed.replaceAll((id, layer) -> layer.equals(gone) ? successor.layer() : layer);
        // The successor may have been another volume's.
        return next.withoutLayer(gone)
                .withoutLayer(successor.layer())
                .with(successor)
                .with(successor.volume(), renamed)
                .withChains(readersOf(gone));
    }

    GroupTables without(VolumeId volume) {
        return new GroupTables(
                volumes.minus(volume),
                indexes.changed(volume, own(volume), VolumeLayers.none(volume)),
                holding.minus(volume));
    }

    /** The volumes whose heads' chains go through a layer. */
    private List<VolumeId> readersOf(LayerId layer) {
        return descent(layer(layer).orElseThrow().volume()).stream()
                .filter(volume -> volumes.get(volume).chain().contains(layer))
                .toList();
    }

    /** With a state whose layers are as they were. */
    private GroupTables put(VolumeState state) {
        VolumeId id = state.volume().volume();
        return new GroupTables(
                volumes.plus(id, state),
                indexes,
                state.volume().slots().phase().holdsLayers()
                        ? holding.plus(id)
                        : holding.minus(id));
    }

    private GroupTables edited(VolumeId volume, UnaryOperator<VolumeLayers> change) {
        VolumeState state = volumes.get(volume);
        VolumeLayers after = change.apply(state.layers());
        return new GroupTables(
                volumes.plus(volume, state.with(after)),
                indexes.changed(volume, state.layers(), after),
                holding);
    }

    private GroupTables withChains(Collection<VolumeId> outdated) {
        GroupTables next = this;
        for (VolumeId volume : outdated) {
            VolumeState state = volumes.get(volume);
            next = next.put(state.with(walk(state, state.volume().head())));
        }
        return next;
    }

    private LayerChain walk(VolumeState owner, LayerId top) {
        LongStream.Builder chain = LongStream.builder();
        Set<LayerId> entered = new HashSet<>();
        Optional<LayerId> next = owner.layers().descend(top, chain);
        while (next.isPresent()) {
            LayerId layer = next.get();
            if (!entered.add(layer)) {
                throw broken(layer);
            }
            next = ownerOf(layer).orElseThrow(() -> broken(layer)).layers().descend(layer, chain);
        }
        return LayerChain.of(chain.build());
    }

    private static IllegalStateException broken(LayerId layer) {
        return new IllegalStateException("broken chain of layers at " + layer);
    }
}
