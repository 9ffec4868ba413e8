package io.mirach.server.simulation.backup;

import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.Doubt;
import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Protection;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.server.admin.backup.BackupDesk;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.admin.backup.ChainAdmin;
import io.mirach.server.admin.backup.FollowerAdmin;
import io.mirach.server.admin.backup.KeyAdmin;
import io.mirach.server.admin.backup.StandbyAdmin;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.backup.Dispatch;
import io.mirach.server.cluster.MetaGroup;
import io.mirach.server.cluster.map.ClusterMap;
import io.mirach.server.cluster.observation.NodeObservations;
import io.mirach.server.metadata.AccessCommand;
import io.mirach.server.metadata.DirectMetaLog;
import io.mirach.server.metadata.DoubtCommand;
import io.mirach.server.metadata.GroupCommand;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaFixtures;
import io.mirach.server.metadata.MetaGeneration;
import io.mirach.server.metadata.MetaRebuild;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.RecoveryCommand;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.time.AgreedClocks;
import io.mirach.server.time.ClusterClock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/** One cluster: a real meta leader, and placement groups that keep their bytes in memory. */
final class Site {
    /** All that a cluster has on its disks. */
    record Saved(
            MetaState state,
            Map<VolumeId, Content> heads,
            Map<Long, Content> snapshots,
            List<Runnable> ofWatchers) {}

    /** What the replica lacks from which a placement group is recovered. */
    enum Loss {
        NOTHING,
        /** Of each volume, also in the snapshots that were taken after it. */
        LAST_WRITE,
        EVERYTHING
    }

    private static final PlacementGroupId GROUP = MetaFixtures.slots().get(0);

    /** The ids of the snapshots that existed at any recovery. */
    final Set<Long> recoveredSnapshots = new HashSet<>();

    interface Watcher {
        /** Only for a command that has changed the records of backups. */
        void applied(MetaCommand command, Backups before, Backups after);

        void reverted(Backups before);

        /** After each command. */
        default void changed(Site site) {}

        /** Returns what to do when the site is reverted to this moment. */
        default Runnable saved(Site site) {
            return () -> {};
        }
    }

    final List<Watcher> watchers = new ArrayList<>();

    /** Whether the placement groups take a volume's next step. */
    Predicate<VolumeId> answers = volume -> true;

    private final String name;
    private final Map<VolumeId, Content> heads = new HashMap<>();
    private final Map<Long, Content> snapshots = new HashMap<>();
    private final Map<VolumeId, Content> beforeLastWrite = new HashMap<>();
    private ClusterClock clock = AgreedClocks.following(Scheduler::now);
    private DirectMetaLog log;
    private MetaLeader leader;
    private BackupDesk desk;

    Site(String name) {
        this.name = name;
        lead(MetaFixtures.ready(Scheduler.randomId()));
    }

    private void lead(MetaState first) {
        MetaGroup meta = new MetaGroup(() -> Optional.of(log), null);
        ClusterMap map = new ClusterMap(first.image().orElseThrow(), Scheduler.timer("map"));
        meta.reached(first, 0);
        log =
                new DirectMetaLog(
                        first,
                        state -> {
                            Backups before = meta.state().backups();
                            meta.reached(state, 0);
                            tell(before);
                            image().volumes().values().forEach(this::moveBytes);
                            map.publish(image());
                        });
        map.onImage(image -> settle());
        NodeObservations observations = new NodeObservations(Scheduler::nanoTime, () -> 3);
        leader =
                new MetaLeader(map, meta, observations, null, null, clock, null)
                        .as(Caller.anyone("operator"), "");
        desk = new BackupDesk(leader, new Dispatch(meta, map, clock, image -> List.of()));
    }

    private void tell(Backups before) {
        if (!before.equals(backups())) {
            MetaCommand last = log.logged.get(log.logged.size() - 1);
            watchers.forEach(watcher -> watcher.applied(last, before, backups()));
        }
        watchers.forEach(watcher -> watcher.changed(this));
    }

    /** Starts the nodes again, with that time. Its workers must be stopped. */
    void restart(ClusterClock next) {
        clock = next;
        lead(log.state());
    }

    Saved save() {
        return new Saved(
                log.state(),
                Map.copyOf(heads),
                Map.copyOf(snapshots),
                watchers.stream().map(watcher -> watcher.saved(this)).toList());
    }

    /** Its workers must be stopped, as for {@link #recover}. */
    void revertTo(Saved saved) {
        beforeLastWrite.clear();
        watchers.forEach(watcher -> watcher.reverted(backups()));
        saved.ofWatchers().forEach(Runnable::run);
        heads.clear();
        heads.putAll(saved.heads());
        snapshots.clear();
        snapshots.putAll(saved.snapshots());
        lead(saved.state());
    }

    /** Recovers the meta group, and ends the recovery. */
    void recover() {
        ClusterImage image = image();
        long nowMs = Scheduler.wallTimeMs();
        noteRecovery();
        lead(
                new MetaRebuild(
                                MetaGeneration.next(image.metaGroupId(), image.version(), nowMs),
                                image.metaReplicas().replicas().get(0),
                                image.topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.anyone("operator"), "", "", "", nowMs),
                                Optional.empty())
                        .applyTo(
                                log.state(),
                                () -> {
                                    throw new UnsupportedOperationException();
                                }));
        log(new DoubtCommand.TakeStockAndMark());
        log(new RecoveryCommand.RecoveryChecked(nowMs));
    }

    /** Recovers the placement group of all volumes. The recovery stays open. */
    void recoverGroup(Loss loss) {
        settle();
        if (loss != Loss.NOTHING) {
            image().volumes().values().forEach(volume -> lose(volume, loss == Loss.EVERYTHING));
        }
        PlacementGroup group = image().placementGroups().get(GROUP);
        UUID next = Scheduler.randomId();
        noteRecovery();
        order(
                new DoubtCommand.RecoverAndMark(
                        new GroupCommand.RecoverGroup(
                                GROUP,
                                group.raftGroupId(),
                                group.replicaSet().version(),
                                group.replicaSet().replicas().get(0),
                                next,
                                Scheduler.wallTimeMs(),
                                1,
                                2)));
        log(new GroupCommand.GroupRecovered(GROUP, next));
    }

    private void noteRecovery() {
        image().volumes().values().stream()
                .flatMap(volume -> volume.snapshots().stream())
                .forEach(snapshot -> recoveredSnapshots.add(snapshot.id()));
    }

    void endGroupRecovery() {
        log(
                new GroupCommand.DiscardReplaced(
                        GROUP, image().placementGroups().get(GROUP).raftGroupId()));
    }

    private void lose(Volume volume, boolean everything) {
        Content head = heads.get(volume.id());
        Content left = everything ? Content.EMPTY : beforeLastWrite.getOrDefault(volume.id(), head);
        for (Snapshot snapshot : volume.snapshots()) {
            snapshots.computeIfPresent(
                    snapshot.id(),
                    (id, old) ->
                            everything || old.equals(head) ? left.resized(old.sizeBytes()) : old);
        }
        heads.put(volume.id(), left.resized(head.sizeBytes()));
        beforeLastWrite.remove(volume.id());
    }

    private void moveBytes(Volume volume) {
        Content head = heads.getOrDefault(volume.id(), Content.EMPTY);
        Sealing sealing = volume.sealing().orElse(null);
        if (sealing != null && snapshots.putIfAbsent(sealing.snapshot(), head) == null) {
            head = sealing.base().map(base -> snapshots.get(base.snapshot())).orElse(head);
        }
        heads.put(volume.id(), head.resized(volume.sizeBytes()));
    }

    void settle() {
        long version;
        do {
            version = image().version();
            image().volumes()
                    .keySet()
                    .forEach(
                            id ->
                                    image().volumes()
                                            .find(id)
                                            .flatMap(this::nextStep)
                                            .filter(step -> answers.test(id))
                                            .ifPresent(log::log));
        } while (version != image().version());
    }

    /** What is logged once the placement groups have done as they were told. */
    private Optional<MetaCommand> nextStep(Volume volume) {
        VolumeId id = volume.id();
        VolumeAccess access = image().accessTo(id);
        if (volume.state() != Volume.State.AVAILABLE) {
            return Optional.of(
                    volume.state() == Volume.State.CREATING
                            ? new VolumeCommand.VolumeOpened(id)
                            : new VolumeCommand.VolumeDropped(id));
        }
        if (!access.admitted()) {
            return Optional.of(new AccessCommand.AdmissionInstalled(id, access.admissionVersion()));
        }
        return volume.setBeingTaken()
                .<MetaCommand>map(SnapshotCommand.SnapshotSetSealed::new)
                .or(
                        () ->
                                volume.sealing()
                                        .map(
                                                sealing ->
                                                        new SnapshotCommand.LayerSealed(
                                                                id, sealing.snapshot())))
                .or(
                        () ->
                                volume.lifecycle()
                                        .size()
                                        .pendingBytes()
                                        .map(
                                                any ->
                                                        new VolumeCommand.VolumeResized(
                                                                id,
                                                                volume.lifecycle()
                                                                        .size()
                                                                        .version())))
                .or(
                        () ->
                                Optional.of(image().unneededSnapshots(volume))
                                        .filter(ids -> !ids.isEmpty())
                                        .map(
                                                ids ->
                                                        new SnapshotCommand.SnapshotsForgotten(
                                                                id, ids)))
                .or(() -> acceptance(volume));
    }

    /** The operator accepts each volume once its recovery is ended. */
    private Optional<MetaCommand> acceptance(Volume volume) {
        return Doubt.of(volume)
                .filter(any -> volume.exists() && backups().followerOf(volume.id()).isEmpty())
                .filter(any -> !RecoveryHold.of(log.state()).covers(volume))
                .map(
                        doubt ->
                                new DoubtCommand.Accept(
                                        volume.id(),
                                        doubt.markedIn(),
                                        Scheduler.wallTimeMs(),
                                        Scheduler.randomId()));
    }

    /** Returns the reply's id, once the placement groups have followed. */
    long log(MetaCommand command) {
        settle();
        long id = log.log(command).orThrow().id();
        settle();
        return id;
    }

    /** The same through the leader, which chooses the entry as for a user's request. */
    void order(MetaCommand command) {
        settle();
        leader.change(command);
        settle();
    }

    /** Its user first lifts what would prevent that. */
    void delete(VolumeId id) {
        long nowMs = Scheduler.wallTimeMs();
        image().clonesOf(id).toList().forEach(clone -> delete(clone.id()));
        for (Snapshot each : image().volumes().find(id).map(Volume::snapshots).orElse(List.of())) {
            if (each.protection().holds(nowMs)) {
                log(new SnapshotCommand.ProtectSnapshot(id, each.id(), Protection.NONE, nowMs));
            }
        }
        log(new VolumeCommand.DeleteVolumeAndSnapshots(id, nowMs));
    }

    Epoch attach(VolumeId volume, String gateway, String host, String proof) {
        return new Epoch(
                log(
                        new AccessCommand.Attach(
                                volume,
                                Attachment.Mode.READ_WRITE,
                                gateway,
                                host,
                                proof,
                                false,
                                0,
                                List.of(),
                                Scheduler.wallTimeMs())));
    }

    /** As a guest, so it fails if the volume cannot be attached. */
    void write(VolumeId volume, Content next) {
        Epoch epoch = attach(volume, "gateway", "host", "guest");
        fill(volume, next);
        log(new AccessCommand.Release(volume, epoch));
    }

    /** As a worker. */
    void fill(VolumeId volume, Content next) {
        Volume written = image().volumes().get(volume);
        Entitlement.require(
                image().accessTo(volume).held().allMatch(held -> Doubt.allowsWrites(written, held)),
                "placement groups would refuse this write to %s",
                written.name());
        beforeLastWrite.put(volume, heads.put(volume, next));
    }

    Content content(VolumeId volume) {
        return heads.get(volume);
    }

    Content snapshot(VolumeId volume, long id) {
        return image().volumes()
                .find(volume)
                .flatMap(found -> found.snapshot(id))
                .filter(Snapshot::visible)
                .map(found -> snapshots.get(id))
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.NO_SUCH_SNAPSHOT, "the snapshot is gone"));
    }

    VolumeId idOf(String volume) {
        return image().volumeNamed(volume).orElseThrow().id();
    }

    ClusterImage image() {
        return log.state().image().orElseThrow();
    }

    Backups backups() {
        return log.state().backups();
    }

    BackupDesk desk() {
        return desk;
    }

    BackupReports reports() {
        return desk.reports();
    }

    ChainAdmin chains() {
        return new ChainAdmin(desk);
    }

    KeyAdmin keys() {
        return new KeyAdmin(
                desk,
                key -> {
                    throw new IllegalStateException(key);
                });
    }

    FollowerAdmin restores() {
        return new FollowerAdmin(desk, pool -> MetaFixtures.slots(), project -> Optional.empty());
    }

    StandbyAdmin standbys() {
        return restores().standbys();
    }

    @Override
    public String toString() {
        return name;
    }
}
