package io.mirach.server.metadata;

import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Protection;
import io.mirach.model.Snapshot;
import io.mirach.model.Volume;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.backup.Backups;
import io.mirach.server.metadata.backup.Schedule;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A change under two more rules for the snapshots of backups. It is refused if its {@link
 * LastingUse} exceeds a quota. If it is a recovery, it deletes no snapshot; see {@link BackupEdit}.
 */
@NullMarked
public record Guarded(MetaCommand change) implements MetaCommand {
    /** Bounds the size of an entry. */
    private static final int MAX_PROTECTIONS = 2000;

    /**
     * What the leader logs for a user's request. Below the level it applies the rules to its own
     * state, so concurrent requests can slip through. Then it fails with OVER_QUOTA.
     */
    public static MetaCommand ifNeeded(MetaCommand request, MetaState state) {
        if (state.backups().stores().isEmpty() || !(recovers(request) || changesVolumes(request))) {
            return request;
        }
        if (state.level().inForce() >= ClusterLevel.GUARDED_SNAPSHOTS) {
            return new Guarded(request);
        }
        if (request instanceof GroupCommand.RecoverGroup recovery) {
            return afterProtections(recovery, state);
        }
        new LastingUse(MetaTransition.apply(state, request).next())
                .requireWithinQuotas(new LastingUse(state));
        return request;
    }

    private static boolean changesVolumes(MetaCommand request) {
        return CommandParts.of(request, MetaCommand.class).stream()
                .anyMatch(part -> part instanceof VolumeCommand || part instanceof SnapshotCommand);
    }

    /** Every release keeps a protected snapshot. This protects those of the running backups. */
    private static MetaCommand afterProtections(GroupCommand.RecoverGroup order, MetaState state) {
        Backups backups = state.backups();
        ClusterImage image = state.image().orElseThrow();
        Predicate<Volume> inGroup = volume -> volume.slots().contains(order.placementGroup());
        Stream<MetaCommand> protections =
                backups.schedules().values().stream()
                        .map(schedule -> uploading(schedule, image))
                        .filter(set -> set.stream().anyMatch(inGroup))
                        .flatMap(List::stream)
                        .flatMap(volume -> protections(volume, backups, order.atMs()))
                        .limit(MAX_PROTECTIONS);
        List<MetaCommand> all = Stream.concat(protections, Stream.of(order)).toList();
        return all.size() == 1 ? order : new AllOf(all);
    }

    private static List<Volume> uploading(Schedule schedule, ClusterImage image) {
        return schedule.uploads().stream()
                .flatMap(upload -> image.volumes().find(upload.volume()).stream())
                .toList();
    }

    private static Stream<MetaCommand> protections(Volume volume, Backups backups, long atMs) {
        return backups.held(volume.id()).stream()
                .flatMap(id -> volume.snapshot(id).stream())
                .filter(each -> each.state() == Snapshot.State.READY)
                .filter(each -> each.protection().equals(Protection.NONE))
                .map(
                        each ->
                                new SnapshotCommand.ProtectSnapshot(
                                        volume.id(), each.id(), new Protection(true, 0), atMs));
    }

    boolean recovers() {
        return recovers(change);
    }

    private static boolean recovers(MetaCommand command) {
        return command instanceof GroupCommand.RecoverGroup
                || command instanceof DoubtCommand.RecoverAndMark;
    }

    @Override
    public int level() {
        return Math.max(ClusterLevel.GUARDED_SNAPSHOTS, change.level());
    }

    @Override
    public MetaTransition apply(MetaState state, ClusterImage image) {
        MetaTransition done = change.apply(state, image);
        try {
            if (done.reply().code() == ErrorCode.OK && !recovers()) {
                new LastingUse(done.next()).requireWithinQuotas(new LastingUse(state));
            }
            return done;
        } catch (MirachException e) {
            return MetaTransition.refuse(state, e.code(), e.getMessage(), e.remedy());
        }
    }

    @Override
    public String described() {
        return change.described();
    }
}
