package io.mirach.server.recovery;

import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.VolumeId;
import io.mirach.server.chunk.HeldVolumes;
import io.mirach.server.store.format.SlotState;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Says whose the slots of volumes are, by what the groups hold. Not thread-safe. */
@NullMarked
public final class SlotClaims {
    /**
     * @param frozenBits those that the group has stopped serving for a move. It gets them back
     *     unless the target has opened
     * @param rank of two claims to a slot, the higher counts
     */
    private record Claim(long servedBits, long frozenBits, long rank, Optional<VolumeId> parent) {}

    private final Map<VolumeId, Map<PlacementGroupId, Claim>> claims = new HashMap<>();

    /** Parents come before their clones. */
    public void add(PlacementGroupId group, HeldVolumes.Entry entry) {
        SlotState slots = entry.slots();
        // Release 0.6.0 names only the origin.
        Optional<VolumeId> parent =
                entry.parent().or(() -> entry.held().origin().map(Origin::volume));
        // Only the root of a family has its move's phase.
        long frozenBits =
                slots.phase() == SlotState.Phase.FROZEN
                        ? slots.movingBits()
                        : parent.map(id -> of(id).get(group)).map(Claim::frozenBits).orElse(0L);
        long rank = 2 * slots.version() + (slots.isOfTarget() ? 1 : 0);
        of(entry.volume()).put(group, new Claim(entry.slotBits(), frozenBits, rank, parent));
    }

    private Map<PlacementGroupId, Claim> of(VolumeId volume) {
        return claims.computeIfAbsent(volume, id -> new TreeMap<>());
    }

    /** The slots of each group that holds the volume. No slot is in two. */
    public Map<PlacementGroupId, Long> slotBits(VolumeId volume) {
        List<Map.Entry<PlacementGroupId, Claim>> bestFirst =
                of(volume).entrySet().stream()
                        .sorted(Comparator.comparingLong(each -> -each.getValue().rank()))
                        .toList();
        Map<PlacementGroupId, Long> owned = new TreeMap<>();
        long taken = 0;
        for (Map.Entry<PlacementGroupId, Claim> each : bestFirst) {
            long bits = each.getValue().servedBits() | each.getValue().frozenBits();
            owned.put(each.getKey(), bits & ~taken);
            taken |= bits;
        }
        return owned;
    }

    /**
     * Whether a group serves slots of a clone that the parent has left. A family moves as one, so
     * the clone was flattened before, and that group has missed it.
     */
    public boolean isLeftBehind(VolumeId volume) {
        Map<PlacementGroupId, Long> owned = slotBits(volume);
        for (Map.Entry<PlacementGroupId, Claim> each : of(volume).entrySet()) {
            Claim claim = each.getValue();
            long own = claim.servedBits() & owned.getOrDefault(each.getKey(), 0L);
            long ofParent =
                    claim.parent()
                            .map(parent -> slotBits(parent).getOrDefault(each.getKey(), 0L))
                            .orElse(own);
            if ((own & ~ofParent) != 0) {
                return true;
            }
        }
        return false;
    }
}
