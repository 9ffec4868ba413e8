package io.mirach.server.admin;

import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.key.AddMasterKeyRequest;
import io.mirach.admin.key.MasterKeyCalls;
import io.mirach.admin.key.MasterKeyView;
import io.mirach.admin.key.ShredProjectRequest;
import io.mirach.model.trust.Permission;
import io.mirach.server.admin.http.Paging;
import org.jspecify.annotations.NullMarked;

/** The admin API's routes about encrypted projects and their master keys. */
@NullMarked
final class MasterKeyRoutes {
    private MasterKeyRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(MasterKeyCalls.KEYS, Permission.OBSERVE)
                .named("listMasterKeys", "List the master keys")
                .paged()
                .lists(
                        MasterKeyView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.masterKeyAdmin().all(),
                                        MasterKeyView::name));
        routes.post(MasterKeyCalls.KEYS, Permission.ADMINISTER)
                .named("addMasterKey", "Give a project a master key")
                .details("Create the key in the key service first.")
                .body(AddMasterKeyRequest.class)
                .answers(
                        MasterKeyView.class,
                        (admin, request, body) -> admin.masterKeyAdmin().add(body));
        routes.post(MasterKeyCalls.CHECK, Permission.ADMINISTER)
                .named("checkMasterKey", "Prove that a master key works")
                .details("Send its sample, as the key service that survives this site unwraps it.")
                .body(KeyCheckRequest.class)
                .answers(
                        MasterKeyView.class,
                        (admin, request, body) ->
                                admin.masterKeyAdmin().check(request.pathParam("name"), body));
        routes.post(MasterKeyCalls.ROTATE, Permission.ADMINISTER)
                .named("rotateMasterKey", "Take a sample of a master key's newest version")
                .details("New volumes use that version once it is checked.")
                .answers(
                        MasterKeyView.class,
                        (admin, request) ->
                                admin.masterKeyAdmin().rotate(request.pathParam("name")));
        routes.post(MasterKeyCalls.DISABLE, Permission.ADMINISTER)
                .named("disableMasterKey", "Disable a master key")
                .details("Its volumes are detached, and cannot be read until it is enabled.")
                .destroys()
                .answers(
                        MasterKeyView.class,
                        (admin, request) ->
                                admin.masterKeyAdmin().disable(request.pathParam("name")));
        routes.post(MasterKeyCalls.ENABLE, Permission.ADMINISTER)
                .named("enableMasterKey", "Enable a master key")
                .details("Its volumes can be attached again.")
                .answers(
                        MasterKeyView.class,
                        (admin, request) ->
                                admin.masterKeyAdmin().enable(request.pathParam("name")));
        routes.post(MasterKeyCalls.ENCRYPT, Permission.ADMINISTER)
                .named("encryptProject", "Encrypt a project")
                .details("It must have no volumes, and a checked master key. This is permanent.")
                .answers(
                        MasterKeyView.class,
                        (admin, request) ->
                                admin.masterKeyAdmin().encrypt(request.pathParam("name")));
        routes.post(MasterKeyCalls.SHRED, Permission.ADMINISTER)
                .named("shredProject", "Order the erasure of a project's volumes and backups")
                .details(
                        "This cannot be undone. Destroy the keys that the answer names, then ask for the certificate.")
                .destroys()
                .body(ShredProjectRequest.class)
                .answers(
                        ErasureView.class,
                        (admin, request, body) -> {
                            String project = request.pathParam("name");
                            if (!body.allSites()) {
                                admin.keyAdmin().requireUnshared(project);
                            }
                            return admin.masterKeyAdmin().shred(project, body);
                        });
    }
}
