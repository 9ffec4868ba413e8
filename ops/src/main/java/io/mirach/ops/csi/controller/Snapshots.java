package io.mirach.ops.csi.controller;

import io.grpc.Status;
import io.mirach.admin.AdminClient;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.PlatformClient;
import io.mirach.admin.SnapshotView;
import io.mirach.model.SnapshotName;
import io.mirach.ops.csi.rpc.Fields;
import io.mirach.ops.csi.rpc.Patience;
import io.mirach.ops.csi.rpc.Rpc;
import io.mirach.ops.csi.rpc.Turns;
import io.mirach.ops.csi.wire.CreateSnapshotResponse;
import io.mirach.ops.csi.wire.DeleteSnapshotRequest;
import io.mirach.ops.csi.wire.ListSnapshotsRequest;
import io.mirach.ops.csi.wire.ListSnapshotsResponse;
import io.mirach.ops.csi.wire.Snapshot;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** Creates, lists and deletes snapshots. The id of one is {@code VOLUME@NAME}. */
record Snapshots(Cluster cluster, Turns turns, Patience patience) {
    CreateSnapshotResponse create(io.mirach.ops.csi.wire.CreateSnapshotRequest request)
            throws InterruptedException {
        String csiName = Fields.required("name", request.getName());
        Parameters.requireKnown(request.getParametersMap(), List.of());
        String volume = Fields.volume(request.getSourceVolumeId());
        SnapshotView snapshot =
                cluster.call(
                        client -> {
                            var name = new SnapshotName(volume, Cluster.nameFor(client, csiName));
                            try (Turns.Turn turn = turn(name)) {
                                return create(client, name);
                            }
                        });
        return CreateSnapshotResponse.newBuilder().setSnapshot(message(snapshot)).build();
    }

    /** Without the volume: CSI's names are unique over all volumes. */
    private Turns.Turn turn(SnapshotName name) {
        return turns.take("snapshot " + name.name());
    }

    private SnapshotView create(AdminClient client, SnapshotName name) throws InterruptedException {
        SnapshotView snapshot =
                new PlatformClient(client)
                        .snapshotsNamed(name.name()).stream()
                                .findFirst()
                                .orElseGet(
                                        () ->
                                                client.createSnapshot(
                                                        name.volume(),
                                                        new CreateSnapshotRequest(name.name())));
        if (!snapshot.volume().equals(name.volume())) {
            throw Rpc.failure(
                    Status.ALREADY_EXISTS,
                    "volume " + snapshot.volume() + " has a snapshot of that name");
        }
        // Any answer tells the caller that its application may write again.
        return isCut(snapshot)
                ? snapshot
                : patience.until(
                                () ->
                                        Cluster.find(() -> client.snapshot(name))
                                                .filter(Snapshots::isCut))
                        .orElseThrow(
                                () ->
                                        Rpc.failure(
                                                Status.UNAVAILABLE,
                                                "snapshot " + name + " is not taken yet"));
    }

    private static boolean isCut(SnapshotView snapshot) {
        return snapshot.state() == io.mirach.model.Snapshot.State.READY;
    }

    void delete(DeleteSnapshotRequest request) throws InterruptedException {
        Optional<SnapshotName> name =
                SnapshotName.parse(Fields.required("snapshot_id", request.getSnapshotId()));
        if (name.isPresent()) {
            try (Turns.Turn turn = turn(name.get())) {
                cluster.remove(
                        client -> {
                            // For its id.
                            client.snapshot(name.get());
                            client.deleteSnapshotDeferred(name.get());
                        });
            }
        }
    }

    /** A token is the number of the page's last snapshot, so deletions shift nothing. */
    ListSnapshotsResponse list(ListSnapshotsRequest request) throws InterruptedException {
        String token = request.getStartingToken();
        if (!token.matches("\\d{0,18}")) {
            throw Rpc.failure(Status.ABORTED, "starting_token is not from this driver");
        }
        if (request.getMaxEntries() < 0) {
            throw new IllegalArgumentException("max_entries must not be negative");
        }
        long after = token.isEmpty() ? -1 : Long.parseLong(token);
        String volume = request.getSourceVolumeId();
        List<SnapshotView> found =
                cluster.call(client -> withId(client, request.getSnapshotId())).stream()
                        .filter(each -> isCut(each) && each.id() > after)
                        .filter(each -> volume.isEmpty() || each.volume().equals(volume))
                        .sorted(Comparator.comparingLong(SnapshotView::id))
                        .toList();
        ListSnapshotsResponse.Builder answer = ListSnapshotsResponse.newBuilder();
        if (request.getMaxEntries() > 0 && found.size() > request.getMaxEntries()) {
            found = found.subList(0, request.getMaxEntries());
            answer.setNextToken(Long.toString(found.get(found.size() - 1).id()));
        }
        found.forEach(
                each ->
                        answer.addEntries(
                                ListSnapshotsResponse.Entry.newBuilder()
                                        .setSnapshot(message(each))));
        return answer.build();
    }

    private static List<SnapshotView> withId(AdminClient client, String id) {
        return id.isEmpty()
                ? client.snapshots()
                : SnapshotName.parse(id)
                        .flatMap(name -> Cluster.find(() -> client.snapshot(name)))
                        .stream()
                        .toList();
    }

    private static Snapshot message(SnapshotView snapshot) {
        Instant time = Instant.ofEpochMilli(snapshot.createdAtMs());
        return Snapshot.newBuilder()
                .setSnapshotId(new SnapshotName(snapshot.volume(), snapshot.name()).toString())
                .setSourceVolumeId(snapshot.volume())
                .setSizeBytes(snapshot.sizeBytes())
                .setCreationTime(
                        Snapshot.Time.newBuilder()
                                .setSeconds(time.getEpochSecond())
                                .setNanos(time.getNano()))
                .setReadyToUse(true)
                .build();
    }
}
