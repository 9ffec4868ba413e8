package io.mirach.server.chunk;

import io.mirach.model.Block;
import io.mirach.model.LayerId;
import io.mirach.model.Slot;
import io.mirach.model.VolumeId;
import io.mirach.server.store.ChunkStore;
import io.mirach.server.store.StoredShares;
import io.mirach.server.store.format.LayerRecord;
import io.mirach.server.store.format.VolumeRecord;
import io.mirach.server.store.read.LayerTree;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Counts what each volume stores in one replica, and who reads it, by the extent records alone:
 * they are a few hundred bytes per 4 MiB. Exact for what does not change meanwhile. A running count
 * in the write path would be exact always, but costs each write and a scan at each start; this
 * costs only those who ask. Confined to one thread at a time; blocks on the disk.
 */
public final class StoredCount {
    /** Layers that rest on each other: of one volume, or of one and its clones. */
    private record Family(LayerTree tree, VolumeRecord root) {}

    /** Blocks of a volume's layers with the same readers. */
    private record Cell(VolumeId owner, int reader) {}

    private final ChunkStore store;
    private final GroupTables tables;
    private final Iterator<VolumeState> left;
    private final Map<VolumeId, StoredShares> shares = new HashMap<>();
    // All below of the volume that is being counted, and of its clones.
    private Readers readers = new Readers();
    private final Map<LayerId, VolumeId> owners = new HashMap<>();
    private final Deque<Family> families = new ArrayDeque<>();
    private final Map<Cell, Long> counted = new HashMap<>();
    private long nextExtent;
    private boolean servedOnly;

    StoredCount(ChunkStore store, GroupTables tables) {
        this.store = store;
        this.tables = tables;
        this.left = tables.volumes().iterator();
    }

    /**
     * Some volumes to count instead of all.
     *
     * @param byReaders whether it matters who reads their blocks. Then the parents of clones must
     *     be among them, and all other clones are walked too
     */
    public record Scope(Set<VolumeId> volumes, boolean byReaders) {}

    StoredCount(ChunkStore store, GroupTables tables, Scope scope) {
        this.store = store;
        this.tables = tables;
        List<VolumeState> states =
                scope.volumes().stream().flatMap(id -> tables.volume(id).stream()).toList();
        if (scope.byReaders()) {
            this.left = states.iterator();
        } else {
            this.left = Collections.emptyIterator();
            states.forEach(this::beginAlone);
        }
    }

    /** Leaves out the second copy that a move makes, so that all groups add up to the volume. */
    public StoredCount ofServedSlots() {
        servedOnly = true;
        return this;
    }

    /** Its readers may be any number of clones, so nobody is named as a reader. */
    private void beginAlone(VolumeState state) {
        VolumeId volume = state.volume().volume();
        shares.put(volume, StoredShares.NONE);
        List<LayerTree.Layer> own =
                state.layers()
                        .all()
                        .map(
                                layer ->
                                        new LayerTree.Layer(
                                                layer.layer(),
                                                OptionalInt.empty(),
                                                LayerTree.NOBODY))
                        .toList();
        own.forEach(layer -> owners.put(layer.layer(), volume));
        families.add(new Family(new LayerTree(own, readers::join), state.volume()));
    }

    /** Finds the families whose bottom layers are this volume's. */
    private void begin(VolumeState root) {
        shares.putIfAbsent(root.volume().volume(), StoredShares.NONE);
        List<LayerRecord> bottoms =
                root.layers().all().filter(layer -> layer.parent().isEmpty()).toList();
        if (bottoms.isEmpty()) {
            return;
        }
        Map<LayerId, Integer> readersOf = new HashMap<>();
        Map<LayerId, List<LayerRecord>> above = new HashMap<>();
        for (VolumeId volume : tables.descent(root.volume().volume())) {
            VolumeState state = tables.volume(volume).orElseThrow();
            readersOf.merge(state.volume().head(), readers.head(volume), readers::join);
            state.snapshots()
                    .forEach(
                            (id, layer) ->
                                    readersOf.merge(
                                            layer, readers.snapshot(volume, id), readers::join));
            for (LayerRecord layer : state.layers().all().toList()) {
                owners.put(layer.layer(), volume);
                layer.parent()
                        .ifPresent(
                                parent ->
                                        above.computeIfAbsent(parent, p -> new ArrayList<>())
                                                .add(layer));
            }
        }
        for (LayerRecord bottom : bottoms) {
            families.add(
                    new Family(
                            new LayerTree(newestFirst(bottom, above, readersOf), readers::join),
                            root.volume()));
        }
    }

    private void end() {
        Map<VolumeId, List<StoredShares>> parts = new HashMap<>();
        counted.forEach(
                (cell, blocks) ->
                        parts.computeIfAbsent(cell.owner(), owner -> new ArrayList<>())
                                .add(
                                        readers.shareOf(
                                                cell.owner(),
                                                cell.reader(),
                                                blocks * Block.BYTES)));
        parts.forEach(
                (owner, its) -> shares.merge(owner, StoredShares.sum(its), StoredShares::plus));
        counted.clear();
        owners.clear();
        readers = new Readers();
    }

    private static List<LayerTree.Layer> newestFirst(
            LayerRecord bottom,
            Map<LayerId, List<LayerRecord>> above,
            Map<LayerId, Integer> readersOf) {
        List<LayerRecord> oldestFirst = new ArrayList<>(List.of(bottom));
        for (int i = 0; i < oldestFirst.size(); i++) {
            oldestFirst.addAll(above.getOrDefault(oldestFirst.get(i).layer(), List.of()));
        }
        int last = oldestFirst.size() - 1;
        Map<LayerId, Integer> indexes = new HashMap<>();
        for (int i = 0; i <= last; i++) {
            indexes.put(oldestFirst.get(i).layer(), last - i);
        }
        List<LayerTree.Layer> layers = new ArrayList<>();
        for (int i = last; i >= 0; i--) {
            LayerRecord layer = oldestFirst.get(i);
            layers.add(
                    new LayerTree.Layer(
                            layer.layer(),
                            layer.parent()
                                    .map(parent -> OptionalInt.of(indexes.get(parent)))
                                    .orElse(OptionalInt.empty()),
                            readersOf.getOrDefault(layer.layer(), LayerTree.NOBODY)));
        }
        return layers;
    }

    /** Counts on; returns whether all is counted. */
    public boolean step(int maxExtents) {
        while (families.isEmpty() && left.hasNext()) {
            begin(left.next());
        }
        Family family = families.peek();
        if (family == null) {
            return true;
        }
        OptionalLong next =
                store.countReaders(
                        family.tree(),
                        family.root().blocksPerExtent(),
                        nextExtent,
                        maxExtents,
                        new LayerTree.Tally() {
                            @Override
                            public void add(LayerTree.Layer layer, int reader, long blocks) {
                                counted.merge(
                                        new Cell(owners.get(layer.layer()), reader),
                                        blocks,
                                        Long::sum);
                            }

                            @Override
                            public boolean takes(long extent) {
                                return !servedOnly || family.root().serves(Slot.ofExtent(extent));
                            }
                        });
        nextExtent = next.orElse(0);
        if (next.isEmpty()) {
            families.remove();
        }
        if (families.isEmpty()) {
            end();
        }
        return families.isEmpty() && !left.hasNext();
    }

    /** What all layers of a volume's own store; of every volume that the group knows. */
    public Map<VolumeId, StoredShares> shares() {
        return Map.copyOf(shares);
    }

    /** Numbers sets of readers as far as it matters who they are. */
    private static final class Readers {
        private enum Kind {
            /** The volume as it is now, perhaps with snapshots. */
            HEAD,
            SNAPSHOT,
            SNAPSHOTS,
            /** Of more than one volume. */
            VOLUMES
        }

        private record Set(Kind kind, Optional<VolumeId> volume, long snapshot) {}

        private final List<Set> sets = new ArrayList<>();
        private final Map<Set, Integer> numbers = new HashMap<>();

        Readers() {
            // The number of nobody.
            sets.add(new Set(Kind.VOLUMES, Optional.empty(), 0));
        }

        private int numberOf(Kind kind, Optional<VolumeId> volume, long snapshot) {
            return numbers.computeIfAbsent(
                    new Set(kind, volume, snapshot),
                    set -> {
                        sets.add(set);
                        return sets.size() - 1;
                    });
        }

        int head(VolumeId volume) {
            return numberOf(Kind.HEAD, Optional.of(volume), 0);
        }

        int snapshot(VolumeId volume, long id) {
            return numberOf(Kind.SNAPSHOT, Optional.of(volume), id);
        }

        int join(int one, int other) {
            Set a = sets.get(one);
            Set b = sets.get(other);
            if (!a.volume().equals(b.volume())) {
                return numberOf(Kind.VOLUMES, Optional.empty(), 0);
            }
            if (a.kind() == Kind.HEAD || b.kind() == Kind.HEAD) {
                return numberOf(Kind.HEAD, a.volume(), 0);
            }
            return a.equals(b) ? one : numberOf(Kind.SNAPSHOTS, a.volume(), 0);
        }

        StoredShares shareOf(VolumeId owner, int reader, long bytes) {
            if (reader == LayerTree.NOBODY) {
                return new StoredShares(0, Map.of(), 0, 0, bytes);
            }
            Set set = sets.get(reader);
            if (!set.volume().equals(Optional.of(owner))) {
                return new StoredShares(0, Map.of(), 0, bytes, 0);
            }
            return switch (set.kind()) {
                case HEAD -> new StoredShares(bytes, Map.of(), 0, 0, 0);
                case SNAPSHOT -> new StoredShares(0, Map.of(set.snapshot(), bytes), 0, 0, 0);
                case SNAPSHOTS -> new StoredShares(0, Map.of(), bytes, 0, 0);
                case VOLUMES -> throw new IllegalStateException("several volumes are " + owner);
            };
        }
    }
}
