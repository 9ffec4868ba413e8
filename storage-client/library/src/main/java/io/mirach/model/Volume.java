package io.mirach.model;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The user's block device.
 *
 * @param sizeBytes a multiple of 4 KiB
 * @param extentBytes bytes per extent, a power of two from 64 KiB to 16 MiB, fixed for life
 * @param slots the placement group of each of the 64 slots
 * @param head the writable layer
 * @param createdAtMs wall clock, milliseconds since 1970
 * @param options its plain settings
 * @param snapshots the oldest first; what they rest on is told by {@link #tree}. With those that
 *     were deleted or given up, as long as their layers are needed.
 * @param sealing at most one snapshot is being taken at a time
 * @param limits shared evenly by all that have it attached
 * @param headBase what the head rests on, if that is not the last snapshot
 * @param origin of a clone that still reads from its parent
 * @param lifecycle what else was decided on for it
 */
@JsonDeserialize(using = OptionsReader.class)
public record Volume(
        VolumeId id,
        String name,
        long sizeBytes,
        int extentBytes,
        List<PlacementGroupId> slots,
        LayerId head,
        State state,
        long createdAtMs,
        @JsonUnwrapped VolumeOptions options,
        List<Snapshot> snapshots,
        Optional<Sealing> sealing,
        IoLimits limits,
        Optional<Base> headBase,
        Optional<Origin> origin,
        Lifecycle lifecycle) {
    /** 4 MiB. */
    public static final int DEFAULT_EXTENT_BYTES = 4 << 20;

    public static final int MIN_EXTENT_BYTES = 64 << 10;
    public static final int MAX_EXTENT_BYTES = 16 << 20;

    public static final long MIN_SIZE_BYTES = 1L << 20;
    public static final long MAX_SIZE_BYTES = 1L << 50;

    /** Where a volume is in its life. */
    public enum State {
        /** Logged, not yet known to every placement group. */
        CREATING,
        AVAILABLE,
        /** Its name is free again; its blocks are being removed. */
        DELETING
    }

    public Volume {
        Objects.requireNonNull(options, "options");
        Objects.requireNonNull(id, "id");
        Objects.requireNonNull(head, "head");
        Objects.requireNonNull(state, "state");
        VolumeName.check(name);
        checkSize(sizeBytes);
        if (Integer.bitCount(extentBytes) != 1
                || extentBytes < MIN_EXTENT_BYTES
                || extentBytes > MAX_EXTENT_BYTES) {
            throw new IllegalArgumentException(
                    "extent size must be a power of two from 64 KiB to 16 MiB: " + extentBytes);
        }
        slots = List.copyOf(slots);
        if (slots.size() != Slot.COUNT) {
            throw new IllegalArgumentException("a volume has 64 slots: " + slots.size());
        }
        // Absent from what releases without snapshots have written.
        snapshots = snapshots == null ? List.of() : List.copyOf(snapshots);
        sealing = sealing == null ? Optional.empty() : sealing;
        // Likewise from those without limits.
        limits = limits == null ? IoLimits.NONE : limits;
        // Likewise from those without rollback and clones.
        headBase = headBase == null ? Optional.empty() : headBase;
        origin = origin == null ? Optional.empty() : origin;
        lifecycle = lifecycle == null ? Lifecycle.NEW : lifecycle;
    }

    public boolean strictReads() {
        return options.get(VolumeOption.STRICT_READS);
    }

    /** See {@link VolumeOption#STRIPES}. */
    public int stripes() {
        return options.get(VolumeOption.STRIPES);
    }

    /** Names this volume as of its last change of users or rollback. No other volume has it. */
    public String revision() {
        return id.value() + "." + lifecycle.revisedIn().orElse(0L);
    }

    public Volume revised(long mapVersion) {
        return with(lifecycle.revised(mapVersion));
    }

    public Volume inState(State next) {
        return edited(draft -> draft.state = next);
    }

    public Volume withStrictReads(boolean next) {
        return withOptions(options.with(VolumeOption.STRICT_READS, next));
    }

    public Volume withOptions(VolumeOptions next) {
        return edited(draft -> draft.options = next);
    }

    public Volume withLimits(IoLimits next) {
        return edited(draft -> draft.limits = next);
    }

    public Volume withOrigin(Optional<Origin> next) {
        return edited(draft -> draft.origin = next);
    }

    public Volume with(Lifecycle next) {
        return edited(draft -> draft.lifecycle = next);
    }

    /** With other snapshots, and another head. */
    public Volume with(LayerId newHead, SnapshotTree tree, Optional<Sealing> nowSealing) {
        return edited(
                draft -> {
                    draft.head = newHead;
                    draft.tree = tree;
                    draft.sealing = nowSealing;
                });
    }

    /** The same, each resting on the one before it. */
    public Volume with(LayerId newHead, List<Snapshot> newSnapshots, Optional<Sealing> nowSealing) {
        return with(newHead, new SnapshotTree(newSnapshots, Optional.empty()), nowSealing);
    }

    /** With other snapshots. */
    public Volume with(SnapshotTree tree) {
        return with(head, tree, sealing);
    }

    /** In other placement groups. */
    public Volume withSlots(List<PlacementGroupId> next) {
        return edited(draft -> draft.slots = next);
    }

    /** Under another name. */
    public Volume named(String newName) {
        return edited(draft -> draft.name = newName);
    }

    /**
     * Ordered to have another size. It may be used up to a larger one once all placement groups
     * know it, and no further than a smaller one from now on.
     *
     * @param reconnect see {@link SizeOrder#reconnect}
     */
    public Volume resizing(long newSizeBytes, boolean reconnect) {
        checkSize(newSizeBytes);
        return withSize(
                Math.min(sizeBytes, newSizeBytes), lifecycle.size().next(newSizeBytes, reconnect));
    }

    /** With the size that was ordered, which all placement groups know. */
    public Volume resized() {
        return withSize(lifecycle.size().pendingBytes().orElse(sizeBytes), lifecycle.size().done());
    }

    /** With the wish that clients connect anew for its size. */
    public Volume reconnecting() {
        return withSize(sizeBytes, lifecycle.size().reconnecting());
    }

    private Volume withSize(long newSizeBytes, SizeOrder order) {
        return edited(
                draft -> {
                    draft.sizeBytes = newSizeBytes;
                    draft.lifecycle = lifecycle.with(order);
                });
    }

    /** All of a volume that can change. */
    private static final class Draft {
        private String name;
        private List<PlacementGroupId> slots;
        private long sizeBytes;
        private LayerId head;
        private State state;
        private VolumeOptions options;
        private SnapshotTree tree;
        private Optional<Sealing> sealing;
        private IoLimits limits;
        private Optional<Origin> origin;
        private Lifecycle lifecycle;
    }

    private Volume edited(Consumer<Draft> change) {
        Draft draft = new Draft();
        draft.name = name;
        draft.slots = slots;
        draft.sizeBytes = sizeBytes;
        draft.head = head;
        draft.state = state;
        draft.options = options;
        draft.tree = tree();
        draft.sealing = sealing;
        draft.limits = limits;
        draft.origin = origin;
        draft.lifecycle = lifecycle;
        change.accept(draft);
        return new Volume(
                id,
                draft.name,
                draft.sizeBytes,
                extentBytes,
                draft.slots,
                draft.head,
                draft.state,
                createdAtMs,
                draft.options,
                draft.tree.snapshots(),
                draft.sealing,
                draft.limits,
                draft.tree.headBase(),
                draft.origin,
                draft.lifecycle);
    }

    /** With other snapshots, and nothing else changed. */
    public Volume withSnapshots(List<Snapshot> others) {
        return with(new SnapshotTree(others, headBase));
    }

    public String project() {
        return lifecycle.labels().project();
    }

    /** Whether it can be used, and has its name: neither is it being deleted nor in the trash. */
    public boolean exists() {
        return state != State.DELETING && lifecycle.trashed().isEmpty();
    }

    /** Whether it was deleted, and stays in the trash for snapshots that outlive it. */
    public boolean keepsSnapshots() {
        return state != State.DELETING
                && lifecycle.trashed().filter(Trashed::keepsSnapshots).isPresent()
                && snapshots.stream().anyMatch(Snapshot::visible);
    }

    /** Whether its name is taken. Kept snapshots go by it, and must not be mistaken for others. */
    public boolean hasItsName() {
        return exists() || keepsSnapshots();
    }

    /** Whether placement groups still have to take away what is beyond its end. */
    public boolean isShrinking() {
        return lifecycle.size().pendingBytes().filter(bytes -> bytes <= sizeBytes).isPresent();
    }

    /** What the snapshots and the head rest on. */
    public SnapshotTree tree() {
        return new SnapshotTree(snapshots, headBase);
    }

    /** Whether this is a clone that reads from that volume. */
    public boolean isCloneOf(VolumeId parent) {
        return origin.filter(o -> o.volume().equals(parent)).isPresent();
    }

    /** With a snapshot that it has, changed. */
    public Volume withSnapshot(Snapshot changed) {
        return withSnapshots(
                snapshots.stream().map(s -> s.id() == changed.id() ? changed : s).toList());
    }

    /** The one of that name that users know of. */
    public Optional<Snapshot> snapshotNamed(String snapshotName) {
        return snapshots.stream()
                .filter(s -> s.visible() && s.name().equals(snapshotName))
                .findFirst();
    }

    /** The one that is being taken, if any is. */
    public Optional<Snapshot> snapshotBeingTaken() {
        return sealing.flatMap(s -> snapshot(s.snapshot()))
                .filter(s -> s.state() == Snapshot.State.SEALING);
    }

    /** The set of which a snapshot of this volume is being taken, if one is. */
    public Optional<Long> setBeingTaken() {
        return snapshotBeingTaken().flatMap(Snapshot::set);
    }

    public Optional<Snapshot> snapshot(long snapshotId) {
        return snapshots.stream().filter(s -> s.id() == snapshotId).findFirst();
    }

    /**
     * The seals that lead from the volume's first layer to its head, in their order: what a
     * placement group that knows no more than the first layer has to do.
     */
    public List<Sealing> seals() {
        List<Sealing> seals = new ArrayList<>();
        for (int i = 0; i < snapshots.size(); i++) {
            Snapshot snapshot = snapshots.get(i);
            boolean last = i + 1 == snapshots.size();
            LayerId next = last ? head : snapshots.get(i + 1).layer();
            Optional<Base> base = last ? headBase : snapshots.get(i + 1).base();
            // The head itself is being sealed, and what comes above it is closed.
            if (!next.equals(snapshot.layer())) {
                seals.add(new Sealing(snapshot.id(), snapshot.layer(), next, base));
            }
        }
        return seals;
    }

    /** The oldest layer. */
    public LayerId firstLayer() {
        return snapshots.isEmpty() ? head : snapshots.get(0).layer();
    }

    public static void checkSize(long sizeBytes) {
        if (sizeBytes < MIN_SIZE_BYTES
                || sizeBytes > MAX_SIZE_BYTES
                || !Block.isAligned(sizeBytes)) {
            throw new IllegalArgumentException(
                    "volume size must be a multiple of 4 KiB from 1 MiB to 1 PiB: " + sizeBytes);
        }
    }

    /** The placement groups that hold a part of a range. */
    public Set<PlacementGroupId> placementGroupsOf(BlockRange range) {
        return SlotBits.byGroup(slots, extentBytes, range).keySet();
    }

    public PlacementGroupId placementGroupOfExtent(long extentIndex) {
        return slots.get(Slot.ofExtent(extentIndex).index());
    }
}
