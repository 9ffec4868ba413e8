package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.body;
import static io.mirach.server.admin.http.HttpMessages.volumeName;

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
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.volume.NamedVolume;

/** The admin API's routes about volumes, who may use them, projects and the trash. */
final class VolumeRoutes {
    private VolumeRoutes() {}

    static void add(ApiRoutes routes) {
        volumes(routes);
        access(routes);
        projects(routes);
        trash(routes);
    }

    private static void volumes(ApiRoutes routes) {
        routes.list(
                Routes.VOLUMES,
                Permission.SEE_VOLUMES,
                (admin, request) -> admin.volumeAdmin().all(new Paging(request)));
        routes.get(
                Routes.VOLUME,
                Permission.SEE_VOLUMES,
                (admin, request) -> admin.volumeAdmin().one(NamedVolume.of(request)));
        routes.get(
                Routes.VOLUME_ENCRYPTION,
                Permission.SEE_VOLUMES,
                (admin, request) -> admin.encryptionAdmin().of(NamedVolume.of(request)));
        routes.post(
                Routes.VOLUMES,
                Permission.CHANGE_VOLUMES,
                (admin, request) -> {
                    var body = body(request, CreateVolumeRequest.class);
                    return admin.volumeAdmin().create(body, IdempotencyKey.of(request, body));
                });
        routes.post(
                Routes.VOLUME_SETTINGS,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.volumeAdmin()
                                .change(
                                        NamedVolume.of(request),
                                        body(request, VolumeSettings.class)));
        routes.destroy(
                Routes.VOLUME_SCHEDULE,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.volumeAdmin()
                                .schedule(
                                        NamedVolume.of(request),
                                        body(request, ScheduleRequest.class)));
        routes.post(
                Routes.VOLUME_SIZE,
                Permission.CHANGE_VOLUMES,
                (admin, request) -> {
                    var body = body(request, ResizeRequest.class);
                    if (body.shrink()) {
                        Query.of(request).requireUnderstood();
                    }
                    return admin.volumeAdmin().resize(NamedVolume.of(request), body);
                });
        routes.post(
                Routes.VOLUME_RENAME,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.volumeAdmin()
                                .rename(
                                        NamedVolume.of(request),
                                        body(request, RenameRequest.class)));
        routes.delete(
                Routes.VOLUME,
                Permission.CHANGE_VOLUMES,
                (admin, request) -> delete(routes, admin, request),
                Parameter.NOW,
                Parameter.WITH_SNAPSHOTS,
                Parameter.DEFERRED);
    }

    private static void delete(ApiRoutes routes, ClusterAdmin admin, Context request) {
        boolean now = Query.of(request).isSet(Parameter.NOW);
        if (now) {
            routes.require(request, Permission.PURGE);
        }
        boolean withSnapshots = Query.of(request).isSet(Parameter.WITH_SNAPSHOTS);
        if (Query.of(request).isSet(Parameter.DEFERRED)) {
            admin.volumeAdmin().deleteDeferred(NamedVolume.of(request), now, withSnapshots);
        } else {
            admin.volumeAdmin().delete(NamedVolume.of(request), now, withSnapshots);
        }
    }

    private static void access(ApiRoutes routes) {
        routes.list(
                Routes.ATTACHMENTS,
                Permission.SEE_VOLUMES,
                (admin, request) ->
                        new Paging(request)
                                .of(
                                        admin.statusAdmin().reports().attachments().stream(),
                                        view -> new Paging.Cursor(view.volume(), view.epoch()))
                                .toList());
        routes.post(
                Routes.VOLUME_EXPORT,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.accessAdmin()
                                .export(
                                        NamedVolume.of(request),
                                        body(request, ExportRequest.class),
                                        Query.of(request).patience()),
                Parameter.WAIT);
        routes.delete(
                Routes.VOLUME_EXPORT,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.accessAdmin()
                                .removeExport(
                                        NamedVolume.of(request),
                                        Query.of(request).text(Parameter.GATEWAY),
                                        Query.of(request).patience()),
                Parameter.GATEWAY,
                Parameter.WAIT);
        routes.order(
                Routes.VOLUME_DETACH,
                Permission.CHANGE_VOLUMES,
                (admin, request) -> {
                    Exchange.endWithCaller();
                    admin.accessAdmin()
                            .detach(NamedVolume.of(request), body(request, DetachRequest.class));
                });
    }

    private static void projects(ApiRoutes routes) {
        routes.list(
                Routes.PROJECTS,
                Permission.SEE_VOLUMES,
                (admin, request) ->
                        Paging.byName(request, admin.projectAdmin().all(), ProjectView::name));
        routes.post(
                Routes.PROJECT,
                Permission.ADMINISTER,
                (admin, request) ->
                        admin.projectAdmin()
                                .set(
                                        volumeName(request),
                                        body(request, Project.QuotaChange.class)));
        routes.delete(
                Routes.PROJECT,
                Permission.ADMINISTER,
                (admin, request) -> admin.projectAdmin().remove(volumeName(request)));
    }

    private static void trash(ApiRoutes routes) {
        routes.list(
                Routes.TRASH,
                Permission.SEE_VOLUMES,
                (admin, request) -> admin.trashAdmin().all(new Paging(request)));
        routes.post(
                Routes.TRASH_RESTORE,
                Permission.CHANGE_VOLUMES,
                (admin, request) ->
                        admin.trashAdmin()
                                .restore(
                                        NamedVolume.of(request),
                                        body(request, RestoreRequest.class)));
        routes.delete(
                Routes.TRASH,
                Permission.PURGE,
                (admin, request) -> {
                    requireCollection(request.path());
                    admin.trashAdmin().empty();
                });
        routes.delete(
                Routes.TRASHED,
                Permission.PURGE,
                (admin, request) ->
                        admin.trashAdmin()
                                .purge(
                                        NamedVolume.of(request),
                                        Query.of(request).number(Parameter.ID)),
                Parameter.ID);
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
