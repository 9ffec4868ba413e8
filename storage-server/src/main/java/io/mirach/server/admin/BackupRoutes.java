package io.mirach.server.admin;

import io.javalin.http.Context;
import io.mirach.admin.SchedulePreview;
import io.mirach.admin.backup.AddKeyRequest;
import io.mirach.admin.backup.AddStoreRequest;
import io.mirach.admin.backup.BackupPaths;
import io.mirach.admin.backup.BackupPolicyRequest;
import io.mirach.admin.backup.BackupPolicyView;
import io.mirach.admin.backup.BackupRestoreRequest;
import io.mirach.admin.backup.BackupScheduleRequest;
import io.mirach.admin.backup.BackupSummaryView;
import io.mirach.admin.backup.BackupView;
import io.mirach.admin.backup.ChainView;
import io.mirach.admin.backup.ChoiceView;
import io.mirach.admin.backup.DestroyedKeysRequest;
import io.mirach.admin.backup.ErasureCertificateView;
import io.mirach.admin.backup.ErasureRequest;
import io.mirach.admin.backup.ErasureView;
import io.mirach.admin.backup.KeyCheckRequest;
import io.mirach.admin.backup.KeyView;
import io.mirach.admin.backup.PromoteRequest;
import io.mirach.admin.backup.PromotionView;
import io.mirach.admin.backup.RestoreView;
import io.mirach.admin.backup.StandbyRequest;
import io.mirach.admin.backup.StandbyView;
import io.mirach.admin.backup.StoredChainView;
import io.mirach.admin.backup.StoredKeyView;
import io.mirach.admin.backup.UnprotectedView;
import io.mirach.admin.backup.VolumeBackupsView;
import io.mirach.admin.backup.work.JobReport;
import io.mirach.admin.backup.work.WorkRequest;
import io.mirach.admin.backup.work.WorkView;
import io.mirach.model.backup.BackupId;
import io.mirach.model.backup.BackupStore;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.backup.BackupReports;
import io.mirach.server.admin.backup.Choosing;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.admin.watch.Words;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The admin API's routes about backups, standbys and their keys. */
final class BackupRoutes {
    private BackupRoutes() {}

    static void add(ApiRoutes routes) {
        addStores(routes);
        addSchedules(routes);
        addPolicies(routes);
        addChains(routes);
        addRestores(routes);
        addStandbys(routes);
        addKeys(routes);
        addErasures(routes);
        addWork(routes.betweenNodes());
    }

    private static void addStores(ApiRoutes routes) {
        routes.get(BackupPaths.STORES, Permission.OBSERVE)
                .named("listBackupStores", "List the backup stores")
                .paged()
                .lists(
                        BackupStore.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.backupDesk().reports().stores(),
                                        BackupStore::name));
        routes.post(BackupPaths.STORES, Permission.ADMINISTER)
                .named("addBackupStore", "Try a backup store, and add it")
                .body(AddStoreRequest.class)
                .answers(
                        BackupStore.class,
                        (admin, request, body) -> admin.chainAdmin().addStore(body));
        routes.delete(BackupPaths.STORE, Permission.ADMINISTER)
                .named("removeBackupStore", "Forget a backup store and its chains")
                .does(
                        (admin, request) ->
                                admin.chainAdmin().removeStore(request.pathParam("name")));
        routes.get(BackupPaths.STORED_CHAINS, Permission.MAINTAIN)
                .named("listStoredChains", "List the chains of all clusters in a store")
                .paged()
                .lists(StoredChainView.class, (admin, request) -> storedChains(admin, request));
        routes.get(BackupPaths.STORED_BACKUPS, Permission.MAINTAIN)
                .named("listStoredBackups", "List a chain's backups as its store has them")
                .paged()
                .lists(
                        BackupView.class,
                        (admin, request) ->
                                byNumber(
                                        request,
                                        admin.chainAdmin()
                                                .storedBackups(
                                                        request.pathParam("name"), chain(request)),
                                        BackupView::number));
    }

    private static void addSchedules(ApiRoutes routes) {
        routes.post(BackupPaths.SCHEDULES, Permission.MAINTAIN)
                .named("scheduleBackups", "Back volumes up together, on a schedule")
                .destroys()
                .body(BackupScheduleRequest.class)
                .lists(
                        ChainView.class,
                        (admin, request, body) -> admin.chainAdmin().schedule(body));
        routes.post(BackupPaths.SCHEDULE_PREVIEW, Permission.MAINTAIN)
                .named("previewBackupSchedule", "Show what a backup schedule would expire")
                .body(BackupScheduleRequest.class)
                .answers(
                        SchedulePreview.class,
                        (admin, request, body) -> admin.chainAdmin().preview(body));
        routes.delete(BackupPaths.CHAIN_SCHEDULE, Permission.MAINTAIN)
                .named("endChain", "End a chain, and keep its backups")
                .does((admin, request) -> admin.chainAdmin().unschedule(chain(request)));
        routes.post(BackupPaths.BACKUPS, Permission.MAINTAIN)
                .named("backUp", "Request a backup of a chain's schedule now")
                .answers(
                        ChainView.class,
                        (admin, request) -> admin.chainAdmin().backUp(chain(request)));
        routes.get(BackupPaths.SUMMARY, Permission.SEE_VOLUMES)
                .named("getBackupSummary", "Count the volumes with and without backups")
                .answers(
                        BackupSummaryView.class,
                        (admin, request) -> admin.backupDesk().reports().summary());
        routes.get(BackupPaths.OF_VOLUME, Permission.SEE_VOLUMES)
                .named("getVolumeBackups", "Show how a volume is backed up")
                .answers(
                        VolumeBackupsView.class,
                        (admin, request) -> admin.chainAdmin().ofVolume(NamedVolume.of(request)));
        routes.get(BackupPaths.UNPROTECTED, Permission.SEE_VOLUMES)
                .named("listVolumesWithoutBackups", "List the volumes that have no backups")
                .takes(Parameter.Q)
                .paged()
                .lists(
                        UnprotectedView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.backupDesk()
                                                .reports()
                                                .unprotected()
                                                .filter(sought(request, UnprotectedView::volume))
                                                .toList(),
                                        UnprotectedView::volume));
    }

    private static void addPolicies(ApiRoutes routes) {
        routes.get(BackupPaths.POLICIES, Permission.OBSERVE)
                .named("listBackupPolicies", "List the backup policies")
                .paged()
                .lists(
                        BackupPolicyView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.backupDesk().reports().policies(),
                                        view -> view.policy().name()));
        routes.post(BackupPaths.POLICIES, Permission.MAINTAIN)
                .named("setBackupPolicy", "Back up the volumes of a project or tag")
                .destroys()
                .body(BackupPolicyRequest.class)
                .answers(
                        BackupPolicyView.class,
                        (admin, request, body) -> admin.chainAdmin().setPolicy(body));
        routes.post(BackupPaths.POLICY_PREVIEW, Permission.MAINTAIN)
                .named("previewBackupPolicy", "Show what a backup policy would expire")
                .body(BackupPolicyRequest.class)
                .answers(
                        SchedulePreview.class,
                        (admin, request, body) -> admin.chainAdmin().preview(body));
        routes.delete(BackupPaths.POLICY, Permission.MAINTAIN)
                .named("removeBackupPolicy", "Remove a backup policy, and keep its backups")
                .does(
                        (admin, request) ->
                                admin.chainAdmin().removePolicy(request.pathParam("name")));
    }

    private static void addChains(ApiRoutes routes) {
        routes.get(BackupPaths.CHAINS, Permission.SEE_VOLUMES)
                .named("listChains", "List this cluster's chains of backups")
                .takes(Parameter.Q)
                .paged()
                .lists(
                        ChainView.class,
                        (admin, request) ->
                                Paging.byName(
                                        request,
                                        admin.backupDesk().reports().chains().stream()
                                                .filter(sought(request, ChainView::volume))
                                                .toList(),
                                        BackupReports::placeOf));
        routes.get(BackupPaths.CHAIN, Permission.SEE_VOLUMES)
                .named("getChain", "Show a chain")
                .answers(
                        ChainView.class,
                        (admin, request) -> admin.backupDesk().reports().chain(chain(request)));
        routes.delete(BackupPaths.CHAIN, Permission.ADMINISTER)
                .named("removeChain", "Delete a chain that has ended")
                .does((admin, request) -> admin.chainAdmin().remove(chain(request)));
        routes.post(BackupPaths.SWEEP, Permission.ADMINISTER)
                .named("sweepChain", "Prune a chain now")
                .answers(
                        ChainView.class,
                        (admin, request) -> admin.chainAdmin().sweep(chain(request)));
        routes.get(BackupPaths.BACKUPS, Permission.SEE_VOLUMES)
                .named("listBackups", "List a chain's backups")
                .paged()
                .lists(
                        BackupView.class,
                        (admin, request) ->
                                byNumber(
                                        request,
                                        admin.chainAdmin().backupsOf(chain(request)),
                                        BackupView::number));
        routes.delete(BackupPaths.BACKUP, Permission.ADMINISTER)
                .named("removeBackup", "Delete a backup")
                .does((admin, request) -> admin.chainAdmin().remove(backup(request)));
        routes.post(BackupPaths.VERIFY, Permission.MAINTAIN)
                .named("verifyBackup", "Have a backup read whole")
                .answers(
                        ChainView.class,
                        (admin, request) -> admin.chainAdmin().verify(backup(request)));
    }

    private static void addRestores(ApiRoutes routes) {
        routes.get(BackupPaths.CHOICE, Permission.CHANGE_VOLUMES)
                .named("getBackupChoice", "Show which backup a restore would take")
                .takes(Parameter.UNTIL, Parameter.NUMBER, Parameter.FAIL_BACK)
                .answers(ChoiceView.class, BackupRoutes::choice);
        routes.get(BackupPaths.RESTORES, Permission.SEE_VOLUMES)
                .named("listRestores", "List the restores")
                .takes(Parameter.Q)
                .paged()
                .lists(
                        RestoreView.class,
                        (admin, request) ->
                                byNumber(
                                        request,
                                        admin.backupDesk().reports().restores().stream()
                                                .filter(sought(request, RestoreView::volume)),
                                        RestoreView::id));
        routes.post(BackupPaths.RESTORES, Permission.CHANGE_VOLUMES)
                .named("restoreBackup", "Make a new volume of a backup")
                .body(BackupRestoreRequest.class)
                .answers(
                        RestoreView.class,
                        (admin, request, body) -> admin.followerAdmin().restore(body));
        routes.get(BackupPaths.RESTORE, Permission.SEE_VOLUMES)
                .named("getRestore", "Show a restore")
                .answers(
                        RestoreView.class,
                        (admin, request) ->
                                admin.backupDesk().reports().restore(number(request, "id")));
        routes.delete(BackupPaths.RESTORE, Permission.CHANGE_VOLUMES)
                .named(
                        "cancelRestore",
                        "Cancel a restore, and delete its volume unless the metadata was recovered")
                .does(
                        (admin, request) ->
                                admin.followerAdmin().cancelRestore(number(request, "id")));
    }

    private static void addStandbys(ApiRoutes routes) {
        routes.get(BackupPaths.STANDBYS, Permission.SEE_VOLUMES)
                .named("listStandbys", "List the standbys")
                .takes(Parameter.Q)
                .paged()
                .lists(
                        StandbyView.class,
                        (admin, request) ->
                                byNumber(
                                        request,
                                        admin.backupDesk().reports().standbys().stream()
                                                .filter(sought(request, BackupRoutes::namesOf)),
                                        StandbyView::id));
        routes.post(BackupPaths.STANDBYS, Permission.MAINTAIN)
                .named("createStandby", "Have volumes follow another cluster's backups")
                .body(StandbyRequest.class)
                .answers(
                        StandbyView.class,
                        (admin, request, body) ->
                                admin.followerAdmin().standbys().createStandby(body));
        routes.post(BackupPaths.PROMOTE, Permission.MAINTAIN)
                .named("promoteStandby", "Open a standby's volumes, with chains of their own")
                .destroys()
                .body(PromoteRequest.class)
                .answers(
                        PromotionView.class,
                        (admin, request, body) ->
                                admin.followerAdmin()
                                        .standbys()
                                        .promote(number(request, "id"), body));
        routes.delete(BackupPaths.STANDBY, Permission.MAINTAIN)
                .named("stopStandby", "Open a standby's volumes without chains")
                .does(
                        (admin, request) ->
                                admin.followerAdmin()
                                        .standbys()
                                        .stopStandby(number(request, "id")));
        routes.post(BackupPaths.DEMOTION, Permission.MAINTAIN)
                .named("demoteVolume", "Close a volume, and request its last backup")
                .lists(
                        ChainView.class,
                        (admin, request) -> admin.chainAdmin().demote(NamedVolume.of(request)));
        routes.delete(BackupPaths.DEMOTION, Permission.MAINTAIN)
                .named("undoDemotion", "Open a demoted volume again")
                .takes(Parameter.FORCE)
                .does(
                        (admin, request) ->
                                admin.chainAdmin()
                                        .undoDemotion(
                                                NamedVolume.of(request),
                                                Query.of(request).isSet(Parameter.FORCE)));
    }

    private static void addKeys(ApiRoutes routes) {
        routes.get(BackupPaths.KEYS, Permission.OBSERVE)
                .named("listBackupKeys", "List the wrapping keys")
                .paged()
                .lists(
                        KeyView.class,
                        (admin, request) ->
                                Paging.byName(request, admin.keyAdmin().keys(), KeyView::name));
        routes.get(BackupPaths.STORED_KEYS, Permission.MAINTAIN)
                .named("listStoredKeys", "List the key versions that a store's chains need")
                .paged()
                .lists(StoredKeyView.class, (admin, request) -> storedKeys(admin, request));
        routes.post(BackupPaths.KEYS, Permission.ADMINISTER)
                .named("addBackupKey", "Name a wrapping key")
                .body(AddKeyRequest.class)
                .answers(KeyView.class, (admin, request, body) -> admin.keyAdmin().add(body));
        routes.post(BackupPaths.KEY_CHECK, Permission.ADMINISTER)
                .named("checkBackupKey", "Show that a copy of a key works")
                .body(KeyCheckRequest.class)
                .answers(
                        KeyView.class,
                        (admin, request, body) ->
                                admin.keyAdmin().check(request.pathParam("name"), body));
        routes.post(BackupPaths.KEY_ROTATE, Permission.ADMINISTER)
                .named("rotateBackupKey", "Say that a key has a new version")
                .answers(
                        KeyView.class,
                        (admin, request) -> admin.keyAdmin().rotate(request.pathParam("name")));
    }

    private static void addErasures(ApiRoutes routes) {
        routes.get(BackupPaths.ERASURES, Permission.SEE_ERASURES)
                .named("listErasures", "List the erasures")
                .paged()
                .lists(
                        ErasureView.class,
                        (admin, request) ->
                                byNumber(
                                        request,
                                        admin.backupDesk().reports().erasures(),
                                        ErasureView::id));
        routes.post(BackupPaths.ERASURES, Permission.ADMINISTER)
                .named("orderErasure", "Crypto-shred the backups of a volume or project")
                .destroys()
                .body(ErasureRequest.class)
                .answers(
                        ErasureView.class,
                        (admin, request, body) -> admin.keyAdmin().orderErasure(body));
        routes.post(BackupPaths.ERASURE_CERTIFICATE, Permission.ADMINISTER)
                .named("certifyErasure", "Check that the keys are gone, and attest it")
                .body(DestroyedKeysRequest.class)
                .answers(
                        ErasureCertificateView.class,
                        (admin, request, body) ->
                                admin.keyAdmin().certify(number(request, "id"), body));
        routes.get(BackupPaths.ERASURE_CERTIFICATE, Permission.SEE_ERASURES)
                .named("getErasureCertificate", "Get the certificate of an erasure")
                .answers(
                        ErasureCertificateView.class,
                        (admin, request) -> admin.keyAdmin().certificate(number(request, "id")));
    }

    private static void addWork(ApiRoutes routes) {
        routes.post(BackupPaths.WORK, Permission.RUN_BACKUPS)
                .named("getBackupWork", "Give a backup worker its jobs")
                .body(WorkRequest.class)
                .answers(WorkView.class, (admin, request, body) -> admin.backupDesk().work(body));
        routes.post(BackupPaths.REPORTS, Permission.RUN_BACKUPS)
                .named("reportBackupWork", "Take a backup worker's report")
                .body(JobReport.class)
                .does((admin, request, body) -> admin.backupDesk().report(body));
    }

    private static Optional<UUID> chainAfter(Context request) {
        return Query.of(request)
                .text(Parameter.AFTER)
                .filter(text -> !text.isEmpty())
                .map(cursor -> chain(cursor.split(":", 2)[0]));
    }

    private static List<StoredKeyView> storedKeys(ClusterAdmin admin, Context request) {
        return new Paging(request)
                .of(
                        admin.keyAdmin().storedKeys(request.pathParam("name"), chainAfter(request)),
                        each -> new Paging.Cursor(each.chain().toString(), 0))
                .toList();
    }

    private static ChoiceView choice(ClusterAdmin admin, Context request) {
        Query query = Query.of(request);
        String source = request.pathParam("source");
        Choosing choosing = new Choosing(admin.backupDesk(), request.pathParam("store"));
        return choosing.shown(
                query.isSet(Parameter.FAIL_BACK)
                        ? choosing.forFailBack(source)
                        : choosing.choose(
                                source,
                                query.number(Parameter.UNTIL),
                                query.number(Parameter.NUMBER)));
    }

    private static List<StoredChainView> storedChains(ClusterAdmin admin, Context request) {
        Optional<UUID> after = chainAfter(request);
        return new Paging(request)
                .of(
                        admin.chainAdmin().storedChains(request.pathParam("name"), after),
                        chain -> new Paging.Cursor(chain.id().toString(), 0))
                .toList();
    }

    private static <T> Predicate<T> sought(Context request, Function<T, String> names) {
        Words words = Words.of(Query.of(request).text(Parameter.Q).orElse(""));
        return each -> words.areIn(() -> names.apply(each));
    }

    private static String namesOf(StandbyView standby) {
        return String.join(
                " ", standby.volumes().stream().map(StandbyView.Member::volume).toList());
    }

    private static <T> List<T> byNumber(
            Context request, Stream<T> ascending, ToLongFunction<T> number) {
        return new Paging(request)
                .of(ascending, each -> new Paging.Cursor("", number.applyAsLong(each)))
                .toList();
    }

    private static BackupId backup(Context request) {
        return new BackupId(chain(request), number(request, "number"));
    }

    private static UUID chain(Context request) {
        return chain(request.pathParam("chain"));
    }

    private static UUID chain(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException e) {
            throw new MirachException(ErrorCode.INVALID_ARGUMENT, "a chain's id is a UUID", e);
        }
    }

    private static long number(Context request, String parameter) {
        String text = request.pathParam(parameter);
        if (!text.matches("\\d{1,18}")) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT, "the " + parameter + " must be a number");
        }
        return Long.parseLong(text);
    }
}
