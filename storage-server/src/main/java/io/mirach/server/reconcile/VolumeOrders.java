package io.mirach.server.reconcile;

import io.mirach.model.Attachment;
import io.mirach.model.Doubt;
import io.mirach.model.Epoch;
import io.mirach.model.Origin;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Reservations.Access;
import io.mirach.model.Sealing;
import io.mirach.model.SizeOrder;
import io.mirach.model.SlotBits;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeKey;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** What placement groups are told of a volume's layers. Pure. */
public final class VolumeOrders {
    private VolumeOrders() {}

    /**
     * All that there is to know, in the order in which it has to be told. A placement group that
     * was recovered may know the volume as it was some snapshots ago, or not at all: it is told of
     * the first layer, then of every seal, then which snapshots there are. One that knows all that
     * agrees, and nothing changes.
     */
    public static List<GroupOrder> opening(Volume volume, PlacementGroupId group) {
        List<GroupOrder> orders = new ArrayList<>();
        orders.add(
                new GroupOrder.OpenVolume(
                        group,
                        volume.id(),
                        volume.extentBytes(),
                        volume.sizeBytes(),
                        SlotBits.slots(SlotBits.in(volume, group)).boxed().toList(),
                        volume.firstLayer(),
                        volume.origin().map(Origin::snapshot),
                        volume.tree().lowestBase(),
                        VolumeKey.of(volume)));
        for (Sealing seal : volume.seals()) {
            orders.add(GroupOrder.SealLayer.of(group, volume.id(), seal));
        }
        if (!volume.snapshots().isEmpty()) {
            orders.add(keeping(volume, List.of()).apply(group));
        }
        sizing(volume, group).ifPresent(orders::add);
        return orders;
    }

    /**
     * The same for the target of a move that has none of the volume's slots, with the seal and the
     * admission that may be under way.
     */
    public static GroupOrder joining(
            Volume volume, VolumeAccess access, PlacementGroupId group, long move) {
        List<GroupOrder> orders = opening(volume, group);
        volume.sealing()
                .ifPresent(seal -> orders.add(GroupOrder.SealLayer.of(group, volume.id(), seal)));
        orders.add(admitting(volume, access, group));
        return new SlotOrder.OpenWhole(group, volume.id(), move, 0, orders);
    }

    /** The volume and its access must be of the same map. */
    static GroupOrder admitting(Volume volume, VolumeAccess access, PlacementGroupId group) {
        return new GroupOrder.Admit(
                group,
                access.volume(),
                access.admissionVersion(),
                epochs(volume, access, Access.WRITE),
                epochs(volume, access, Access.READ));
    }

    private static List<Epoch> epochs(Volume volume, VolumeAccess access, Access which) {
        return access.held()
                .filter(a -> admitted(volume, access, a) == which)
                .map(Attachment::epoch)
                .toList();
    }

    private static Access admitted(Volume volume, VolumeAccess access, Attachment attachment) {
        Access reserved = access.reservationState().admitted(attachment);
        return reserved == Access.WRITE && !Doubt.allowsWrites(volume, attachment)
                ? Access.READ
                : reserved;
    }

    /** The size that was ordered last, if any ever was: opening a volume does not change it. */
    static Optional<GroupOrder> sizing(Volume volume, PlacementGroupId group) {
        SizeOrder order = volume.lifecycle().size();
        return order.version() == 0
                ? Optional.empty()
                : Optional.of(
                        new GroupOrder.ResizeVolume(
                                group,
                                volume.id(),
                                order.version(),
                                order.pendingBytes().orElse(volume.sizeBytes())));
    }

    /**
     * Has a group forget the snapshots that the map does not have, and some that it has. One that
     * is taken later is not touched, whenever this arrives: it has the head's number, or a higher
     * one.
     */
    public static Function<PlacementGroupId, GroupOrder> keeping(Volume volume, List<Long> except) {
        List<Long> kept =
                List.copyOf(
                        volume.snapshots().stream()
                                .map(Snapshot::id)
                                .filter(id -> !except.contains(id))
                                .toList());
        return group ->
                new GroupOrder.KeepSnapshots(group, volume.id(), volume.head().value() - 1, kept);
    }
}
