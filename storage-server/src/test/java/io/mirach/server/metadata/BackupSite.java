package io.mirach.server.metadata;

import static io.mirach.server.TestRecords.backupStoreOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.mirach.admin.backup.work.JobStep;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Epoch;
import io.mirach.model.PlacementGroup;
import io.mirach.model.PlacementGroupId;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.backup.Backup;
import io.mirach.model.backup.BackupRule;
import io.mirach.model.backup.Successor;
import io.mirach.model.backup.WrappedKey;
import io.mirach.model.trust.AuditEvent;
import io.mirach.model.trust.Caller;
import io.mirach.protocol.ErrorCode;
import io.mirach.server.metadata.backup.BackupChange;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Chain;
import io.mirach.server.metadata.backup.Follower;
import io.mirach.server.metadata.backup.Schedule;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.assertj.core.api.Assertions;

/** A meta group with a store and a key. After each entry its records must load as its state. */
final class BackupSite {
    static final String KEY = "file-" + "0".repeat(32);
    static final long MINUTE = 60_000;
    static final List<BackupRule> RULES = List.of(new BackupRule(MINUTE, 3 * MINUTE, false));

    MetaState state = MetaFixtures.after(MetaFixtures.form()).with(new ClusterLevel(4, 4));
    long nowMs = 6000 * MINUTE;
    final UUID seed;
    private final Map<String, byte[]> stored =
            new HashMap<>(MetaRecords.between(MetaState.EMPTY, state).puts());

    BackupSite(int number) {
        seed = new UUID(7, number);
        log(new GroupCommand.ActivateGroup(new PlacementGroupId(1)));
        change(
                new BackupChange.AddStore(
                        backupStoreOf("paris", "/paris", new UUID(5, 5), true, true)));
        addKey(KEY, "default", Optional.empty());
    }

    void addKey(String name, String project, Optional<VolumeId> volume) {
        change(new BackupChange.AddKey(project, volume, new WrappedKey(name, "sample", "check")));
        change(new BackupChange.CheckKey(name, "check"));
    }

    MetaReply log(MetaCommand command) {
        ByteBuf entry = MetaCommandCodec.encodeNew(command);
        MetaTransition done = MetaTransition.apply(state, MetaCommandCodec.decode(entry));
        entry.release();
        if (done.reply().code() != ErrorCode.OK) {
            assertThat(done.next()).as("a refusal changes nothing").isEqualTo(state);
        }
        become(done.next());
        return done.reply();
    }

    void become(MetaState next) {
        MetaRecords.Changes changes = MetaRecords.between(state, next);
        changes.deletes().forEach(stored::remove);
        stored.putAll(changes.puts());
        state = next;
        MetaRecords.Loader loader = new MetaRecords.Loader();
        stored.forEach(loader::add);
        assertThat(loader.state().backups()).isEqualTo(backups());
    }

    long change(BackupChange change) {
        return log(new BackupCommand(change)).orThrow().id();
    }

    ErrorCode tried(BackupChange change) {
        return log(new BackupCommand(change)).code();
    }

    MetaReply report(JobStep step) {
        return log(new BackupCommand(new BackupChange.Reported("worker", step, nowMs, true)));
    }

    ClusterImage image() {
        return state.image().orElseThrow();
    }

    Backups backups() {
        return state.backups();
    }

    Volume volume(VolumeId id) {
        return image().volumes().get(id);
    }

    List<Long> snapshots(VolumeId id) {
        return volume(id).snapshots().stream().filter(Snapshot::visible).map(Snapshot::id).toList();
    }

    Chain chain(VolumeId id) {
        return backups().chainsOf(id).stream()
                .filter(chain -> chain.phase() == Chain.Phase.SCHEDULED)
                .findFirst()
                .orElseThrow();
    }

    /** The placement groups do all that they are told. */
    void settle() {
        long version;
        do {
            version = state.version();
            step();
        } while (state.version() != version);
    }

    /** They do one thing for each volume. */
    void step() {
        for (VolumeId id : image().volumes().keySet()) {
            Volume volume = volume(id);
            VolumeAccess access = image().accessTo(id);
            if (volume.state() == Volume.State.CREATING) {
                log(new VolumeCommand.VolumeOpened(id));
            } else if (!access.admitted()) {
                log(MetaFixtures.admitted(id.value(), access.admissionVersion()));
            } else if (volume.sealing().isPresent()) {
                log(
                        volume.setBeingTaken()
                                .<MetaCommand>map(SnapshotCommand.SnapshotSetSealed::new)
                                .orElse(
                                        new SnapshotCommand.LayerSealed(
                                                id, volume.sealing().get().snapshot())));
            } else if (volume.lifecycle().size().pendingBytes().isPresent()) {
                log(new VolumeCommand.VolumeResized(id, volume.lifecycle().size().version()));
            }
        }
    }

    VolumeId create(String name) {
        VolumeId id = new VolumeId(log(MetaFixtures.create(name)).orThrow().id());
        settle();
        return id;
    }

    long schedule(List<BackupRule> rules, VolumeId... volumes) {
        return change(
                new BackupChange.SetSchedule(List.of(volumes), "paris", rules, false, nowMs, seed));
    }

    /** A minute later; returns the attempt. */
    long begin(long schedule) {
        nowMs += MINUTE;
        change(new BackupChange.Begin(schedule, nowMs, seed));
        settle();
        return change(new BackupChange.Attempt(schedule, 0, "worker"));
    }

    List<Backup> publish(long schedule, long attempt, Optional<Successor> successor) {
        List<Backup> set =
                backups().schedules().get(schedule).uploads().stream()
                        .map(Schedule.Upload::backup)
                        .toList();
        report(new JobStep.Complete(schedule, attempt)).orThrow();
        report(
                        new JobStep.Published(
                                schedule,
                                attempt,
                                set.stream()
                                        .map(each -> new JobStep.Written("digest", 1, 1, successor))
                                        .toList()))
                .orThrow();
        return set;
    }

    List<Backup> backUp(long schedule) {
        return publish(schedule, begin(schedule), Optional.empty());
    }

    Follower follow(boolean standby, List<Backup> set, Optional<VolumeId> existing) {
        long id =
                change(
                        new BackupChange.Follow(
                                "paris",
                                standby,
                                set.stream()
                                        .map(
                                                each ->
                                                        new BackupChange.Target(
                                                                each,
                                                                existing,
                                                                "copy-" + each.volume().name(),
                                                                "default",
                                                                MetaFixtures.slots(),
                                                                Optional.empty()))
                                        .toList(),
                                nowMs));
        settle();
        return backups().follower(id);
    }

    /** Claims and attaches; returns what the worker would report in the end. */
    JobStep.Applied fill(long id, List<Backup> set) {
        Follower follower = backups().follower(id);
        report(
                        new JobStep.Claimed(
                                id,
                                follower.attempt() + 1,
                                "proof",
                                set.stream().map(each -> each.volume().sizeBytes()).toList()))
                .orThrow();
        List<JobStep.Copy> copies = new ArrayList<>();
        for (VolumeId volume : follower.volumes()) {
            copies.add(
                    new JobStep.Copy(
                            set.get(copies.size()),
                            "digest",
                            new Epoch(log(attachAsWorker(volume)).orThrow().id())));
        }
        settle();
        return new JobStep.Applied(id, follower.attempt() + 1, copies);
    }

    static MetaCommand attachAsWorker(VolumeId volume) {
        return new AccessCommand.Attach(
                volume,
                Attachment.Mode.READ_WRITE,
                "worker",
                "host" + JobStep.Claimed.HOST_MARK,
                "proof",
                false,
                0,
                List.of(),
                0);
    }

    void apply(long id, List<Backup> set) {
        report(fill(id, set)).orThrow();
        settle();
    }

    ErrorCode promote(long id) {
        return tried(new BackupChange.Promote(id, backups().follower(id).numbers(), nowMs, seed));
    }

    ErrorCode attach(VolumeId id) {
        return log(MetaFixtures.attach(id.value(), "gw1", "guest")).code();
    }

    void recoverGroup() {
        log(groupRecovery()).orThrow();
        settle();
    }

    MetaCommand groupRecovery() {
        PlacementGroup group = image().placementGroups().get(new PlacementGroupId(1));
        return new GroupCommand.RecoverGroup(
                group.id(),
                group.raftGroupId(),
                group.replicaSet().version(),
                group.replicaSet().replicas().get(0),
                new UUID(8, state.version()),
                nowMs,
                1,
                2);
    }

    void recoverMeta() {
        become(
                new MetaRebuild(
                                MetaGeneration.next(image().metaGroupId(), image().version(), 0),
                                image().metaReplicas().replicas().get(0),
                                image().topology(),
                                Optional.empty(),
                                AuditEvent.of(Caller.local("root", "node-1"), "", "", "", nowMs),
                                Optional.empty())
                        .applyTo(state, Assertions::fail));
        settle();
    }
}
