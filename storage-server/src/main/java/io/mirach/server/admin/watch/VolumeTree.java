package io.mirach.server.admin.watch;

import io.mirach.admin.watch.TreeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.cluster.StoredBytes;
import io.mirach.server.store.StoredShares;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Arranges a volume's snapshots and clones, with what nodes have counted. Any thread. */
final class VolumeTree {
    private static final int MAX_CLONES = 200;

    private final Volume volume;
    private final List<Volume> clones;

    /**
     * @param image as the caller may see it
     */
    VolumeTree(ClusterImage image, Volume volume) {
        this.volume = volume;
        this.clones =
                image.clonesOf(volume.id())
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .sorted(Comparator.comparing(Volume::name))
                        .toList();
    }

    List<Volume> shownClones() {
        return clones.subList(0, Math.min(MAX_CLONES, clones.size()));
    }

    TreeView view(StoredBytes counted) {
        Map<VolumeId, StoredShares> shares = new HashMap<>();
        Set<PlacementGroupId> groups = new HashSet<>();
        for (StoredBytes.OfGroup group : counted.groups()) {
            groups.add(group.group());
            group.volumes()
                    .forEach(
                            each -> shares.merge(each.volume(), each.shares(), StoredShares::plus));
        }
        Function<Volume, Optional<StoredShares>> sharesOf =
                one ->
                        groups.containsAll(one.slots())
                                ? Optional.of(shares.getOrDefault(one.id(), StoredShares.NONE))
                                : Optional.empty();
        Optional<StoredShares> own = sharesOf.apply(volume);
        SnapshotTree tree = volume.tree();
        List<TreeView.Entry> entries = new ArrayList<>();
        // What rests on a hidden snapshot is shown on the one below that.
        Map<Long, String> keys = new HashMap<>();
        for (Snapshot snapshot : volume.snapshots()) {
            Optional<String> parent = tree.under(snapshot.id()).map(keys::get);
            if (snapshot.visible()) {
                TreeView.Entry entry = entry(snapshot, parent, own);
                entries.add(entry);
                keys.put(snapshot.id(), entry.key());
            } else {
                parent.ifPresent(key -> keys.put(snapshot.id(), key));
            }
        }
        entries.add(
                entry(
                        TreeView.Kind.HEAD,
                        volume,
                        tree.underHead().map(keys::get),
                        own.map(StoredShares::headBytes)));
        for (Volume clone : shownClones()) {
            entries.add(
                    entry(
                            TreeView.Kind.CLONE,
                            clone,
                            clone.origin()
                                    .map(
                                            origin ->
                                                    keys.getOrDefault(
                                                            origin.source(),
                                                            keys.get(origin.snapshot()))),
                            sharesOf.apply(clone).map(StoredShares::totalBytes)));
        }
        StoredShares sums = own.orElse(StoredShares.NONE);
        return new TreeView(
                own.isPresent(),
                sums.totalBytes(),
                sums.sharedBytes(),
                sums.cloneBytes(),
                clones.size() - shownClones().size(),
                entries);
    }

    private static TreeView.Entry entry(
            Snapshot snapshot, Optional<String> parent, Optional<StoredShares> ofVolume) {
        return new TreeView.Entry(
                "snapshot-" + snapshot.id(),
                parent,
                TreeView.Kind.SNAPSHOT,
                snapshot.id(),
                snapshot.name(),
                snapshot.createdAtMs(),
                snapshot.sizeBytes(),
                ofVolume.map(shares -> shares.snapshotBytes().getOrDefault(snapshot.id(), 0L)),
                false,
                snapshot.scheduled(),
                snapshot.protection());
    }

    private static TreeView.Entry entry(
            TreeView.Kind kind, Volume volume, Optional<String> parent, Optional<Long> bytes) {
        return new TreeView.Entry(
                "volume-" + volume.id().value(),
                parent,
                kind,
                volume.id().value(),
                volume.name(),
                volume.createdAtMs(),
                volume.sizeBytes(),
                bytes,
                !volume.exists(),
                false,
                Protection.NONE);
    }
}
