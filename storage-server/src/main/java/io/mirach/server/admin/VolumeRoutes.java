package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.volumeName;

import io.javalin.http.Context;
import io.mirach.admin.AttachmentView;
import io.mirach.admin.CreateVolumeRequest;
import io.mirach.admin.DetachRequest;
import io.mirach.admin.EncryptionView;
import io.mirach.admin.ExportRequest;
import io.mirach.admin.ExportView;
import io.mirach.admin.HostOrderView;
import io.mirach.admin.ProjectView;
import io.mirach.admin.RenameRequest;
import io.mirach.admin.ResizeRequest;
import io.mirach.admin.RestoreRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.ScheduleRequest;
import io.mirach.admin.TrashedView;
import io.mirach.admin.VolumeSettings;
import io.mirach.admin.VolumeView;
import io.mirach.admin.doubt.AcceptRequest;
import io.mirach.admin.doubt.DoubtCalls;
import io.mirach.admin.host.MappingRequest;
import io.mirach.model.Project;
import io.mirach.model.Volume;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.Exchange;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.volume.VolumeAdmin;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** The admin API's routes about volumes, who may use them, projects and the trash. */
final class VolumeRoutes {
    private VolumeRoutes() {}

    static void add(ApiRoutes routes) {
        volumes(routes);
        doubts(routes);
        access(routes.about("Attachments"));
        hosts(routes.about("Attachments"));
        projects(routes.about("Projects"));
        trash(routes.about("Trash"));
    }

    private static void volumes(ApiRoutes routes) {
        routes.get(Routes.VOLUMES, Permission.SEE_VOLUMES)
                .named("listVolumes", "List volumes")
                .takes(Parameter.TAG, Parameter.ID)
                .paged()
                .lists(
                        VolumeView.class,
                        (admin, request) ->
                                admin.volumeAdmin()
                                        .all(new Paging(request), wanted(Query.of(request))));
        routes.get(Routes.VOLUME, Permission.SEE_VOLUMES)
                .named("getVolume", "Show a volume")
                .answers(
                        VolumeView.class,
                        (admin, request) -> admin.volumeAdmin().one(NamedVolume.of(request)));
        routes.get(Routes.VOLUME_ENCRYPTION, Permission.SEE_VOLUMES)
                .named("getVolumeEncryption", "Show a volume's LUKS header, if it has one")
                .answers(
                        EncryptionView.class,
                        (admin, request) -> admin.encryptionAdmin().of(NamedVolume.of(request)));
        routes.post(Routes.VOLUMES, Permission.CHANGE_VOLUMES)
                .named("createVolume", "Create a thin volume")
                .body(CreateVolumeRequest.class)
                .answersOnce(
                        VolumeView.class,
                        (admin, request, body, key) -> admin.volumeAdmin().create(body, key));
        routes.post(Routes.VOLUME_SETTINGS, Permission.CHANGE_VOLUMES)
                .named("changeVolumeSettings", "Change a volume's limits, labels or reads")
                .details("`limits` also needs the permission `LIMIT`.")
                .body(VolumeSettings.class)
                .answers(
                        VolumeView.class,
                        (admin, request, body) ->
                                admin.volumeAdmin().change(NamedVolume.of(request), body));
        routes.post(Routes.VOLUME_SCHEDULE, Permission.CHANGE_VOLUMES)
                .named("setVolumeSchedule", "Set or end a volume's schedule of snapshots")
                .destroys()
                .body(ScheduleRequest.class)
                .answers(
                        VolumeView.class,
                        (admin, request, body) ->
                                admin.volumeAdmin().schedule(NamedVolume.of(request), body));
        routes.post(Routes.VOLUME_SCHEDULE_PREVIEW, Permission.CHANGE_VOLUMES)
                .named("previewVolumeSchedule", "Show what a snapshot schedule would expire")
                .body(ScheduleRequest.class)
                .answers(
                        SchedulePreview.class,
                        (admin, request, body) ->
                                admin.volumeAdmin().preview(NamedVolume.of(request), body));
        routes.post(Routes.VOLUME_SIZE, Permission.CHANGE_VOLUMES)
                .named("resizeVolume", "Resize a volume")
                .takes(Parameter.REVISION)
                .body(ResizeRequest.class)
                .answers(
                        VolumeView.class,
                        (admin, request, body) -> {
                            if (body.shrink()) {
                                Query.of(request).requireUnderstood();
                            }
                            heedRevision(admin, request);
                            return admin.volumeAdmin().resize(NamedVolume.of(request), body);
                        });
        routes.post(Routes.VOLUME_RENAME, Permission.CHANGE_VOLUMES)
                .named("renameVolume", "Rename a volume")
                .body(RenameRequest.class)
                .answersOnce(
                        VolumeView.class,
                        (admin, request, body, key) ->
                                admin.volumeAdmin().rename(NamedVolume.of(request), body, key));
        routes.delete(Routes.VOLUME, Permission.CHANGE_VOLUMES)
                .named("deleteVolume", "Move a volume to the trash, or delete it permanently")
                .takes(Parameter.NOW, Permission.PURGE)
                .takes(
                        Parameter.WITH_SNAPSHOTS,
                        Parameter.DEFERRED,
                        Parameter.KEEP_SNAPSHOTS,
                        Parameter.REVISION)
                .repeatable()
                .does(VolumeRoutes::delete);
    }

    private static void doubts(ApiRoutes routes) {
        routes.post(DoubtCalls.ACCEPT, Permission.CHANGE_VOLUMES)
                .named("acceptVolume", "Accept a volume's content after a recovery")
                .details("It takes writes again, and its backups continue in new chains.")
                .body(AcceptRequest.class)
                .does(
                        (admin, request, body) ->
                                admin.doubtAdmin().accept(NamedVolume.of(request), body));
        routes.post(DoubtCalls.REPAIR, Permission.CHANGE_VOLUMES)
                .named("repairVolume", "Export a volume that is not accepted yet, and allow writes")
                .details(
                        "Only this gateway may write, until the export ends. The volume keeps its mark.")
                .takes(Parameter.WAIT)
                .optionalBody(ExportRequest.class)
                .answers(
                        ExportView.class,
                        (admin, request, body) ->
                                admin.accessAdmin()
                                        .repair(
                                                NamedVolume.of(request),
                                                body,
                                                Query.of(request).patience()));
    }

    private static void delete(ClusterAdmin admin, Context request) {
        Query query = Query.of(request);
        var how =
                new VolumeAdmin.Deletion(
                        query.isSet(Parameter.NOW),
                        query.isSet(Parameter.WITH_SNAPSHOTS),
                        query.isSet(Parameter.DEFERRED),
                        query.isSet(Parameter.KEEP_SNAPSHOTS));
        admin.volumeAdmin()
                .delete(
                        NamedVolume.of(request),
                        how,
                        query.text(Parameter.REVISION),
                        IdempotencyKey.of(request, how));
    }

    private static Predicate<Volume> wanted(Query query) {
        List<String> tags = query.filled(Parameter.TAG).distinct().toList();
        Optional<Long> id = query.number(Parameter.ID);
        return volume ->
                tags.stream().allMatch(volume.lifecycle().labels()::has)
                        && id.orElse(volume.id().value()) == volume.id().value();
    }

    private static void access(ApiRoutes routes) {
        routes.get(Routes.ATTACHMENTS, Permission.SEE_VOLUMES)
                .named("listAttachments", "List who uses which volume")
                .paged()
                .lists(
                        AttachmentView.class,
                        (admin, request) ->
                                new Paging(request)
                                        .of(
                                                admin
                                                        .statusAdmin()
                                                        .reports()
                                                        .attachments()
                                                        .stream(),
                                                view ->
                                                        new Paging.Cursor(
                                                                view.volume(), view.epoch()))
                                        .toList());
        routes.post(Routes.VOLUME_EXPORT, Permission.CHANGE_VOLUMES)
                .named("exportVolume", "Have a gateway offer a volume over NBD")
                .takes(Parameter.WAIT)
                .optionalBody(ExportRequest.class)
                .answers(
                        ExportView.class,
                        (admin, request, body) ->
                                admin.accessAdmin()
                                        .export(
                                                NamedVolume.of(request),
                                                body,
                                                Query.of(request).patience()));
        routes.delete(Routes.VOLUME_EXPORT, Permission.CHANGE_VOLUMES)
                .named("unexportVolume", "Have a gateway stop offering a volume")
                .details(
                        "With `force` the gateway is also fenced, whether or not it lives, and a wrong name is refused.")
                .takes(Parameter.GATEWAY, Parameter.WAIT, Parameter.FORCE, Parameter.REVISION)
                .does(VolumeRoutes::unexport);
        routes.post(Routes.VOLUME_DETACH, Permission.CHANGE_VOLUMES)
                .named("detachVolume", "Revoke an attachment, and fence its holder")
                .takes(Parameter.REVISION)
                .body(DetachRequest.class)
                .does(
                        (admin, request, body) -> {
                            Exchange.endWithCaller();
                            heedRevision(admin, request);
                            admin.accessAdmin().detach(NamedVolume.of(request), body);
                        });
    }

    private static void heedRevision(ClusterAdmin admin, Context request) {
        Query.of(request)
                .text(Parameter.REVISION)
                .ifPresent(revision -> admin.requireRevision(NamedVolume.of(request), revision));
    }

    private static void unexport(ClusterAdmin admin, Context request) {
        heedRevision(admin, request);
        Query query = Query.of(request);
        if (query.isSet(Parameter.FORCE)) {
            Exchange.endWithCaller();
            admin.accessAdmin().evict(NamedVolume.of(request), query.text(Parameter.GATEWAY));
        } else {
            admin.accessAdmin()
                    .removeExport(
                            NamedVolume.of(request),
                            query.text(Parameter.GATEWAY),
                            query.patience());
        }
    }

    private static void hosts(ApiRoutes routes) {
        routes.get(Routes.HOSTS, Permission.SEE_VOLUMES)
                .named(
                        "listHostOrders",
                        "List which volume is offered to which host, by which paths")
                .paged()
                .lists(
                        HostOrderView.class,
                        (admin, request) -> admin.hostAdmin().all(new Paging(request)));
        routes.post(Routes.VOLUME_HOSTS, Permission.CHANGE_VOLUMES)
                .named("orderHost", "Have gateways offer a volume to a host over NVMe/TCP")
                .takes(Parameter.WAIT, Parameter.REVISION)
                .body(MappingRequest.class)
                .answersOnce(
                        HostOrderView.class,
                        (admin, request, body, key) ->
                                admin.hostAdmin()
                                        .order(
                                                NamedVolume.of(request),
                                                body,
                                                Query.of(request).text(Parameter.REVISION),
                                                Query.of(request).patience(),
                                                key));
        routes.delete(Routes.VOLUME_HOST, Permission.CHANGE_VOLUMES)
                .named("withdrawHost", "Unmap a host, and fence it")
                .details("It needs no live gateway, and also succeeds if the host has no mapping.")
                .takes(Parameter.REVISION)
                .repeatable()
                .does(
                        (admin, request) -> {
                            Exchange.endWithCaller();
                            admin.hostAdmin()
                                    .withdraw(
                                            NamedVolume.of(request),
                                            request.pathParam("host"),
                                            Query.of(request).text(Parameter.REVISION),
                                            IdempotencyKey.of(request, List.of()));
                        });
    }

    private static void projects(ApiRoutes routes) {
        routes.get(Routes.PROJECTS, Permission.SEE_VOLUMES)
                .named("listProjects", "List projects with their quotas and use")
                .paged()
                .lists(
                        ProjectView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request, admin.projectAdmin().all(), ProjectView::name));
        routes.post(Routes.PROJECT, Permission.ADMINISTER)
                .named("setProject", "Create a project, or change its quota")
                .details("A limit of -1 means none.")
                .body(Project.QuotaChange.class)
                .answers(
                        ProjectView.class,
                        (admin, request, body) ->
                                admin.projectAdmin().set(volumeName(request), body));
        routes.delete(Routes.PROJECT, Permission.ADMINISTER)
                .named("deleteProject", "Delete a project")
                .details("Its volumes stay.")
                .does((admin, request) -> admin.projectAdmin().remove(volumeName(request)));
    }

    private static void trash(ApiRoutes routes) {
        routes.get(Routes.TRASH, Permission.SEE_VOLUMES)
                .named("listTrash", "List the volumes that can be restored")
                .paged()
                .lists(
                        TrashedView.class,
                        (admin, request) -> admin.trashAdmin().all(new Paging(request)));
        routes.post(Routes.TRASH_RESTORE, Permission.CHANGE_VOLUMES)
                .named("restoreVolume", "Restore a volume from the trash")
                .body(RestoreRequest.class)
                .answers(
                        VolumeView.class,
                        (admin, request, body) ->
                                admin.trashAdmin().restore(NamedVolume.of(request), body));
        routes.delete(Routes.TRASH, Permission.PURGE)
                .named("emptyTrash", "Delete all volumes in the trash permanently")
                .does(
                        (admin, request) -> {
                            requireCollection(request.path());
                            admin.trashAdmin().empty();
                        });
        routes.delete(Routes.TRASHED, Permission.PURGE)
                .named("purgeVolume", "Delete a volume in the trash permanently")
                .takes(Parameter.ID)
                .does(
                        (admin, request) ->
                                admin.trashAdmin()
                                        .purge(
                                                NamedVolume.of(request),
                                                Query.of(request).number(Parameter.ID)));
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
