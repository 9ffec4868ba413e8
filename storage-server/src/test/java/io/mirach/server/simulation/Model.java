package io.mirach.server.simulation;

import io.mirach.model.Block;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Doubt;
import io.mirach.model.Epoch;
import io.mirach.model.GroupRecovery;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRecovery;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.simulation.world.FakeGroup;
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
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What every volume and snapshot may contain, and which must exist. Guests tell it their writes. It
 * learns of snapshots, clones and rollbacks from the committed maps, so an order with an unknown
 * outcome costs no precision. A write's value is the time at which it began.
 */
final class Model {
    static final long MIN_BYTES = Volume.MIN_SIZE_BYTES;
    private static final long NEVER = -1;
    // Other snapshots go by themselves: the scheduled ones.
    private static final Pattern ASKED_FOR = Pattern.compile("s\\d+");

    /** Guests use these blocks and the one after each: a pair spans two extents. */
    static final List<Integer> PAIRS = List.of(15, 47, 143, 239, 287, 495);

    /** Guests overwrite these blocks at random, so that segments need cleaning. */
    static final int FIRST_HOT = 64;

    static final int HOT_BLOCKS = 32;

    static final List<Integer> BLOCKS =
            Stream.concat(
                            PAIRS.stream().flatMap(first -> Stream.of(first, first + 1)),
                            IntStream.range(FIRST_HOT, FIRST_HOT + HOT_BLOCKS).boxed())
                    .toList();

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
        // By block, until when a recovery may have put one of its past values there.
        private final Map<Integer, Long> lostUntil = new HashMap<>();
        // What was read of those since. It must not change again.
        private final Map<Integer, Long> seenSinceLoss = new HashMap<>();
        // The last entries of the meta group and of the placement groups when it was sealed.
        private long sealedAtIndex = Long.MAX_VALUE;
        private final Map<PlacementGroupId, Long> sealedAtIndexOf = new HashMap<>();
        private boolean promised;

        private Frozen(Content volume, Cut cut, long id) {
            this.volume = volume;
            this.cut = cut;
            this.id = id;
            cut.snapshots.add(this);
        }

        private boolean allows(int block, long value) {
            return volume.had(block, value, lostUntil.getOrDefault(block, NEVER))
                    || (seen.getOrDefault(block, value) == value
                            && volume.history(block).allows(value, cut.from, cut.until));
        }

        private void lose(int block, long until) {
            lostUntil.merge(block, until, Math::max);
            seenSinceLoss.remove(block);
        }

        private boolean isExcused(int block) {
            return lostUntil.containsKey(block)
                    || (!seen.containsKey(block)
                            && volume.history(block).isExcused(cut.from, cut.until));
        }

        private void read(int block, long value, boolean mayBeOld) {
            tally.read(
                    isExcused(block)
                            && !seenSinceLoss.containsKey(block)
                            && volume.wasWritten(block));
            check(block, value);
            if (lostUntil.containsKey(block)) {
                long first = mayBeOld ? value : seenSinceLoss.computeIfAbsent(block, any -> value);
                world.check(
                        first == value,
                        () ->
                                "block %d of snapshot %d has changed from %d to %d"
                                        .formatted(block, id, first, value));
            } else {
                seen.put(block, value);
                // With this write, the cut has all that were acknowledged before it began.
                long from = Math.min(value, cut.until);
                if (from > cut.from) {
                    cut.from = from;
                    cut.snapshots.forEach(each -> each.seen.forEach(each::check));
                }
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
        // The groups whose recovery excuses nothing, since a move has a whole copy elsewhere.
        final Set<PlacementGroupId> outlasts = new HashSet<>();
        private final Map<Integer, BlockHistory> blocks = new HashMap<>();
        private final NavigableMap<Long, List<BlockHistory.Write>> writesByEpoch = new TreeMap<>();
        private Volume last;
        private long changedAtIndex;
        private long newestWriter;
        // When its last mark was accepted.
        private long acceptedNanos = -1;
        private boolean promised;
        // A recovery of the meta group lost or took back an order for it.
        private boolean unknown;
        // The cluster has not yet made up for those orders, so the model cannot follow them.
        private boolean unsettled;
        private Optional<Content> parent = Optional.empty();
        private final Map<Integer, Set<Long>> written = new HashMap<>();

        private BlockHistory history(int block) {
            return blocks.computeIfAbsent(block, any -> new BlockHistory());
        }

        private BlockHistory.Write set(String what, int block, LongPredicate values) {
            BlockHistory.Write write = history(block).begin(what, values, tick());
            write.acknowledged(tick());
            return write;
        }

        /**
         * Whether that is zeroes, or was written to the block before a time, here or in a parent.
         */
        private boolean had(int block, long value, long until) {
            return value < until
                    && (value == BlockHistory.ZEROES
                            || written.getOrDefault(block, Set.of()).contains(value)
                            || parent.filter(known -> known.had(block, value, until)).isPresent());
        }

        /** If not, even an excused read must find zeroes. */
        private boolean wasWritten(int block) {
            return written.containsKey(block)
                    || parent.filter(known -> known.wasWritten(block)).isPresent();
        }

        private boolean isQuiet(int block) {
            return quiet.include(last.id(), block, history(block));
        }

        private void lose(int block) {
            long now = tick();
            set("loss", block, value -> had(block, value, now)).excusing(() -> true);
        }

        private void copy(Frozen source) {
            BLOCKS.forEach(
                    block ->
                            set("copy", block, value -> source.allows(block, value))
                                    .excusing(() -> source.isExcused(block)));
        }

        /** Only after a recovery of the meta group can there be one that the model lacks. */
        private Frozen snapshot(long id) {
            if (snapshots.containsKey(id)) {
                return snapshots.get(id);
            }
            world.check(unknown, () -> last.name() + " never had the snapshot " + id);
            Frozen missed = new Frozen(this, new Cut(), id);
            BLOCKS.forEach(block -> missed.lose(block, BlockHistory.OPEN));
            return missed;
        }

        void readSnapshot(long id, int block, long value, boolean mayBeOld) {
            snapshot(id).read(block, value, mayBeOld);
        }

        BlockHistory.Write write(Epoch epoch, int block, long value) {
            BlockHistory.Write write =
                    history(block).begin("write " + value, found -> found == value, tick());
            written.computeIfAbsent(block, any -> new HashSet<>()).add(value);
            writesByEpoch.computeIfAbsent(epoch.value(), any -> new ArrayList<>()).add(write);
            return write;
        }

        void read(int block, long value, long from) {
            long until = tick();
            boolean mayBeAny = unsettled && !isQuiet(block);
            tally.read(wasWritten(block) && (mayBeAny || history(block).isExcused(from, until)));
            world.check(
                    mayBeAny ? had(block, value, until) : history(block).read(value, from, until),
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

        Optional<Doubt> doubt() {
            return Doubt.of(last);
        }

        boolean wasInDoubtSince(long nanos) {
            return doubt().isPresent() || acceptedNanos >= nanos;
        }

        boolean isFenced(Epoch epoch) {
            return epoch.value() < newestWriter;
        }
    }

    private final World world;
    private final FakeRaft raft;
    final Tally tally;
    private final Map<VolumeId, Content> volumes = new TreeMap<>();
    private final Map<Long, Cut> cuts = new HashMap<>();
    private final QuietBlocks quiet = new QuietBlocks();
    private final SlotHolders holders = new SlotHolders();
    private MetaState state = MetaState.EMPTY;
    // Then a recovery may have been ordered below the level that marks volumes.
    private boolean hadVolumesAtOlderLevel;
    private long time;

    Model(World world, FakeRaft raft, Tally tally) {
        this.tally = tally;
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

    /** Every replica has all entries now. */
    void atRest() {
        quiet.rest(state.image().orElseThrow(), raft, tick());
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
        MetaState earlier = state;
        state = next;
        quiet.follow(before, next);

        earlier.moves().underWay().values().stream()
                .filter(
                        move ->
                                SlotHolders.isOpen(move)
                                        && !next.moves().underWay().containsKey(move.root()))
                .forEach(move -> interrupted(before, move));
        if (!map.metaGroupId().equals(before.metaGroupId())) {
            holders.metaRecovered(earlier);
            metaRecovered(raft.group(map.metaGroupId()).orElseThrow().baseIndex());
        }
        map.volumes().values().forEach(volume -> follow(volume, index));
        hadVolumesAtOlderLevel |=
                next.level().inForce() < ClusterLevel.SAFE_DEFAULTS && !map.volumes().isEmpty();
        if (hasTakenStock() && earlier.recovery().filter(old -> !old.stockTaken()).isPresent()) {
            checkMarked(map, volume -> volume.id().value() < MetaGeneration.of(map.metaGroupId()));
        }
        if (hasTakenStock()) {
            holders.stockTaken();
            map.volumes().values().stream()
                    .filter(volume -> of(volume).unsettled && !Rest.isBusy(volume))
                    .forEach(volume -> settle(of(volume)));
        }
        for (PlacementGroup group : map.placementGroups().values()) {
            PlacementGroup old = before.placementGroups().getOrDefault(group.id(), group);
            if (!old.raftGroupId().equals(group.raftGroupId())) {
                groupRecovered(group);
                if (map.metaGroupId().equals(before.metaGroupId())) {
                    checkMarked(map, volume -> volume.slots().contains(group.id()));
                }
            }
        }
        volumes.values()
                .forEach(content -> checkKept(content, map.volumes().find(content.last.id())));
    }

    private void checkMarked(ClusterImage map, Predicate<Volume> recovered) {
        map.volumes().values().stream()
                .filter(recovered.and(Volume::exists))
                .forEach(
                        volume ->
                                world.check(
                                        hadVolumesAtOlderLevel || Doubt.of(volume).isPresent(),
                                        () -> "a recovery has not marked " + volume.name()));
    }

    private void follow(Volume volume, long index) {
        Content content = volumes.get(volume.id());
        if (content == null) {
            content = created(volume);
        } else if (volume.equals(content.last.withSlots(volume.slots()))) {
            // A move is no order that a recovery may lose.
            content.last = volume;
            return;
        }
        Volume before = content.last;
        content.last = volume;
        content.changedAtIndex = index;
        if (Doubt.of(before).isPresent() && content.doubt().isEmpty()) {
            content.acceptedNanos = world.now();
        }
        if (content.unsettled) {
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
                Frozen sealed = content.snapshots.get(before.sealing().get().snapshot());
                sealed.cut.until = tick();
                sealed.sealedAtIndex = index;
                for (PlacementGroup group :
                        state.image().orElseThrow().placementGroups().values()) {
                    raft.group(group.raftGroupId())
                            .filter(any -> group.state() == PlacementGroup.State.ACTIVE)
                            .ifPresent(
                                    log -> sealed.sealedAtIndexOf.put(group.id(), log.lastIndex()));
                }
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
                        origin -> {
                            Content parent = volumes.get(origin.volume());
                            content.parent = Optional.of(parent);
                            content.copy(
                                    parent.snapshot(
                                            origin.source() == Origin.HEAD
                                                    ? origin.snapshot()
                                                    : origin.source()));
                        });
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
        seal.base().ifPresent(base -> content.copy(content.snapshot(base.snapshot())));
    }

    /** The target may get the slots before all of its replicas have the snapshots. */
    private void interrupted(ClusterImage map, SlotMove move) {
        tally.stoppedMove();
        SlotMoves.family(map, move.root())
                .forEach(
                        volume ->
                                of(volume)
                                        .snapshots
                                        .values()
                                        .forEach(
                                                each ->
                                                        each.sealedAtIndexOf.remove(
                                                                move.target())));
    }

    private void metaRecovered(long survivedIndex) {
        for (Content content : volumes.values()) {
            boolean affected = content.changedAtIndex > survivedIndex || Rest.isBusy(content.last);
            content.unknown |= affected;
            content.unsettled |= affected;
            content.changedAtIndex = 0;
            for (Frozen snapshot : content.snapshots.values()) {
                if (affected
                        && (snapshot.sealedAtIndex > survivedIndex
                                || !Rest.isReady(content.last, snapshot.id))) {
                    BLOCKS.forEach(block -> snapshot.lose(block, BlockHistory.OPEN));
                }
                snapshot.sealedAtIndex = 0;
            }
        }
    }

    /** A recovery takes orders back, until the groups say which have happened. */
    boolean hasTakenStock() {
        return state.recovery().map(MetaRecovery::stockTaken).orElse(true);
    }

    /** From now on its writes, snapshots and rollbacks are checked again. */
    private void settle(Content content) {
        content.unsettled = false;
        BLOCKS.stream().filter(block -> !content.isQuiet(block)).forEach(content::lose);
    }

    /** Only a survivor that lacks entries excuses a loss, and only in its group. */
    private void groupRecovered(PlacementGroup group) {
        GroupRecovery recovery = group.recovery().orElseThrow();
        Optional<FakeGroup> old =
                raft.group(recovery.source()).filter(any -> !recovery.beginsEmpty());
        long survived = old.map(log -> log.lastIndexOn(recovery.survivor().dataDir())).orElse(-1L);
        if (old.filter(log -> log.lastIndex() == survived).isPresent()) {
            return;
        }
        world.trace(group.id() + " has lost entries");
        for (Content content : volumes.values()) {
            for (int block : BLOCKS) {
                if (holders.include(state, content.last.id(), block, group.id())
                        && !content.outlasts.contains(group.id())) {
                    if (!content.isQuiet(block)
                            || !quiet.survive(content.last.id(), block, group, survived)) {
                        content.lose(block);
                    }
                    content.snapshots.values().stream()
                            .filter(
                                    each ->
                                            old.isEmpty()
                                                    || each.sealedAtIndexOf.getOrDefault(
                                                                    group.id(), Long.MAX_VALUE)
                                                            > survived)
                            .forEach(each -> each.lose(block, tick()));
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
                                                            && ASKED_FOR
                                                                    .matcher(found.name())
                                                                    .matches())
                                    .isPresent();
                    snapshot.promised |= usable && hasTakenStock();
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
