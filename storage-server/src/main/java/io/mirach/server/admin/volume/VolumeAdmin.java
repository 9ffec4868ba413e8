package io.mirach.server.admin.volume;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.RenameRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.IoLimitsChange;
import io.mirach.model.Pool;
import io.mirach.model.Stripes;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.VolumeLabels;
import io.mirach.model.VolumeOption;
import io.mirach.model.VolumeOptions;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.leader.Outlook;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.metadata.AboutVolume;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.Receipt;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/** The admin API's part about volumes, on the meta leader. Blocks. Thread-safe. */
public final class VolumeAdmin {
    private final MetaLeader leader;
    private final Creations creations;
    private final NewSlots slots;
    private final StoredBytesSurvey survey;
    private final Outlook outlook;
    private final ClusterClock clock;
    private final Function<String, Optional<VolumeKey>> keys;

    /**
     * @param keys for a new volume, by its project
     */
    public VolumeAdmin(
            MetaLeader leader,
            Creations creations,
            NewSlots slots,
            StoredBytesSurvey survey,
            Outlook outlook,
            ClusterClock clock,
            Function<String, Optional<VolumeKey>> keys) {
        this.keys = keys;
        this.leader = leader;
        this.creations = creations;
        this.slots = slots;
        this.survey = survey;
        this.outlook = outlook;
        this.clock = clock;
    }

    public List<VolumeView> all(Paging paging, Predicate<Volume> wanted) {
        ClusterImage image = leader.readyImage();
        List<Volume> volumes =
                paging.of(
                                paging.volumes(image)
                                        .filter(volume -> volume.lifecycle().trashed().isEmpty())
                                        .filter(wanted),
                                Paging.Cursor::of)
                        .toList();
        return leader.reports(image).volumes(volumes, stored(image, volumes));
    }

    public VolumeView one(NamedVolume named) {
        ClusterImage image = leader.readyImage();
        Volume volume = named.in(image);
        return leader.reports(image).volume(volume, stored(image, List.of(volume)));
    }

    Map<VolumeId, Long> stored(ClusterImage image, Collection<Volume> volumes) {
        return MetaLeader.join(survey.take(image, volumes), MetaLeader.SURVEY_TIMEOUT_MS);
    }

    public VolumeView create(CreateVolumeRequest request, Optional<IdempotencyKey> key) {
        Creations.Made made =
                creations.once(key, Receipt.Kind.VOLUME, log -> log.apply(creation(request)).id());
        return created(new VolumeId(made.id())).orElseThrow(() -> deletedSince(request.name()));
    }

    private MetaCommand creation(CreateVolumeRequest request) {
        requireRightTo(request.limits());
        leader.awaitReady();
        // Names are unique in the whole cluster.
        ClusterImage before = leader.wholeImage();
        if (before.volumeNamed(request.name()).isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + request.name() + "' already");
        }
        VolumeLabels labels = inOwnProject(request.labels());
        Optional<VolumeKey> key = keys.apply(labels.project());
        return new VolumeCommand.CreateVolume(
                request.name(),
                request.sizeBytes(),
                request.extentBytes(),
                slots.choose(
                        new NewSlots.Request(
                                request.name(),
                                request.pool().orElse(Pool.DEFAULT),
                                request.sizeBytes(),
                                request.options().find(VolumeOption.STRIPES).orElse(Stripes.AUTO),
                                request.near())),
                clock.millis(),
                VolumeKey.replace(VolumeOptions.DEFAULT.with(request.options()), key),
                labels,
                request.limits());
    }

    void requireRightTo(Optional<IoLimitsChange> limits) {
        if (limits.isPresent() && !leader.caller().may(Permission.LIMIT)) {
            throw new MirachException(
                    ErrorCode.FORBIDDEN,
                    "I/O limits are set by the cluster's operators, and by platforms");
        }
    }

    VolumeLabels inOwnProject(VolumeLabels asked) {
        String own = leader.caller().tenant().orElse(asked.project());
        if (!asked.project().equals(VolumeLabels.DEFAULT_PROJECT)) {
            requireOwnProject(asked.project());
        }
        return new VolumeLabels(own, asked.tags());
    }

    /** To a tenant there is no other. */
    private void requireOwnProject(String project) {
        if (!leader.caller().tenant().orElse(project).equals(project)) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_PROJECT, "there is no project '" + project + "'");
        }
    }

    /** A volume that is being created, once it can be used; empty if it is gone. */
    Optional<VolumeView> created(VolumeId id) {
        // If its groups take longer, the answer says CREATING.
        ClusterImage image =
                leader.settled(
                        current ->
                                current.volumes().get(id) == null
                                        || current.volumes().get(id).state()
                                                != Volume.State.CREATING);
        return image.volumes()
                .find(id)
                .filter(Volume::exists)
                .map(volume -> leader.reports(image).volume(volume, Map.of()));
    }

    static MirachException deletedSince(String name) {
        return new MirachException(
                ErrorCode.NO_SUCH_VOLUME,
                "volume " + name + " was created, and has been deleted since");
    }

    public VolumeView change(NamedVolume named, VolumeSettings settings) {
        VolumeId id = named.in(leader.readyImage()).id();
        settings.labels().flatMap(VolumeLabels.Change::project).ifPresent(this::requireOwnProject);
        requireRightTo(settings.limits());
        List<MetaCommand> changes = new ArrayList<>();
        settings.labels().ifPresent(labels -> changes.add(new VolumeCommand.SetLabels(id, labels)));
        if (!settings.options().changesNothing()) {
            changes.add(new VolumeCommand.SetOptions(id, settings.options()));
        }
        settings.limits()
                .ifPresent(limits -> changes.add(new VolumeCommand.SetIoLimits(id, limits)));
        leader.changeAll(changes);
        if (settings.labels().flatMap(VolumeLabels.Change::project).isPresent()) {
            // Those who lost the volume by the move are fenced before the answer.
            leader.settled(
                    now -> now.accessTo(id).attachments().stream().allMatch(Attachment::held));
        }
        return view(leader, leader.image(), id);
    }

    /** Of a volume that was just changed: by its id, since its name may be another's by now. */
    static VolumeView view(MetaLeader leader, ClusterImage image, VolumeId id) {
        Volume volume =
                Optional.ofNullable(image.volumes().get(id))
                        .filter(Volume::exists)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "the volume was deleted meanwhile"));
        return leader.reports(image).volume(volume, Map.of());
    }

    public VolumeView rename(
            NamedVolume named, RenameRequest request, Optional<IdempotencyKey> key) {
        VolumeId renamed =
                creations.changeOnce(
                        key,
                        () -> {
                            VolumeId id = named.in(leader.readyImage()).id();
                            return new AboutVolume(
                                    id,
                                    new VolumeCommand.RenameVolume(id, request.name()),
                                    Optional.empty());
                        });
        return view(leader, leader.image(), renamed);
    }

    public VolumeView schedule(NamedVolume named, ScheduleRequest request) {
        SnapshotRescheduling change = changeOf(named, request);
        VolumeId id = change.volume().id();
        leader.change(new VolumeCommand.SetSchedule(id, change.next()));
        return view(leader, leader.image(), id);
    }

    public SchedulePreview preview(NamedVolume named, ScheduleRequest request) {
        return changeOf(named, request).preview(leader.wholeImage());
    }

    private SnapshotRescheduling changeOf(NamedVolume named, ScheduleRequest request) {
        Volume volume = named.in(leader.readyImage());
        return new SnapshotRescheduling(
                volume, request.schedule(), request.graceMs(), clock.time());
    }

    /** Returns once it has its new size; if that takes long, the answer says what is pending. */
    public VolumeView resize(NamedVolume named, ResizeRequest request) {
        VolumeId id = named.in(leader.readyImage()).id();
        leader.change(
                new VolumeCommand.ResizeVolume(
                        id, request.sizeBytes(), request.shrink(), request.reconnect()));
        ClusterImage image =
                leader.settled(
                        current ->
                                Optional.ofNullable(current.volumes().get(id))
                                        .flatMap(v -> v.lifecycle().size().pendingBytes())
                                        .isEmpty());
        return view(leader, image, id);
    }

    /**
     * How a volume is deleted.
     *
     * @param now without a way back
     * @param deferred one with clones waits in the trash until they are gone
     * @param keepSnapshots the same, and for its snapshots too
     */
    public record Deletion(
            boolean now, boolean withSnapshots, boolean deferred, boolean keepSnapshots) {
        public Deletion {
            if (withSnapshots && keepSnapshots) {
                throw new MirachException(
                        ErrorCode.INVALID_ARGUMENT, "snapshots are either deleted or kept");
            }
        }
    }

    /**
     * To the trash, unless there is none. Else returns once its blocks are gone, or are sure to go.
     */
    public void delete(
            NamedVolume named,
            Deletion how,
            Optional<String> revision,
            Optional<IdempotencyKey> key) {
        VolumeId id =
                creations.changeOnce(
                        key,
                        () -> {
                            Volume volume = named.in(leader.readyImage());
                            return new AboutVolume(volume.id(), deletion(volume, how), revision);
                        });
        if (!how.deferred() && !how.keepSnapshots() && skipsTrash(how)) {
            leader.settled(image -> !image.volumes().containsKey(id));
        }
    }

    private boolean skipsTrash(Deletion how) {
        return how.now() || outlook.trashKeepMs() == 0;
    }

    private MetaCommand deletion(Volume volume, Deletion how) {
        VolumeId id = volume.id();
        AgreedTime time = clock.time();
        long keepMs = how.now() ? 0 : time.atLeast(outlook.trashKeepMs());
        if (how.keepSnapshots()) {
            return new VolumeCommand.TrashVolumeKeepingSnapshots(
                    id, time.toUnlock(List.of()), keepMs);
        }
        long nowMs = time.toUnlock(volume.snapshots());
        if (how.deferred()) {
            return new VolumeCommand.TrashVolumeDeferred(id, how.withSnapshots(), nowMs, keepMs);
        }
        if (!skipsTrash(how)) {
            return new VolumeCommand.TrashVolume(id, how.withSnapshots(), nowMs, keepMs);
        }
        return how.withSnapshots()
                ? new VolumeCommand.DeleteVolumeAndSnapshots(id, nowMs)
                : new VolumeCommand.DeleteVolume(id);
    }
}
