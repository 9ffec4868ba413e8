package io.mirach.server.metadata;

import io.mirach.model.Base;
import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimits;
import io.mirach.model.LayerId;
import io.mirach.model.Lifecycle;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.SizeOrder;
import io.mirach.model.Slot;
import io.mirach.model.SlotBits;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotTree;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOptions;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMoves;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Makes the map's record of a volume fit its placement groups, after a recovery of the meta group.
 * Each group may be ahead of the map or behind it. The result is the newest state that any of them
 * knows. So telling all groups of it anew changes nothing where that state is, and brings the
 * others there. Pure.
 */
final class Adoption {
    private static final String FOUND = "recovered-";
    private static final String EMPTY = "empty-";

    private final ClusterImage image;
    private final MetaRecovery recovery;
    private final RecoveryCommand.AdoptVolume stock;
    private final long generation;
    private final List<String> findings = new ArrayList<>();

    Adoption(ClusterImage image, MetaRecovery recovery, RecoveryCommand.AdoptVolume stock) {
        this.image = image;
        this.recovery = recovery;
        this.stock = stock;
        this.generation = MetaGeneration.of(image.metaGroupId());
    }

    MetaTransition applyTo(MetaState state) {
        Optional<Volume> known = image.volumes().find(stock.volume());
        if (known.map(volume -> volume.state() == Volume.State.DELETING)
                .orElse(stock.held().isEmpty())) {
            return MetaTransition.unchanged(state);
        }
        if (known.isEmpty() && !state.moves().begun() && hasSlotsWithoutPlace()) {
            return MetaTransition.refuse(
                    state,
                    ErrorCode.CONFLICT,
                    "volume "
                            + stock.volume().value()
                            + " had slots in placement groups that the map has missed, and only a new"
                            + " group can take them: mirach pool set POOL --placement-groups N");
        }
        Volume adopted = withSize(withLayers(known.orElseGet(this::found)));
        boolean mayHaveMoved = state.moves().begun();
        Volume volume =
                withGapsTold(
                        withOrigin(
                                mayHaveMoved
                                        ? withServedSlots(withBegunFlatten(adopted))
                                        : adopted));
        ClusterImage next = ImageEdit.put(image, volume);
        if (!image.hasProject(volume.project()) && known.isEmpty()) {
            next =
                    ImageEdit.put(
                            next,
                            new Project(
                                    volume.project(),
                                    Project.Quota.NONE,
                                    Optional.of(next.version())));
        }
        SlotMoves moves = mayHaveMoved ? inOnePool(state.moves(), volume) : state.moves();
        MetaState noted = state.with(moves).with(noted(volume)).with(next, state.counters());
        MetaState keyed =
                VolumeKey.of(volume)
                        .filter(any -> known.isEmpty())
                        .map(key -> MasterKeyChanges.restored(noted, key, recovery.atMs()))
                        .orElse(noted);
        return AttachmentChanges.toAdmit(
                keyed, keyed.image().orElseThrow(), image.accessTo(volume.id()));
    }

    /** Else its groups would cut the tie behind the map's back, and refuse every move. */
    private Volume withBegunFlatten(Volume volume) {
        return stock.held().stream()
                        .anyMatch(held -> held.origin().filter(Origin::flattens).isPresent())
                ? volume.withOrigin(volume.origin().map(Origin::flattening))
                : volume;
    }

    /** A clone that no group has freed lies where its parent does. */
    private Volume withServedSlots(Volume volume) {
        Optional<Volume> parent =
                volume.origin().map(Origin::volume).flatMap(image.volumes()::find);
        if (parent.isPresent() && !isFreed()) {
            return volume.withSlots(parent.get().slots());
        }
        List<PlacementGroupId> slots = new ArrayList<>(volume.slots());
        stock.slotBits()
                .forEach(
                        (group, bits) ->
                                SlotBits.slots(bits).forEach(slot -> slots.set(slot, group)));
        return volume.withSlots(slots);
    }

    /** A change of pool that was under way is taken back. */
    private SlotMoves inOnePool(SlotMoves moves, Volume volume) {
        String pool = image.poolOf(volume);
        List<String> elsewhere =
                volume.slots().stream()
                        .map(group -> image.placementGroups().get(group).poolName())
                        .filter(other -> !other.equals(pool))
                        .toList();
        if (elsewhere.isEmpty() || volume.origin().isPresent()) {
            return moves.withoutPoolChange(volume.id());
        }
        findings.add("was moving between pools, and returns to pool " + pool);
        return moves.with(
                new PoolChange(
                        volume.id(),
                        elsewhere.get(0),
                        pool,
                        recovery.atMs(),
                        elsewhere.size(),
                        0,
                        true));
    }

    private boolean isFreed() {
        return stock.held().stream().anyMatch(held -> held.origin().isEmpty());
    }

    /** What an earlier copy of the command has found stays. */
    private MetaRecovery noted(Volume volume) {
        String key = Long.toString(volume.id().value());
        String before = recovery.findings().getOrDefault(key, "");
        findings.removeIf(before::contains);
        return findings.isEmpty()
                ? recovery
                : recovery.with(
                        ClusterImage.shared(recovery.findings())
                                .plus(
                                        key,
                                        (before.isEmpty() ? "" : before + "; ")
                                                + String.join("; ", findings)));
    }

    private Optional<HeldVolume> newest() {
        return stock.held().stream().max(Comparator.comparing(HeldVolume::head));
    }

    private Optional<Origin> heldOrigin() {
        return stock.held().stream()
                .flatMap(held -> held.origin().stream())
                .max(Comparator.comparingLong(Origin::snapshot));
    }

    /** As of its first layer. Its owner is unknown, so it gets a project that nobody has. */
    private Volume found() {
        HeldVolume held = newest().orElseThrow();
        findings.add("was not in the map");
        held.key()
                .ifPresent(
                        key ->
                                findings.add(
                                        "is encrypted with the master key of project "
                                                + key.project()));
        return new Volume(
                        stock.volume(),
                        freeName(FOUND + stock.volume().value(), image.volumes()::holderOf),
                        held.sizeBytes(),
                        held.extentBytes(),
                        slots(),
                        new LayerId(Collections.min(held.restsOn().keySet())),
                        Volume.State.CREATING,
                        recovery.atMs(),
                        VolumeKey.replace(VolumeOptions.DEFAULT, held.key()),
                        List.of(),
                        Optional.empty(),
                        IoLimits.NONE,
                        Optional.empty(),
                        Optional.empty(),
                        Lifecycle.NEW)
                .withOrigin(heldOrigin())
                .with(Lifecycle.NEW.with(new VolumeLabels(FOUND + generation, Map.of())))
                .revised(generation);
    }

    /**
     * A slot that nobody serves goes to a group without the volume: the others' slots are fixed.
     */
    private List<PlacementGroupId> slots() {
        Optional<Volume> parent = heldOrigin().map(Origin::volume).flatMap(image.volumes()::find);
        Set<String> pools =
                stock.slotBits().keySet().stream()
                        .map(group -> image.placementGroups().get(group).poolName())
                        .collect(Collectors.toSet());
        Optional<PlacementGroupId> spare =
                image.placementGroups().values().stream()
                        .filter(group -> lacksIt(group.id()))
                        .min(
                                Comparator.<PlacementGroup, Boolean>comparing(
                                                group -> !pools.contains(group.poolName()))
                                        .thenComparing(PlacementGroup::id))
                        .map(PlacementGroup::id);
        return IntStream.range(0, Slot.COUNT)
                .mapToObj(
                        slot ->
                                stock.slotBits().keySet().stream()
                                        .filter(
                                                group ->
                                                        (stock.slotBits().get(group) >>> slot & 1)
                                                                != 0)
                                        .sorted()
                                        .findFirst()
                                        .or(
                                                () ->
                                                        parent.map(its -> its.slots().get(slot))
                                                                .filter(this::lacksIt))
                                        .or(() -> spare)
                                        .orElseGet(
                                                () ->
                                                        Collections.min(
                                                                image.placementGroups().keySet())))
                .toList();
    }

    private boolean hasSlotsWithoutPlace() {
        long served = stock.slotBits().values().stream().reduce(0L, (one, other) -> one | other);
        return Long.bitCount(served) < Slot.COUNT
                && image.placementGroups().keySet().stream().noneMatch(this::lacksIt);
    }

    private boolean isServed(Volume volume, int slot) {
        return (stock.slotBits().getOrDefault(volume.slots().get(slot), 0L) >>> slot & 1) != 0;
    }

    private boolean lacksIt(PlacementGroupId group) {
        return !stock.slotBits().containsKey(group);
    }

    static String nameOfFound(Volume volume, long snapshot) {
        return freeName(FOUND + snapshot, volume::snapshotNamed);
    }

    private boolean isForgotten(long snapshot) {
        return stock.held().stream().anyMatch(held -> held.hasForgotten(snapshot));
    }

    private Volume withLayers(Volume known) {
        Volume volume = known;
        for (long layer :
                new TreeSet<>(newest().map(held -> held.restsOn().keySet()).orElse(Set.of()))) {
            if (layer > known.head().value() && !isForgotten(layer)) {
                volume = withHead(volume, new LayerId(layer));
            }
        }
        volume = volume.with(volume.tree().without(each -> isForgotten(each.id())));
        for (Snapshot snapshot : volume.snapshots()) {
            if (isForgotten(snapshot.id())) {
                volume = volume.withSnapshot(snapshot.in(Snapshot.State.DROPPED));
            }
        }
        tellSnapshots(
                "snapshots found: ",
                volume.snapshots().stream().filter(each -> known.snapshot(each.id()).isEmpty()));
        tellSnapshots(
                "snapshots that had been deleted: ",
                known.snapshots().stream().filter(each -> isForgotten(each.id())));
        if (findings.isEmpty() && !volume.head().equals(known.head())) {
            findings.add("may have been rolled back");
        }
        // Groups may have lost writes by a recovery of their own that the map has missed.
        return volume.withSnapshots(
                volume.snapshots().stream().map(Snapshot::withoutDigest).toList());
    }

    private void tellSnapshots(String what, Stream<Snapshot> snapshots) {
        List<String> names = snapshots.filter(Snapshot::visible).map(Snapshot::name).toList();
        if (!names.isEmpty()) {
            findings.add(what + String.join(", ", names));
        }
    }

    /**
     * Repeats a seal or rollback. Groups keep no sizes of snapshots, so it takes the largest known.
     */
    private Volume withHead(Volume volume, LayerId head) {
        long id = volume.head().value();
        long sizeBytes =
                stock.held().stream()
                        .mapToLong(HeldVolume::sizeBytes)
                        .reduce(volume.sizeBytes(), Math::max);
        List<Snapshot> snapshots = new ArrayList<>(volume.snapshots());
        snapshots.add(
                new Snapshot(
                                id,
                                nameOfFound(volume, id),
                                volume.head(),
                                sizeBytes,
                                Snapshot.State.READY,
                                recovery.atMs(),
                                Optional.empty(),
                                Protection.NONE,
                                false,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty())
                        .on(volume.headBase()));
        SnapshotTree tree =
                new SnapshotTree(snapshots, Optional.empty())
                        .without(each -> each.id() == id && isForgotten(id));
        Map<Long, Long> restsOn = newest().orElseThrow().restsOn();
        Optional<Long> below =
                firstKept(
                        Optional.of(restsOn.get(head.value())),
                        each -> Optional.ofNullable(restsOn.get(each)));
        if (below.isPresent() && !below.equals(firstKept(tree.underHead(), tree::under))) {
            findings.add(
                    "was rolled back to "
                            + tree.snapshots().stream()
                                    .filter(each -> each.id() == below.get())
                                    .map(Snapshot::name)
                                    .findFirst()
                                    .orElse("a snapshot"));
            tree = new SnapshotTree(tree.snapshots(), Optional.of(new Base(below.get(), head)));
        }
        return volume.with(head, tree, Optional.empty());
    }

    /** That snapshot, or the nearest below it that no group has forgotten. */
    private Optional<Long> firstKept(Optional<Long> from, Function<Long, Optional<Long>> under) {
        Optional<Long> at = from;
        while (at.filter(this::isForgotten).isPresent()) {
            at = at.flatMap(under);
        }
        return at;
    }

    /** Of equal versions the largest counts: a group that is still cutting has a smaller one. */
    private Volume withSize(Volume volume) {
        Lifecycle life = volume.lifecycle();
        // An order under way counts only if a group has it: see OpenOrders.
        long leastVersion =
                life.size().version() + (life.size().pendingBytes().isPresent() ? -1 : 1);
        long sizeBytes =
                stock.held().stream()
                        .filter(held -> held.sizeVersion() >= leastVersion)
                        .max(
                                Comparator.comparingLong(HeldVolume::sizeVersion)
                                        .thenComparingLong(HeldVolume::sizeBytes))
                        .map(HeldVolume::sizeBytes)
                        .orElse(volume.resized().sizeBytes());
        if (sizeBytes != volume.sizeBytes()) {
            findings.add("was resized to " + sizeBytes + " bytes");
        }
        return volume.with(
                        new Lifecycle(
                                new SizeOrder(generation, Optional.of(sizeBytes), false),
                                life.trashed(),
                                life.labels(),
                                life.schedule(),
                                life.revisedIn()))
                .resized();
    }

    /** If one group has freed a clone of its parent, that was ordered, and the others follow. */
    private Volume withOrigin(Volume volume) {
        boolean freed = isFreed();
        return volume.withOrigin(
                volume.origin()
                        .filter(
                                origin ->
                                        image.volumes()
                                                .find(origin.volume())
                                                .filter(
                                                        parent ->
                                                                parent.state()
                                                                                != Volume.State
                                                                                        .DELETING
                                                                        && parent.slots()
                                                                                .equals(
                                                                                        volume
                                                                                                .slots()))
                                                .flatMap(
                                                        parent ->
                                                                parent.snapshot(origin.snapshot()))
                                                .isPresent())
                        .map(origin -> freed ? origin.flattening() : origin));
    }

    /** One that no group holds was probably deleted. Nobody must get zeroes under its name. */
    private Volume withGapsTold(Volume volume) {
        List<String> lacking =
                SlotBits.slots(SlotBits.where(slot -> !isServed(volume, slot)))
                        .mapToObj(volume.slots()::get)
                        .distinct()
                        .sorted()
                        .map(PlacementGroupId::toString)
                        .toList();
        String name = EMPTY + volume.id().value();
        if (stock.held().isEmpty() && !volume.name().startsWith(name)) {
            findings.add(
                    "was named "
                            + volume.name()
                            + "; no placement group holds it, so it had been deleted or is lost");
            return volume.named(freeName(name, image.volumes()::holderOf));
        }
        if (!stock.held().isEmpty() && !lacking.isEmpty()) {
            findings.add("has lost what it had in " + String.join(", ", lacking));
        }
        return volume;
    }

    private static String freeName(String wanted, Function<String, Optional<?>> owner) {
        String name = wanted;
        for (int more = 2; owner.apply(name).isPresent(); more++) {
            name = wanted + "-" + more;
        }
        return name;
    }
}
