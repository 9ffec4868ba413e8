package io.mirach.server.admin;

import static io.mirach.server.admin.http.HttpMessages.volumeName;

import io.javalin.http.Context;
import io.mirach.admin.ChangesView;
import io.mirach.admin.CloneRequest;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateSnapshotSetRequest;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.RecordDigestRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.Routes;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeName;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.http.Parameter;
import io.mirach.server.admin.http.Query;
import io.mirach.server.admin.volume.NamedVolume;
import java.util.Optional;
import java.util.function.Predicate;

/** The admin API's routes about snapshots and clones. */
final class SnapshotRoutes {
    private SnapshotRoutes() {}

    static void add(ApiRoutes routes) {
        routes.get(Routes.SNAPSHOTS, Permission.SEE_VOLUMES)
                .named("listSnapshots", "List the snapshots of all volumes")
                .takes(Parameter.NAME, Parameter.ID)
                .paged()
                .streams(
                        SnapshotView.class,
                        (admin, request) ->
                                admin.snapshotAdmin()
                                        .all(new Paging(request), wanted(Query.of(request))));
        routes.post(Routes.SNAPSHOTS, Permission.CHANGE_VOLUMES)
                .named("createSnapshotSet", "Take snapshots of up to 128 volumes at one instant")
                .body(CreateSnapshotSetRequest.class)
                .listsOnce(
                        SnapshotView.class,
                        (admin, request, body, key) -> admin.snapshotAdmin().createSet(body, key));
        routes.get(Routes.VOLUME_SNAPSHOTS, Permission.SEE_VOLUMES)
                .named("listVolumeSnapshots", "List the snapshots of a volume")
                .paged()
                .lists(
                        SnapshotView.class,
                        (admin, request) ->
                                admin.snapshotAdmin()
                                        .of(NamedVolume.of(request), new Paging(request)));
        routes.get(Routes.SNAPSHOT, Permission.SEE_VOLUMES)
                .named("getSnapshot", "Show a snapshot")
                .answers(
                        SnapshotView.class,
                        (admin, request) ->
                                admin.snapshotAdmin()
                                        .one(snapshotName(request), IfMatch.of(request)));
        routes.post(Routes.VOLUME_SNAPSHOTS, Permission.CHANGE_VOLUMES)
                .named("createSnapshot", "Take a snapshot")
                .body(CreateSnapshotRequest.class)
                .answersOnce(
                        SnapshotView.class,
                        (admin, request, body, key) ->
                                admin.snapshotAdmin().create(NamedVolume.of(request), body, key));
        routes.get(Routes.SNAPSHOT_CHANGES, Permission.SEE_VOLUMES)
                .named("getSnapshotChanges", "List the ranges that changed since a snapshot")
                .takes(Parameter.TO, Parameter.OFFSET)
                .answers(
                        ChangesView.class,
                        (admin, request) ->
                                admin.snapshotAdmin()
                                        .changes(
                                                snapshotName(request),
                                                IfMatch.of(request),
                                                to(request),
                                                Query.of(request)
                                                        .number(Parameter.OFFSET)
                                                        .orElse(0L)));
        routes.post(Routes.SNAPSHOT_DIGEST, Permission.CHANGE_VOLUMES)
                .named("recordSnapshotDigest", "Record the digest of a snapshot's content")
                .details("With `If-Match` it is confirmed, and replaces one that is not.")
                .takes(Parameter.RAFT_GROUPS)
                .body(RecordDigestRequest.class)
                .answers(
                        SnapshotView.class,
                        (admin, request, body) ->
                                admin.snapshotAdmin()
                                        .recordDigest(
                                                snapshotName(request),
                                                IfMatch.of(request),
                                                body,
                                                Query.of(request).text(Parameter.RAFT_GROUPS)));
        routes.delete(Routes.SNAPSHOT, Permission.CHANGE_VOLUMES)
                .named("deleteSnapshot", "Delete a snapshot")
                .takes(Parameter.DEFERRED)
                .repeatable()
                .does(
                        (admin, request) ->
                                admin.snapshotAdmin()
                                        .delete(
                                                snapshotName(request),
                                                IfMatch.of(request),
                                                Query.of(request).isSet(Parameter.DEFERRED),
                                                IdempotencyKey.of(request, "delete")));
        routes.post(Routes.SNAPSHOT_PROTECTION, Permission.CHANGE_VOLUMES)
                .named("protectSnapshot", "Protect or lock a snapshot, or end its protection")
                .body(ProtectSnapshotRequest.class)
                .answers(
                        SnapshotView.class,
                        (admin, request, body) ->
                                admin.snapshotAdmin()
                                        .protect(snapshotName(request), IfMatch.of(request), body));
        routes.post(Routes.SNAPSHOT_ROLLBACK, Permission.CHANGE_VOLUMES)
                .named("rollBackVolume", "Roll a volume back to a snapshot")
                .takes(Parameter.REVISION)
                .destroys()
                .body(RollbackRequest.class)
                .answersOnce(
                        VolumeView.class,
                        (admin, request, body, key) ->
                                admin.snapshotAdmin()
                                        .rollBack(
                                                snapshotName(request),
                                                IfMatch.of(request),
                                                body,
                                                Query.of(request).text(Parameter.REVISION),
                                                key));
        routes.post(Routes.VOLUME_CLONES, Permission.CHANGE_VOLUMES)
                .named("cloneVolume", "Clone a volume or one of its snapshots")
                .body(CloneRequest.class)
                .answersOnce(
                        VolumeView.class,
                        (admin, request, body, key) ->
                                admin.cloneAdmin().create(NamedVolume.of(request), body, key));
        routes.post(Routes.VOLUME_FLATTEN, Permission.CHANGE_VOLUMES)
                .named("flattenVolume", "Make a clone independent of its parent")
                .answers(
                        VolumeView.class,
                        (admin, request) -> admin.cloneAdmin().flatten(NamedVolume.of(request)));
    }

    private static Predicate<Snapshot> wanted(Query query) {
        Optional<String> name = query.text(Parameter.NAME);
        Optional<Long> id = query.number(Parameter.ID);
        return snapshot ->
                name.map(snapshot.name()::equals).orElse(true)
                        && id.orElse(snapshot.id()) == snapshot.id();
    }

    private static Optional<String> to(Context request) {
        Optional<String> name = Query.of(request).text(Parameter.TO);
        name.filter(n -> !VolumeName.isValid(n))
                .ifPresent(
                        n -> {
                            throw new MirachException(
                                    ErrorCode.INVALID_ARGUMENT,
                                    "'" + n + "' does not name a snapshot");
                        });
        return name;
    }

    private static SnapshotName snapshotName(Context request) {
        String text = volumeName(request) + "@" + request.pathParam("snapshot");
        return SnapshotName.parse(text)
                .orElseThrow(
                        () ->
                                new MirachException(
                                        ErrorCode.INVALID_ARGUMENT,
                                        "'" + text + "' does not name a snapshot"));
    }
}
