package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.nodeName;

import io.mirach.admin.AddDiskRequest;
import io.mirach.admin.DiskDutyRequest;
import io.mirach.admin.DiskView;
import io.mirach.admin.Routes;
import io.mirach.admin.disk.DiskEncryptionCalls;
import io.mirach.admin.disk.DiskEncryptionView;
import io.mirach.admin.disk.RecoveryKeyRequest;
import io.mirach.model.DataDir;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Paging;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;

/** The admin API's routes about single disks. */
final class DiskRoutes {
    private DiskRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(Routes.DISKS, Permission.OBSERVE)
                .named("listDisks", "List the disks of all nodes")
                .paged()
                .lists(
                        DiskView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        sorted(admin.diskAdmin().all()),
                                        DiskRoutes::place));
        routes.get(Routes.NODE_DISKS, Permission.OBSERVE)
                .named("listNodeDisks", "List the disks of a node")
                .lists(
                        DiskView.class,
                        (admin, request) -> sorted(admin.diskAdmin().of(nodeName(request))));
        routes.post(Routes.NODE_DISKS, Permission.ADMINISTER)
                .named("addDisk", "Add an empty folder of a node as a disk")
                .body(AddDiskRequest.class)
                .answers(
                        DiskView.class,
                        (admin, request, body) -> admin.diskAdmin().add(nodeName(request), body));
        routes.post(Routes.DISK_DUTY, Permission.MAINTAIN)
                .named("setDiskDuty", "Drain a disk, or stop draining it")
                .body(DiskDutyRequest.class)
                .answers(
                        DiskView.class,
                        (admin, request, body) ->
                                admin.diskAdmin()
                                        .setDuty(nodeName(request), request.pathParam("id"), body));
        routes.delete(Routes.DISK, Permission.ADMINISTER)
                .named("removeDisk", "Remove a disk that is empty")
                .does(
                        (admin, request) ->
                                admin.diskAdmin()
                                        .remove(nodeName(request), request.pathParam("id")));
        encryption(routes);
        routes.betweenNodes()
                .post(Routes.NODE_PREPARE_DISK, Permission.REPLICATE)
                .named("prepareDisk", "Have this node prepare a folder as a data dir")
                .body(AddDiskRequest.class)
                .dryRunHere((node, request, body) -> node.control().checkDir(body.path()))
                .answersHere(
                        DataDir.class,
                        (node, request, body) -> node.control().prepareDir(body.path()));
    }

    private static void encryption(ApiRoutes routes) {
        routes.get(DiskEncryptionCalls.PATH, Permission.OBSERVE)
                .named("getDiskEncryption", "Show the recovery key, and which disks are encrypted")
                .answers(
                        DiskEncryptionView.class,
                        (admin, request) -> admin.diskAdmin().encryption());
        routes.post(DiskEncryptionCalls.PATH, Permission.GRANT)
                .named("setRecoveryKey", "Set the recovery key, and require LUKS under new disks")
                .details("It changes no disk, and may be repeated.")
                .body(RecoveryKeyRequest.class)
                .does((admin, request, body) -> admin.diskAdmin().setRecoveryKey(body));
        routes.betweenNodes()
                .post(DiskEncryptionCalls.NODE_CHECK, Permission.REPLICATE)
                .named("checkEncryption", "Fail unless LUKS lies under a new folder of this node")
                .body(AddDiskRequest.class)
                .doesHere((node, request, body) -> node.control().requireEncrypted(body.path()));
    }

    private static List<DiskView> sorted(List<DiskView> disks) {
        return disks.stream().sorted(Comparator.comparing(DiskRoutes::place)).toList();
    }

    private static String place(DiskView disk) {
        return disk.node() + " " + disk.path() + " " + disk.id().map(UUID::toString).orElse("");
    }
}
