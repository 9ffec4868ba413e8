package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.exportOf;
import static io.mirach.server.TestRecords.scheduleWith;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Project;
import io.mirach.model.Protection;
import io.mirach.model.SnapshotSchedule;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeLabels;
import io.mirach.server.TestRecords;
import io.mirach.server.placement.Step;
import io.mirach.server.placement.VolumeStep;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;

/** A cluster map that people and the meta leader change. Placement groups obey at once. */
public final class BusyMap {
    private MetaState state;
    private Consumer<MetaCommand> listener = command -> {};

    public BusyMap(MetaState state) {
        this.state = state;
    }

    public MetaState state() {
        return state;
    }

    public ClusterImage image() {
        return state.image().orElseThrow();
    }

    /** The listener gets each command from now on, refused or not. */
    void tell(Consumer<MetaCommand> listener) {
        this.listener = listener;
    }

    public MetaReply log(MetaCommand command) {
        listener.accept(command);
        MetaTransition made = MetaTransition.apply(state, command);
        state = made.next();
        return made.reply();
    }

    /** Something that people do. It may be refused. */
    public void change(Random random, long nowMs) {
        List<Volume> all = List.copyOf(image().volumes().values());
        String name = "vm" + random.nextInt(12);
        if (all.isEmpty() || random.nextInt(15) == 0) {
            log(MetaFixtures.create(name));
            return;
        }
        Volume volume = all.get(random.nextInt(all.size()));
        VolumeId id = volume.id();
        long snapshot =
                volume.snapshots().isEmpty()
                        ? 1
                        : volume.snapshots().get(random.nextInt(volume.snapshots().size())).id();
        String gateway = "gw" + random.nextInt(2);
        List<MetaCommand> choice =
                List.of(
                        new SnapshotCommand.CreateSnapshot(id, name, nowMs, false),
                        new SnapshotCommand.CreateSnapshotSet(
                                List.of(
                                        new SnapshotCommand.NewSnapshot(id, name),
                                        new SnapshotCommand.NewSnapshot(all.get(0).id(), name)),
                                nowMs),
                        new SnapshotCommand.DeleteSnapshotDeferred(id, snapshot, nowMs),
                        new SnapshotCommand.RollBack(id, snapshot, Optional.empty(), nowMs),
                        new SnapshotCommand.ProtectSnapshot(
                                id, snapshot, new Protection(false, nowMs + 77_000), nowMs),
                        new SnapshotCommand.RecordDigest(id, snapshot, "0".repeat(64)),
                        TestRecords.cloneVolume(
                                id, snapshot, false, name, volume.sizeBytes(), nowMs),
                        new VolumeCommand.FlattenVolume(id),
                        new VolumeCommand.RenameVolume(id, name),
                        new VolumeCommand.ResizeVolume(id, volume.sizeBytes() + 4096, false, false),
                        new VolumeCommand.TrashVolumeDeferred(id, true, nowMs, 50_000),
                        new VolumeCommand.RestoreVolume(id, name),
                        new VolumeCommand.SetSchedule(
                                id,
                                Optional.of(
                                        scheduleWith(
                                                List.of(
                                                        new SnapshotSchedule.Rule(20_000, 50_000),
                                                        new SnapshotSchedule.Rule(
                                                                70_000, 150_000))))),
                        new ReplayOnly.SetProject(
                                VolumeLabels.DEFAULT_PROJECT,
                                new Project.QuotaChange(
                                        Optional.empty(),
                                        Optional.empty(),
                                        Optional.of(random.nextLong(200)))),
                        new NodeCommand.AddGateway(MetaFixtures.gateway(gateway)),
                        new GroupCommand.PreferLeader(
                                new PlacementGroupId(1), MetaFixtures.dir(1 + random.nextInt(3))),
                        MetaFixtures.attach(id.value(), gateway, "proof"),
                        new AccessCommand.SetExport(
                                exportOf(id, gateway, Attachment.Mode.READ_WRITE, 0),
                                false,
                                0,
                                List.of()),
                        new AccessCommand.RemoveExport(id, gateway),
                        new AccessCommand.Release(
                                id,
                                image().accessTo(id)
                                        .held()
                                        .map(Attachment::epoch)
                                        .findFirst()
                                        .orElse(new Epoch(1))),
                        new AccessCommand.Revoke(id, gateway, "by force"));
        log(choice.get(random.nextInt(choice.size())));
    }

    /** Logs what a step for a volume ends with. */
    public void take(Step step) {
        log(((VolumeStep) step).takenBy(new Ends()));
    }

    private static final class Ends implements VolumeStep.Taker<MetaCommand> {
        @Override
        public MetaCommand openVolume(VolumeStep.OpenVolume step) {
            return new VolumeCommand.VolumeOpened(step.volume().id());
        }

        @Override
        public MetaCommand resizeVolume(VolumeStep.ResizeVolume step) {
            return new VolumeCommand.VolumeResized(
                    step.volume().id(), step.volume().lifecycle().size().version());
        }

        @Override
        public MetaCommand takeScheduled(VolumeStep.TakeScheduled step) {
            return new SnapshotCommand.CreateSnapshot(
                    step.volume().id(), step.name(), step.atMs(), true);
        }

        @Override
        public MetaCommand deleteScheduled(VolumeStep.DeleteScheduled step) {
            return new SnapshotCommand.DeleteSnapshot(
                    step.volume().id(), step.snapshot().id(), step.atMs());
        }

        @Override
        public MetaCommand purgeVolume(VolumeStep.PurgeVolume step) {
            return new VolumeCommand.PurgeVolume(
                    step.volume().id(), step.volume().lifecycle().trashed().orElseThrow().atMs());
        }

        @Override
        public MetaCommand dropVolume(VolumeStep.DropVolume step) {
            return new VolumeCommand.VolumeDropped(step.volume().id());
        }

        @Override
        public MetaCommand admit(VolumeStep.Admit step) {
            return new AccessCommand.AdmissionInstalled(
                    step.volume().id(), step.access().admissionVersion());
        }

        @Override
        public MetaCommand sealHead(VolumeStep.SealHead step) {
            return new SnapshotCommand.LayerSealed(step.volume().id(), step.sealing().snapshot());
        }

        @Override
        public MetaCommand forgetSnapshots(VolumeStep.ForgetSnapshots step) {
            return new SnapshotCommand.SnapshotsForgotten(step.volume().id(), step.snapshots());
        }

        @Override
        public MetaCommand flatten(VolumeStep.Flatten step) {
            return new VolumeCommand.VolumeFlattened(step.volume().id(), step.origin().snapshot());
        }

        @Override
        public MetaCommand sealSet(VolumeStep.SealSet step) {
            return new SnapshotCommand.SnapshotSetSealed(step.set());
        }

        @Override
        public MetaCommand abortSnapshot(VolumeStep.AbortSnapshot step) {
            return new SnapshotCommand.AbortSnapshot(step.volume().id(), step.sealing().snapshot());
        }
    }
}
