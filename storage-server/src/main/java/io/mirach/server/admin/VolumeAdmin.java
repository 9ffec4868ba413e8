package io.mirach.server.admin;

import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.cluster.NodeObservations;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.placement.SlotAssignment;
import java.time.Clock;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The admin API's part about volumes, on the meta leader. Blocks. Thread-safe. */
final class VolumeAdmin {
    private final MetaLeader leader;
    private final NodeObservations observations;
    private final StoredBytesSurvey survey;
    private final Outlook outlook;
    private final Clock clock;

    VolumeAdmin(
            MetaLeader leader,
            NodeObservations observations,
            StoredBytesSurvey survey,
            Outlook outlook,
            Clock clock) {
        this.leader = leader;
        this.observations = observations;
        this.survey = survey;
        this.outlook = outlook;
        this.clock = clock;
    }

    List<VolumeView> all() {
        ClusterImage image = leader.readyImage();
        List<Volume> volumes =
                image.volumes().values().stream()
                        .filter(volume -> volume.lifecycle().trashed().isEmpty())
                        .toList();
        return leader.reports(image).volumes(volumes, stored(image, volumes));
    }

    VolumeView one(String name) {
        ClusterImage image = leader.readyImage();
        Volume volume = ClusterService.requireVolume(image, name);
        return leader.reports(image).volume(volume, stored(image, List.of(volume)));
    }

    Map<VolumeId, Long> stored(ClusterImage image, Collection<Volume> volumes) {
        return MetaLeader.join(survey.take(image, volumes), MetaLeader.SURVEY_TIMEOUT_MS);
    }

    VolumeView create(CreateVolumeRequest request) {
        ClusterImage before = leader.readyImage();
        if (before.volumeNamed(request.name()).isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + request.name() + "' already");
        }
        MetaReply created =
                leader.change(
                        new VolumeCommand.CreateVolume(
                                request.name(),
                                request.sizeBytes(),
                                request.extentBytes(),
                                SlotAssignment.forNewVolume(
                                        before, group -> observations.unledMs(group.raftGroupId())),
                                clock.millis(),
                                request.strictReads(),
                                request.labels()));
        return created(new VolumeId(created.id()), request.name());
    }

    /** A volume that is being created, once it can be used. */
    VolumeView created(VolumeId id, String name) {
        // If its groups take longer, the answer says CREATING.
        ClusterImage image =
                leader.settled(
                        current ->
                                current.volumes().get(id) == null
                                        || current.volumes().get(id).state()
                                                != Volume.State.CREATING);
        Volume volume = image.volumes().get(id);
        if (volume == null) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_VOLUME,
                    "volume " + name + " was deleted while it was being created");
        }
        return leader.reports(image).volume(volume, Map.of());
    }

    VolumeView change(String name, VolumeSettings settings) {
        VolumeId id = ClusterService.requireVolume(leader.readyImage(), name).id();
        // First the one that can be refused, for an unknown project or its quota: then nothing else
        // is changed either.
        if (settings.labels().isPresent()) {
            leader.change(new VolumeCommand.SetLabels(id, settings.labels().get()));
        }
        if (settings.strictReads().isPresent()) {
            leader.change(new VolumeCommand.SetStrictReads(id, settings.strictReads().get()));
        }
        if (settings.limits().isPresent()) {
            leader.change(new VolumeCommand.SetIoLimits(id, settings.limits().get()));
        }
        ClusterImage image = leader.image();
        return leader.reports(image).volume(ClusterService.requireVolume(image, name), Map.of());
    }

    VolumeView schedule(String name, ScheduleRequest request) {
        VolumeId id = ClusterService.requireVolume(leader.readyImage(), name).id();
        leader.change(new VolumeCommand.SetSchedule(id, request.schedule()));
        ClusterImage image = leader.image();
        return leader.reports(image).volume(ClusterService.requireVolume(image, name), Map.of());
    }

    /** Returns once it has its new size; if that takes long, the answer says what is pending. */
    VolumeView resize(String name, ResizeRequest request) {
        VolumeId id = ClusterService.requireVolume(leader.readyImage(), name).id();
        leader.change(
                new VolumeCommand.ResizeVolume(
                        id, request.sizeBytes(), request.shrink(), request.reconnect()));
        ClusterImage image =
                leader.settled(
                        current ->
                                Optional.ofNullable(current.volumes().get(id))
                                        .flatMap(v -> v.lifecycle().size().pendingBytes())
                                        .isEmpty());
        return leader.reports(image).volume(ClusterService.requireVolume(image, name), Map.of());
    }

    /**
     * To the trash, unless there is none. Else returns once its blocks are gone, or are sure to go.
     */
    void delete(String name, boolean now, boolean withSnapshots) {
        VolumeId id = ClusterService.requireVolume(leader.readyImage(), name).id();
        if (!now && outlook.trashKeepMs() > 0) {
            leader.change(
                    new VolumeCommand.TrashVolume(
                            id, withSnapshots, clock.millis(), outlook.trashKeepMs()));
            return;
        }
        leader.change(
                withSnapshots
                        ? new VolumeCommand.DeleteVolumeAndSnapshots(id, clock.millis())
                        : new VolumeCommand.DeleteVolume(id));
        leader.settled(image -> !image.volumes().containsKey(id));
    }
}
