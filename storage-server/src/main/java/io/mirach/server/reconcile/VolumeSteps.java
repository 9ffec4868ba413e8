package io.mirach.server.reconcile;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Doubt;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.SlotBits;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.protocol.cluster.SlotOrder;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.observation.LoneReplicas;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.Guarded;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.UnlessRecovered;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.placement.VolumeStep;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

/** Takes steps for volumes, by orders to their placement groups. Thread-safe; never blocks. */
public final class VolumeSteps implements VolumeStep.Taker<CompletableFuture<Void>> {
    private final Supplier<ClusterImage> image;
    private final MetaGroup meta;
    private final GroupOrders groupOrders;
    private final LoneReplicas loneReplicas;

    public VolumeSteps(
            Supplier<ClusterImage> image,
            MetaGroup meta,
            ClusterRouting routing,
            LoneReplicas loneReplicas) {
        this.image = image;
        this.meta = meta;
        this.groupOrders = new GroupOrders(routing);
        this.loneReplicas = loneReplicas;
    }

    @Override
    public CompletableFuture<Void> takeScheduled(VolumeStep.TakeScheduled step) {
        return log(
                new SnapshotCommand.CreateSnapshot(
                        step.volume().id(), step.name(), step.atMs(), true));
    }

    @Override
    public CompletableFuture<Void> deleteScheduled(VolumeStep.DeleteScheduled step) {
        VolumeId id = step.volume().id();
        MetaCommand deletion =
                new SnapshotCommand.DeleteSnapshot(id, step.snapshot().id(), step.atMs());
        if (image.get().clonesOf(id).findAny().isEmpty()) {
            return log(deletion);
        }
        // A twin becomes trash, and other steps of the same plan may have filled that.
        try {
            return log(Guarded.ifNeeded(deletion, meta.state()));
        } catch (MirachException overQuota) {
            return CompletableFuture.failedFuture(overQuota);
        }
    }

    @Override
    public CompletableFuture<Void> purgeVolume(VolumeStep.PurgeVolume step) {
        return log(
                new VolumeCommand.PurgeVolume(
                        step.volume().id(),
                        step.volume().lifecycle().trashed().orElseThrow().atMs()));
    }

    @Override
    public CompletableFuture<Void> sealHead(VolumeStep.SealHead step) {
        return seal(List.of(step.volume()))
                .thenCompose(
                        told ->
                                logDone(
                                        told,
                                        new SnapshotCommand.LayerSealed(
                                                step.volume().id(), step.sealing().snapshot())));
    }

    @Override
    public CompletableFuture<Void> sealSet(VolumeStep.SealSet step) {
        return seal(step.volumes())
                .thenCompose(
                        told -> logDone(told, new SnapshotCommand.SnapshotSetSealed(step.set())));
    }

    @Override
    public CompletableFuture<Void> abortSnapshot(VolumeStep.AbortSnapshot step) {
        return log(
                new SnapshotCommand.AbortSnapshot(step.volume().id(), step.sealing().snapshot()));
    }

    @Override
    public CompletableFuture<Void> openVolume(VolumeStep.OpenVolume step) {
        Volume volume = step.volume();
        return orderInTurn(List.of(volume), this::opening)
                .thenCompose(told -> markIfOnOneDisk(volume.id()).thenApply(marked -> told))
                .thenCompose(told -> logDone(told, new VolumeCommand.VolumeOpened(volume.id())));
    }

    /** A new volume has lost nothing, but its writes would be no safer than a recovered one's. */
    private CompletableFuture<Void> markIfOnOneDisk(VolumeId id) {
        ClusterImage now = image.get();
        boolean marks =
                meta.state().level().inForce() >= ClusterLevel.SAFE_DEFAULTS
                        && now.volumes()
                                .find(id)
                                .filter(volume -> volume.state() == Volume.State.CREATING)
                                .filter(volume -> Doubt.of(volume).isEmpty())
                                .filter(volume -> loneReplicas.hold(now, volume))
                                .isPresent();
        return marks
                ? log(new DoubtCommand.Mark(List.of(id), Doubt.Cause.ONE_REPLICA))
                : CompletableFuture.completedFuture(null);
    }

    /**
     * A recovered group may have missed moves, so the opening sets its slots. But a clone that is
     * made during a move gets its parent's.
     */
    private List<GroupOrder> opening(Volume planned, PlacementGroupId group) {
        List<GroupOrder> orders = VolumeOrders.opening(planned, group);
        MetaState state = meta.state();
        if (!state.moves().begun()) {
            return orders;
        }
        ClusterImage now = state.image().orElseThrow();
        Volume volume = now.volumes().get(planned.id());
        return volume == null
                        || !volume.slots().contains(group)
                        || state.moves()
                                .moveOf(now, volume)
                                .filter(move -> move.phase() != SlotMove.Phase.DIFFERS)
                                .isPresent()
                ? orders
                : List.of(
                        new SlotOrder.OpenWhole(
                                group,
                                volume.id(),
                                now.version(),
                                SlotBits.in(volume, group),
                                orders));
    }

    @Override
    public CompletableFuture<Void> forgetSnapshots(VolumeStep.ForgetSnapshots step) {
        Volume volume = step.volume();
        List<Long> snapshots = step.snapshots();
        return orderGroups(volume, VolumeOrders.keeping(volume, snapshots))
                .thenCompose(
                        told ->
                                logDone(
                                        told,
                                        new SnapshotCommand.SnapshotsForgotten(
                                                volume.id(), snapshots)));
    }

    @Override
    public CompletableFuture<Void> resizeVolume(VolumeStep.ResizeVolume step) {
        Volume volume = step.volume();
        return orderGroups(volume, group -> VolumeOrders.sizing(volume, group).orElseThrow())
                .thenCompose(
                        told ->
                                logDone(
                                        told,
                                        new VolumeCommand.VolumeResized(
                                                volume.id(), volume.lifecycle().size().version())));
    }

    /** The groups say that they are not ready until all is copied, which may take hours. */
    @Override
    public CompletableFuture<Void> flatten(VolumeStep.Flatten step) {
        Volume clone = step.volume();
        return orderGroups(clone, group -> new GroupOrder.Flatten(group, clone.id()))
                .thenCompose(
                        told ->
                                logDone(
                                        told,
                                        new VolumeCommand.VolumeFlattened(
                                                clone.id(), step.origin().snapshot())));
    }

    private CompletableFuture<List<UUID>> seal(List<Volume> volumes) {
        return orderInTurn(
                volumes,
                (volume, group) ->
                        List.of(
                                GroupOrder.SealLayer.of(
                                        group, volume.id(), volume.sealing().orElseThrow())));
    }

    @Override
    public CompletableFuture<Void> dropVolume(VolumeStep.DropVolume step) {
        Volume volume = step.volume();
        return orderGroups(volume, group -> new GroupOrder.DropVolume(group, volume.id()))
                .thenCompose(told -> logDone(told, new VolumeCommand.VolumeDropped(volume.id())));
    }

    @Override
    public CompletableFuture<Void> admit(VolumeStep.Admit step) {
        Volume volume = step.volume();
        VolumeAccess access = step.access();
        return orderGroups(volume, group -> VolumeOrders.admitting(volume, access, group))
                .handle((told, failure) -> installed(volume, access, told, failure))
                .thenCompose(logged -> logged);
    }

    private CompletableFuture<Void> installed(
            Volume volume, VolumeAccess access, List<UUID> told, Throwable failure) {
        if (failure == null) {
            return logDone(
                    told,
                    new AccessCommand.AdmissionInstalled(volume.id(), access.admissionVersion()));
        }
        Throwable cause = FutureFailure.cause(failure);
        boolean overtaken =
                cause instanceof MirachException e
                        && e.code() == ErrorCode.STALE_MAP
                        && image.get().accessTo(volume.id()).admissionVersion()
                                > access.admissionVersion();
        return overtaken
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(failure);
    }

    /** Completes a step, unless a recovery has replaced a Raft group that got its orders. */
    private CompletableFuture<Void> logDone(List<UUID> raftGroups, MetaCommand done) {
        return log(new UnlessRecovered(raftGroups, done));
    }

    private CompletableFuture<Void> log(MetaCommand command) {
        return meta.propose(command).thenApply(MetaReply::orThrow).thenApply(reply -> null);
    }

    private CompletableFuture<List<UUID>> orderGroups(
            Volume volume, Function<PlacementGroupId, GroupOrder> order) {
        return orderInTurn(List.of(volume), (same, group) -> List.of(order.apply(group)));
    }

    /**
     * Gives each group of these volumes its orders, one after the other. Returns the Raft groups
     * that got them. A group that is recovered meanwhile refuses them: its survivor may have missed
     * earlier orders, which must come first.
     */
    private CompletableFuture<List<UUID>> orderInTurn(
            List<Volume> volumes, BiFunction<Volume, PlacementGroupId, List<GroupOrder>> orders) {
        ClusterImage begun = image.get();
        // A recovery since the plan has set its volumes back to CREATING.
        if (!volumes.stream().allMatch(volume -> hasSameState(begun, volume))) {
            return CompletableFuture.failedFuture(
                    new MirachException(ErrorCode.STALE_MAP, "the volume has changed its state"));
        }
        Map<PlacementGroupId, UUID> raftGroups = new TreeMap<>();
        List<CompletableFuture<Void>> parts = new ArrayList<>();
        for (Volume volume : volumes) {
            for (PlacementGroupId group : groupsOf(volume)) {
                UUID raftGroup = raftGroups.computeIfAbsent(group, id -> raftGroupOf(begun, id));
                // A fence does not wait for the target of a move that was given up.
                BooleanSupplier isNeeded = () -> groupsOf(volume).contains(group);
                CompletableFuture<Void> told = CompletableFuture.completedFuture(null);
                for (GroupOrder order : orders.apply(volume, group)) {
                    told = told.thenCompose(done -> groupOrders.log(order, raftGroup, isNeeded));
                }
                parts.add(
                        told.exceptionallyCompose(
                                failure ->
                                        isNeeded.getAsBoolean()
                                                ? CompletableFuture.failedFuture(failure)
                                                : CompletableFuture.completedFuture(null)));
            }
        }
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new))
                .thenApply(done -> List.copyOf(raftGroups.values()));
    }

    private Set<PlacementGroupId> groupsOf(Volume planned) {
        MetaState state = meta.state();
        ClusterImage now = state.image().orElseGet(image);
        return state.moves().groupsOf(now, now.volumes().find(planned.id()).orElse(planned));
    }

    private static boolean hasSameState(ClusterImage now, Volume planned) {
        return now.volumes()
                .find(planned.id())
                .filter(v -> v.state() == planned.state())
                .isPresent();
    }

    private static UUID raftGroupOf(ClusterImage image, PlacementGroupId group) {
        return Objects.requireNonNull(image.placementGroups().get(group)).raftGroupId();
    }
}
