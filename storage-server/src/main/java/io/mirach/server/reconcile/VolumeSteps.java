package io.mirach.server.reconcile;

import io.mirach.client.routing.ClusterRouting;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Sealing;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GroupOrder;
import io.mirach.server.cluster.AttachmentTerms;
import io.mirach.server.cluster.GroupOrders;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.VolumeStep;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Takes steps for volumes, by orders to their placement groups. Thread-safe; never blocks. */
public final class VolumeSteps implements VolumeStep.Taker<CompletableFuture<Void>> {
    private final Supplier<ClusterImage> image;
    private final MetaGroup meta;
    private final GroupOrders groupOrders;
    private final AttachmentTerms terms;

    public VolumeSteps(
            Supplier<ClusterImage> image,
            MetaGroup meta,
            ClusterRouting routing,
            AttachmentTerms terms) {
        this.image = image;
        this.meta = meta;
        this.groupOrders = new GroupOrders(routing);
        this.terms = terms;
    }

    @Override
    public CompletableFuture<Void> takeScheduled(VolumeStep.TakeScheduled step) {
        return log(
                new SnapshotCommand.CreateSnapshot(
                        step.volume().id(), step.name(), step.atMs(), true));
    }

    @Override
    public CompletableFuture<Void> deleteScheduled(VolumeStep.DeleteScheduled step) {
        return log(
                new SnapshotCommand.DeleteSnapshot(
                        step.volume().id(), step.snapshot().id(), step.atMs()));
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
        return seal(step.volume())
                .thenCompose(
                        done ->
                                log(
                                        new SnapshotCommand.LayerSealed(
                                                step.volume().id(), step.sealing().snapshot())));
    }

    @Override
    public CompletableFuture<Void> sealSet(VolumeStep.SealSet step) {
        return all(step.volumes().stream().map(this::seal).toList())
                .thenCompose(done -> log(new SnapshotCommand.SnapshotSetSealed(step.set())));
    }

    @Override
    public CompletableFuture<Void> abortSnapshot(VolumeStep.AbortSnapshot step) {
        return log(
                new SnapshotCommand.AbortSnapshot(step.volume().id(), step.sealing().snapshot()));
    }

    @Override
    public CompletableFuture<Void> endMigration(VolumeStep.EndMigration step) {
        return log(
                new AccessCommand.EndMigration(
                        step.access().volume(),
                        step.migration().id(),
                        terms.expired(step.access())));
    }

    @Override
    public CompletableFuture<Void> openVolume(VolumeStep.OpenVolume step) {
        Volume volume = step.volume();
        return orderGroups(volume, group -> logInOrder(VolumeOrders.opening(volume, group)))
                .thenCompose(done -> log(new VolumeCommand.VolumeOpened(volume.id())));
    }

    private CompletableFuture<Void> logInOrder(List<GroupOrder> orders) {
        CompletableFuture<Void> told = CompletableFuture.completedFuture(null);
        for (GroupOrder order : orders) {
            told = told.thenCompose(done -> groupOrders.log(order));
        }
        return told;
    }

    @Override
    public CompletableFuture<Void> forgetSnapshots(VolumeStep.ForgetSnapshots step) {
        Volume volume = step.volume();
        List<Long> snapshots = step.snapshots();
        return orderGroups(
                        volume, VolumeOrders.keeping(volume, snapshots).andThen(groupOrders::log))
                .thenCompose(
                        done ->
                                log(
                                        new SnapshotCommand.SnapshotsForgotten(
                                                volume.id(), snapshots)));
    }

    @Override
    public CompletableFuture<Void> resizeVolume(VolumeStep.ResizeVolume step) {
        Volume volume = step.volume();
        return orderGroups(
                        volume,
                        group -> groupOrders.log(VolumeOrders.sizing(volume, group).orElseThrow()))
                .thenCompose(
                        done ->
                                log(
                                        new VolumeCommand.VolumeResized(
                                                volume.id(), volume.lifecycle().size().version())));
    }

    /** The groups say that they are not ready until all is copied, which may take hours. */
    @Override
    public CompletableFuture<Void> flatten(VolumeStep.Flatten step) {
        Volume clone = step.volume();
        return orderGroups(
                        clone, group -> groupOrders.log(new GroupOrder.Flatten(group, clone.id())))
                .thenCompose(
                        done ->
                                log(
                                        new VolumeCommand.VolumeFlattened(
                                                clone.id(), step.origin().snapshot())));
    }

    private CompletableFuture<Void> seal(Volume volume) {
        Sealing sealing = volume.sealing().orElseThrow();
        return orderGroups(
                volume,
                group -> groupOrders.log(GroupOrder.SealLayer.of(group, volume.id(), sealing)));
    }

    @Override
    public CompletableFuture<Void> dropVolume(VolumeStep.DropVolume step) {
        Volume volume = step.volume();
        return orderGroups(
                        volume,
                        group -> groupOrders.log(new GroupOrder.DropVolume(group, volume.id())))
                .thenCompose(done -> log(new VolumeCommand.VolumeDropped(volume.id())));
    }

    @Override
    public CompletableFuture<Void> admit(VolumeStep.Admit step) {
        Volume volume = step.volume();
        VolumeAccess access = step.access();
        List<Epoch> readWrite = epochs(access, Attachment.Mode::writes);
        List<Epoch> readOnly = epochs(access, mode -> !mode.writes());
        return orderGroups(
                        volume,
                        group ->
                                groupOrders.log(
                                        new GroupOrder.Admit(
                                                group,
                                                volume.id(),
                                                access.admissionVersion(),
                                                readWrite,
                                                readOnly)))
                .handle((done, failure) -> installed(volume, access, failure))
                .thenCompose(logged -> logged);
    }

    private static List<Epoch> epochs(VolumeAccess access, Predicate<Attachment.Mode> which) {
        return access.held().filter(a -> which.test(a.mode())).map(Attachment::epoch).toList();
    }

    private CompletableFuture<Void> installed(
            Volume volume, VolumeAccess access, Throwable failure) {
        if (failure == null) {
            return log(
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

    private CompletableFuture<Void> log(MetaCommand command) {
        return meta.propose(command).thenApply(MetaReply::orThrow).thenApply(reply -> null);
    }

    private CompletableFuture<Void> orderGroups(
            Volume volume, Function<PlacementGroupId, CompletableFuture<Void>> order) {
        Map<PlacementGroupId, CompletableFuture<Void>> orders = new TreeMap<>();
        for (PlacementGroupId group : volume.slots()) {
            orders.computeIfAbsent(group, order);
        }
        return all(List.copyOf(orders.values()));
    }

    private static CompletableFuture<Void> all(List<CompletableFuture<Void>> parts) {
        return CompletableFuture.allOf(parts.toArray(CompletableFuture[]::new));
    }
}
