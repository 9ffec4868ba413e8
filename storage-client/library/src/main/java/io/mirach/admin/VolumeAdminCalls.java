package io.mirach.admin;

import io.mirach.admin.host.MappingRequest;
import io.mirach.model.HostOrder;
import io.mirach.model.Project;
import io.mirach.model.SnapshotName;
import java.util.Optional;

/**
 * Builds the calls that change volumes, snapshots, attachments, projects and the trash. Nothing is
 * sent.
 */
public final class VolumeAdminCalls {
    private VolumeAdminCalls() {}

    public static AdminCall create(CreateVolumeRequest request) {
        return AdminCall.post(Routes.VOLUMES, request);
    }

    public static AdminCall change(String name, VolumeSettings settings) {
        return AdminCall.post(Routes.path(Routes.VOLUME_SETTINGS, name), settings);
    }

    public static AdminCall resize(String name, ResizeRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_SIZE, name), request);
    }

    public static AdminCall rename(String name, RenameRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_RENAME, name), request);
    }

    public static AdminCall cloneVolume(String parent, CloneRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_CLONES, parent), request);
    }

    public static AdminCall flatten(String name) {
        return AdminCall.post(Routes.path(Routes.VOLUME_FLATTEN, name));
    }

    public static AdminCall schedule(String volume, ScheduleRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_SCHEDULE, volume), request);
    }

    public static AdminCall setProject(String name, Project.QuotaChange change) {
        return AdminCall.post(Routes.path(Routes.PROJECT, name), change);
    }

    public static AdminCall removeProject(String name) {
        return AdminCall.delete(Routes.path(Routes.PROJECT, name));
    }

    public static AdminCall restore(String name, RestoreRequest request) {
        return AdminCall.post(Routes.path(Routes.TRASH_RESTORE, name), request);
    }

    public static AdminCall purge(String name, Optional<Long> id) {
        return AdminCall.delete(Routes.purge(name, id));
    }

    public static AdminCall emptyTrash() {
        return AdminCall.delete(Routes.TRASH);
    }

    public static AdminCall createSnapshot(String volume, CreateSnapshotRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_SNAPSHOTS, volume), request);
    }

    public static AdminCall createSnapshots(CreateSnapshotSetRequest request) {
        return AdminCall.post(Routes.SNAPSHOTS, request);
    }

    public static AdminCall protectSnapshot(SnapshotName name, ProtectSnapshotRequest request) {
        return AdminCall.post(Routes.of(Routes.SNAPSHOT_PROTECTION, name), request);
    }

    public static AdminCall rollBack(SnapshotName name, RollbackRequest request) {
        return AdminCall.post(Routes.of(Routes.SNAPSHOT_ROLLBACK, name), request);
    }

    public static AdminCall export(String volume, ExportRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_EXPORT, volume), request);
    }

    public static AdminCall removeExport(String volume, Optional<String> gateway) {
        return AdminCall.delete(Routes.export(volume, gateway));
    }

    public static AdminCall detach(String volume, DetachRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_DETACH, volume), request);
    }

    public static AdminCall deleteKeepingSnapshots(String volume, boolean now) {
        return AdminCall.delete(Routes.deletionKeepingSnapshots(volume, now));
    }

    /**
     * @param now bypassing the trash
     * @param deferred also if it has clones
     */
    public static AdminCall delete(
            String name, boolean now, boolean withSnapshots, boolean deferred) {
        return deletion(Routes.deletion(name, now, withSnapshots), deferred);
    }

    public static AdminCall deleteSnapshot(SnapshotName name, boolean deferred) {
        return deletion(Routes.of(name), deferred);
    }

    private static AdminCall deletion(String path, boolean deferred) {
        return AdminCall.delete(deferred ? Routes.deferred(path) : path);
    }

    public static AdminCall orderHost(String volume, HostOrderRequest request) {
        return AdminCall.post(Routes.path(Routes.VOLUME_HOSTS, volume), request);
    }

    public static AdminCall migrateHost(String volume, HostOrderRequest request) {
        return AdminCall.post(
                Routes.path(Routes.VOLUME_HOSTS, volume), MappingRequest.of(request, true));
    }

    public static AdminCall withdrawHost(String volume, String host) {
        return AdminCall.delete(
                Routes.path(Routes.VOLUME_HOST, volume)
                        .replace("{host}", HostOrder.checkHost(host)));
    }
}
