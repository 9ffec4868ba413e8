package io.mirach.server.admin;

import static io.mirach.server.admin.HttpMessages.body;
import static io.mirach.server.admin.HttpMessages.isSet;
import static io.mirach.server.admin.HttpMessages.query;
import static io.mirach.server.admin.HttpMessages.queryNumber;
import static io.mirach.server.admin.HttpMessages.volumeName;

import io.javalin.http.Context;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DetachRequest;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ProjectView;
import io.mirach.admin.RenameRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.RestoreRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.VolumeSettings;
import io.mirach.model.Project;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;

/** The admin API's routes about volumes, who may use them, projects and the trash. */
final class VolumeRoutes {
    private VolumeRoutes() {}

    static void add(LeaderRoutes routes) {
        volumes(routes);
        access(routes);
        projects(routes);
        trash(routes);
    }

    private static void volumes(LeaderRoutes routes) {
        routes.get(
                Routes.VOLUMES, (admin, request) -> admin.volumeAdmin().all(new Paging(request)));
        routes.get(
                Routes.VOLUME,
                (admin, request) -> admin.volumeAdmin().one(NamedVolume.of(request)));
        routes.post(
                Routes.VOLUMES,
                (admin, request) -> {
                    var body = body(request, CreateVolumeRequest.class);
                    return admin.volumeAdmin().create(body, IdempotencyKey.of(request, body));
                });
        routes.post(
                Routes.VOLUME_SETTINGS,
                (admin, request) ->
                        admin.volumeAdmin()
                                .change(
                                        NamedVolume.of(request),
                                        body(request, VolumeSettings.class)));
        routes.post(
                Routes.VOLUME_SCHEDULE,
                (admin, request) ->
                        admin.volumeAdmin()
                                .schedule(
                                        NamedVolume.of(request),
                                        body(request, ScheduleRequest.class)));
        routes.post(
                Routes.VOLUME_SIZE,
                (admin, request) ->
                        admin.volumeAdmin()
                                .resize(
                                        NamedVolume.of(request),
                                        body(request, ResizeRequest.class)));
        routes.post(
                Routes.VOLUME_RENAME,
                (admin, request) ->
                        admin.volumeAdmin()
                                .rename(
                                        NamedVolume.of(request),
                                        body(request, RenameRequest.class)));
        routes.delete(Routes.VOLUME, VolumeRoutes::delete);
    }

    private static void delete(ClusterAdmin admin, Context request) {
        boolean now = isSet(request, "now");
        boolean withSnapshots = isSet(request, "with-snapshots");
        if (isSet(request, "deferred")) {
            admin.volumeAdmin().deleteDeferred(NamedVolume.of(request), now, withSnapshots);
        } else {
            admin.volumeAdmin().delete(NamedVolume.of(request), now, withSnapshots);
        }
    }

    private static void access(LeaderRoutes routes) {
        routes.get(
                Routes.ATTACHMENTS,
                (admin, request) ->
                        new Paging(request)
                                .of(
                                        admin.statusAdmin().reports().attachments().stream(),
                                        view -> new Paging.Cursor(view.volume(), view.epoch()))
                                .toList());
        routes.post(
                Routes.VOLUME_EXPORT,
                (admin, request) ->
                        admin.accessAdmin()
                                .export(
                                        NamedVolume.of(request),
                                        body(request, ExportRequest.class),
                                        HttpMessages.patience(request)));
        routes.delete(
                Routes.VOLUME_EXPORT,
                (admin, request) ->
                        admin.accessAdmin()
                                .removeExport(
                                        NamedVolume.of(request),
                                        query(request, "gateway"),
                                        HttpMessages.patience(request)));
        routes.order(
                Routes.VOLUME_DETACH,
                (admin, request) ->
                        admin.accessAdmin()
                                .detach(
                                        NamedVolume.of(request),
                                        body(request, DetachRequest.class)));
    }

    private static void projects(LeaderRoutes routes) {
        routes.get(
                Routes.PROJECTS,
                (admin, request) ->
                        Paging.byName(request, admin.projectAdmin().all(), ProjectView::name));
        routes.post(
                Routes.PROJECT,
                (admin, request) ->
                        admin.projectAdmin()
                                .set(
                                        volumeName(request),
                                        body(request, Project.QuotaChange.class)));
        routes.delete(
                Routes.PROJECT,
                (admin, request) -> admin.projectAdmin().remove(volumeName(request)));
    }

    private static void trash(LeaderRoutes routes) {
        routes.get(Routes.TRASH, (admin, request) -> admin.trashAdmin().all(new Paging(request)));
        routes.post(
                Routes.TRASH_RESTORE,
                (admin, request) ->
                        admin.trashAdmin()
                                .restore(
                                        NamedVolume.of(request),
                                        body(request, RestoreRequest.class)));
        routes.delete(
                Routes.TRASH,
                (admin, request) -> {
                    requireCollection(request.path());
                    admin.trashAdmin().empty();
                });
        routes.delete(
                Routes.TRASHED,
                (admin, request) ->
                        admin.trashAdmin()
                                .purge(NamedVolume.of(request), queryNumber(request, "id")));
    }

    /**
     * The router takes {@code /v1/trash/} for {@code /v1/trash}: whoever deletes one volume, and
     * has an empty name for it, must not delete them all.
     */
    static void requireCollection(String path) {
        if (path.endsWith("/")) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "'" + path + "' names no volume")
                    .withRemedy("to delete all that is in the trash: DELETE " + Routes.TRASH);
        }
    }
}
