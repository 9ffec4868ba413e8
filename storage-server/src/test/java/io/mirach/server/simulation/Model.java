package io.mirach.server.simulation;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.GroupRecovery;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.simulation.world.FakeRaft;
import io.mirach.server.simulation.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * What every volume and snapshot may contain, and which must exist. Guests tell it their writes. It
 * learns of snapshots, clones and rollbacks from the committed maps, so an order with an unknown
 * outcome costs no precision. A write's value is the time at which it began.
 */
final class Model {
    static final long MIN_BYTES = Volume.MIN_SIZE_BYTES;

    /** Guests use these blocks and the one after each: a pair spans two extents. */
    static final List<Integer> PAIRS = List.of(15, 47, 143, 239, 287, 495);

    private static final List<Integer> BLOCKS =
            PAIRS.stream().flatMap(first -> Stream.of(first, first + 1)).toList();

    /** The times between which a snapshot, or all of a set, was cut. */
    private static final class Cut {
        final List<Frozen> snapshots = new ArrayList<>();
        long from;
        long until = BlockHistory.OPEN;
    }

    /** The content of a snapshot. */
    final class Frozen {
        int deletions;
        private final Content volume;
        private final Cut cut;
        private final long id;
        private final Map<Integer, Long> seen = new TreeMap<>();
        private final Set<Integer> lost = new HashSet<>();
        private boolean promised;

        private Frozen(Content volume, Cut cut, long id) {
            this.volume = volume;
            this.cut = cut;
            this.id = id;
            cut.snapshots.add(this);
        }

        private boolean allows(int block, long value) {
            return volume.unknown
                    || lost.contains(block)
                    || (seen.getOrDefault(block, value) == value
                            && volume.history(block).allows(value, cut.from, cut.until));
        }

        void read(int block, long value) {
            check(block, value);
            if (!volume.unknown && !lost.contains(block)) {
                seen.put(block, value);
                // With this write, the cut has all that were acknowledged before it began.
                cut.from = Math.max(cut.from, Math.min(value, cut.until));
                cut.snapshots.forEach(each -> each.seen.forEach(each::check));
            }
        }

        private void check(int block, long value) {
            world.check(
                    allows(block, value),
                    () ->
                            "snapshot %d of %s, cut in %d..%d, has %d in block %d; read before: %s; history: %s"
                                    .formatted(
                                            id,
                                            volume.last.name(),
                                            cut.from,
                                            cut.until,
                                            value,
                                            block,
                                            seen,
                                            volume.history(block)));
        }
    }

    /** The content of a volume. */
    final class Content {
        // Orders that may have taken effect.
        int deletions;
        int deletionsWithSnapshots;
        final Map<Long, Frozen> snapshots = new TreeMap<>();
        private final Map<Integer, BlockHistory> blocks = new HashMap<>();
        private final NavigableMap<Long, List<BlockHistory.Write>> writesByEpoch = new TreeMap<>();
        private Volume last;
        private long changedAtIndex;
        private long newestWriter;
        private boolean promised;
        // A recovery of the meta group lost or took back an order for it.
        private boolean unknown;

        private BlockHistory history(int block) {
            return blocks.computeIfAbsent(block, any -> new BlockHistory());
        }

        private void set(String what, int block, LongPredicate values) {
            history(block).begin(what, values, tick()).acknowledged(tick());
        }

        private void copy(Frozen source) {
            // Only a volume that is unknown can have a snapshot that the model lacks.
            BLOCKS.forEach(
                    block ->
                            set(
                                    "copy",
                                    block,
                                    value -> source == null || source.allows(block, value)));
        }

        BlockHistory.Write write(Epoch epoch, int block, long value) {
            BlockHistory.Write write =
                    history(block).begin("write " + value, found -> found == value, tick());
            writesByEpoch.computeIfAbsent(epoch.value(), any -> new ArrayList<>()).add(write);
            return write;
        }

        void read(int block, long value, long from) {
            world.check(
                    history(block).read(value, from, tick()) || unknown,
                    () ->
                            "block "
                                    + block
                                    + " of "
                                    + last.name()
                                    + " is wrong at the end of "
                                    + history(block));
        }

        void attached(Epoch writer) {
            newestWriter = Math.max(newestWriter, writer.value());
            writesByEpoch
                    .headMap(newestWriter)
                    .values()
                    .forEach(writes -> writes.forEach(write -> write.fenced(tick())));
            writesByEpoch.headMap(newestWriter).clear();
        }

        boolean isFenced(Epoch epoch) {
            return epoch.value() < newestWriter;
        }
    }

    private final World world;
    private final FakeRaft raft;
    private final Map<VolumeId, Content> volumes = new TreeMap<>();
    private final Map<Long, Cut> cuts = new HashMap<>();
    private MetaState state = MetaState.EMPTY;
    private long time;

    Model(World world, FakeRaft raft) {
        this.world = world;
        this.raft = raft;
    }

    long tick() {
        return ++time;
    }

    MetaState state() {
        return state;
    }

    Content of(Volume volume) {
        return volumes.get(volume.id());
    }

    void follow(MetaState next, long index) {
        if (next.image().isEmpty()) {
            return;
        }
        ClusterImage map = next.image().get();
        ClusterImage before = state.image().orElse(map);
        if (map.version() < before.version()) {
            return;
        }
        state = next;
        if (!map.metaGroupId().equals(before.metaGroupId())) {
            metaRecovered(raft.group(map.metaGroupId()).orElseThrow().baseIndex());
        }
        map.volumes().values().forEach(volume -> follow(volume, index));
        for (PlacementGroup group : map.placementGroups().values()) {
            PlacementGroup old = before.placementGroups().getOrDefault(group.id(), group);
            if (!old.raftGroupId().equals(group.raftGroupId())) {
                groupRecovered(group);
            }
        }
        volumes.values()
                .forEach(content -> checkKept(content, map.volumes().find(content.last.id())));
    }

    private void follow(Volume volume, long index) {
        Content content = volumes.get(volume.id());
        if (content == null) {
            content = created(volume);
        } else if (volume.equals(content.last)) {
            return;
        }
        Volume before = content.last;
        content.last = volume;
        content.changedAtIndex = index;
        if (content.unknown) {
            return;
        }
        for (int block : BLOCKS) {
            if (volume.sizeBytes() < before.sizeBytes()
                    && (long) block * Block.BYTES >= volume.sizeBytes()) {
                content.set("shrink", block, value -> value == BlockHistory.ZEROES);
            }
        }
        if (!volume.sealing().equals(before.sealing())) {
            if (before.sealing().isPresent()) {
                content.snapshots.get(before.sealing().get().snapshot()).cut.until = tick();
            }
            if (volume.sealing().isPresent()) {
                sealing(content, volume.sealing().get());
            }
        }
    }

    private Content created(Volume volume) {
        Content content = new Content();
        content.last = volume;
        volumes.put(volume.id(), content);
        BLOCKS.forEach(
                block -> content.set("create", block, value -> value == BlockHistory.ZEROES));
        volume.origin()
                .ifPresent(
                        origin ->
                                content.copy(
                                        volumes.get(origin.volume())
                                                .snapshots
                                                .get(
                                                        origin.source() == Origin.HEAD
                                                                ? origin.snapshot()
                                                                : origin.source())));
        return content;
    }

    private void sealing(Content content, Sealing seal) {
        long id = seal.snapshot();
        Cut cut =
                cuts.computeIfAbsent(
                        content.last.snapshot(id).flatMap(Snapshot::set).orElse(id),
                        any -> new Cut());
        cut.from = tick();
        cut.until = BlockHistory.OPEN;
        content.snapshots.put(id, new Frozen(content, cut, id));
        seal.base().ifPresent(base -> content.copy(content.snapshots.get(base.snapshot())));
    }

    private void metaRecovered(long survivedIndex) {
        for (Content content : volumes.values()) {
            content.unknown |= content.changedAtIndex > survivedIndex || Rest.isBusy(content.last);
            content.changedAtIndex = 0;
        }
    }

    /** Only a survivor that lacks entries excuses a loss, and only in its group. */
    private void groupRecovered(PlacementGroup group) {
        GroupRecovery recovery = group.recovery().orElseThrow();
        if (!recovery.beginsEmpty()
                && raft.group(recovery.source())
                        .filter(
                                old ->
                                        old.lastIndexOn(recovery.survivor().dataDir())
                                                == old.lastIndex())
                        .isPresent()) {
            return;
        }
        world.trace(group.id() + " has lost entries");
        for (Content content : volumes.values()) {
            for (int block : BLOCKS) {
                if (content.last
                        .placementGroupOfExtent(
                                (long) block * Block.BYTES / content.last.extentBytes())
                        .equals(group.id())) {
                    content.set("loss", block, any -> true);
                    content.snapshots.values().forEach(snapshot -> snapshot.lost.add(block));
                }
            }
        }
    }

    /** What was once ready stays until somebody deletes it. */
    private void checkKept(Content content, Optional<Volume> now) {
        if (content.unknown) {
            return;
        }
        content.promised |= content.last.state() == Volume.State.AVAILABLE;
        world.check(
                !content.promised
                        || content.deletions > 0
                        || now.filter(Volume::exists).isPresent(),
                () -> "volume " + content.last.name() + " is gone, and nobody deleted it");
        content.snapshots.forEach(
                (id, snapshot) -> {
                    boolean usable =
                            now.filter(Volume::hasItsName)
                                    .flatMap(volume -> volume.snapshot(id))
                                    .filter(
                                            found ->
                                                    found.state() == Snapshot.State.READY
                                                            && !found.scheduled())
                                    .isPresent();
                    // A recovery takes deletions back, until the groups say which have happened.
                    snapshot.promised |=
                            usable && state.recovery().map(MetaRecovery::stockTaken).orElse(true);
                    world.check(
                            usable
                                    || !snapshot.promised
                                    || snapshot.deletions + content.deletionsWithSnapshots > 0,
                            () ->
                                    "snapshot "
                                            + id
                                            + " of "
                                            + content.last.name()
                                            + " is gone, and nobody deleted it");
                });
    }
}
