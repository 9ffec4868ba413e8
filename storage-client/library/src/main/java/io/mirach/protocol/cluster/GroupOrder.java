package io.mirach.protocol.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.mirach.model.Base;
import io.mirach.model.Epoch;
import io.mirach.model.LayerId;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** What a placement group's leader is to log, beside reads and writes. Idempotent. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "order")
@JsonSubTypes({
    @JsonSubTypes.Type(value = GroupOrder.OpenVolume.class, name = "open-volume"),
    @JsonSubTypes.Type(value = GroupOrder.DropVolume.class, name = "drop-volume"),
    @JsonSubTypes.Type(value = GroupOrder.Admit.class, name = "admit"),
    @JsonSubTypes.Type(value = GroupOrder.SealLayer.class, name = "seal-layer"),
    @JsonSubTypes.Type(value = GroupOrder.ResizeVolume.class, name = "resize-volume"),
    @JsonSubTypes.Type(value = GroupOrder.KeepSnapshots.class, name = "keep-snapshots"),
    @JsonSubTypes.Type(value = GroupOrder.Flatten.class, name = "flatten"),
    @JsonSubTypes.Type(value = GroupOrder.TakeDigest.class, name = "take-digest"),
    @JsonSubTypes.Type(value = SlotOrder.OpenWhole.class, name = "open-whole"),
    @JsonSubTypes.Type(value = SlotOrder.BeginMove.class, name = "begin-move"),
    @JsonSubTypes.Type(value = SlotOrder.Freeze.class, name = "freeze-slots"),
    @JsonSubTypes.Type(value = SlotOrder.Place.class, name = "place-slots"),
    @JsonSubTypes.Type(value = SlotOrder.StopMoves.class, name = "stop-moves")
})
public sealed interface GroupOrder
        permits GroupOrder.OpenVolume,
                GroupOrder.DropVolume,
                GroupOrder.Admit,
                GroupOrder.SealLayer,
                GroupOrder.ResizeVolume,
                GroupOrder.KeepSnapshots,
                GroupOrder.Flatten,
                GroupOrder.TakeDigest,
                SlotOrder {
    PlacementGroupId placementGroup();

    /**
     * Makes a volume known: the slots served here, its extent size and its first layer.
     *
     * @param head if the volume is known already, its head is that layer or a newer one from then
     *     on
     * @param parent of a clone: the snapshot of another volume that the first layer rests on
     * @param base what the first layer rests on in a group that missed a rollback before it
     * @param key of an encrypted volume
     */
    record OpenVolume(
            PlacementGroupId placementGroup,
            VolumeId volume,
            int extentBytes,
            long sizeBytes,
            List<Integer> slots,
            LayerId head,
            Optional<Long> parent,
            Optional<Base> base,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<VolumeKey> key)
            implements GroupOrder {
        public OpenVolume {
            slots = List.copyOf(slots);
        }
    }

    /** Forgets a volume and removes its blocks; the space comes back. */
    record DropVolume(PlacementGroupId placementGroup, VolumeId volume) implements GroupOrder {}

    /** Replaces the set of admitted epochs, if {@code version} is higher than the one in force. */
    record Admit(
            PlacementGroupId placementGroup,
            VolumeId volume,
            long version,
            List<Epoch> readWrite,
            List<Epoch> readOnly)
            implements GroupOrder {
        public Admit {
            readWrite = List.copyOf(readWrite);
            readOnly = List.copyOf(readOnly);
        }
    }

    /**
     * Seals the head, keeps it as a snapshot's layer, and opens a new head above it.
     *
     * @param sealed the layer that is the head so far
     * @param base what the new head rests on if that is not the sealed layer: a rollback
     */
    record SealLayer(
            PlacementGroupId placementGroup,
            VolumeId volume,
            LayerId sealed,
            LayerId newHead,
            long snapshotId,
            Optional<Base> base)
            implements GroupOrder {

        public static SealLayer of(PlacementGroupId group, VolumeId volume, Sealing sealing) {
            return new SealLayer(
                    group,
                    volume,
                    sealing.sealed(),
                    sealing.newHead(),
                    sealing.snapshot(),
                    sealing.base());
        }
    }

    /**
     * Gives a volume another size, if {@code version} is higher than that of the one in force. What
     * is beyond a smaller one is taken away, a part with each copy of this order: VOLUME_NOT_READY
     * until nothing is left.
     */
    record ResizeVolume(
            PlacementGroupId placementGroup, VolumeId volume, long version, long sizeBytes)
            implements GroupOrder {}

    /**
     * Forgets snapshots; their layers are merged with others once nothing names them. A late copy
     * does no harm: ids grow, and none is used twice.
     *
     * @param through newer snapshots stay
     * @param kept of the others, the ids of those that stay
     */
    record KeepSnapshots(
            PlacementGroupId placementGroup, VolumeId volume, long through, List<Long> kept)
            implements GroupOrder {
        public KeepSnapshots {
            kept = List.copyOf(kept);
        }
    }

    /**
     * Has a clone freed of its parent: what it reads from there is copied into its own layers.
     * Answered with VOLUME_NOT_READY until that is done, in the background: to be given again.
     */
    record Flatten(PlacementGroupId placementGroup, VolumeId volume) implements GroupOrder {}

    /**
     * Has replicas hash their state as of the order's entry, to be compared. Changes nothing.
     *
     * @param id drawn by the one who asks; a digest is fetched by it
     * @param only the data dirs that are to hash, at the pace of a backfill; empty: all of them, at
     *     the pace of a scrub
     */
    record TakeDigest(PlacementGroupId placementGroup, long id, List<UUID> only, DigestPiece piece)
            implements GroupOrder {
        public TakeDigest {
            only = List.copyOf(only);
            Objects.requireNonNull(piece, "piece");
        }
    }
}
