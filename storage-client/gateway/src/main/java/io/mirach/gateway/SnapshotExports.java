package io.mirach.gateway;

import io.mirach.client.MirachClient;
import io.mirach.client.OpenSnapshot;
import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.nbd.ExportDescription;
import io.mirach.nbd.ExportDescription.DirtyBitmap;
import io.mirach.nbd.NbdExport;
import io.mirach.nbd.NbdProtocol;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.MapScope;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The snapshots of the volumes that a gateway may serve, as read-only exports {@code
 * VOLUME@SNAPSHOT}. Nothing is attached for them: each session reads by itself, also where the
 * volume is used elsewhere. Thread-safe; never blocks.
 */
final class SnapshotExports {
    private final MirachClient client;
    private final BiPredicate<ClusterImage, Volume> mayServe;

    /**
     * @param mayServe whether the snapshots of a volume are offered here
     */
    SnapshotExports(MirachClient client, BiPredicate<ClusterImage, Volume> mayServe) {
        this.client = client;
        this.mayServe = mayServe;
    }

    /** Those of a volume that can be read, the oldest first. */
    Stream<ExportDescription> list(ClusterImage image, Volume volume) {
        return mayServe.test(image, volume)
                ? volume.snapshots().stream()
                        .filter(snapshot -> snapshot.state() == Snapshot.State.READY)
                        .sorted(Comparator.comparing(Snapshot::id))
                        .map(snapshot -> describe(volume, snapshot))
                : Stream.empty();
    }

    CompletableFuture<Optional<ExportDescription>> describe(SnapshotName name) {
        return find(name, SnapshotExports::describe);
    }

    CompletableFuture<Optional<ExportDescription>> describeWithBitmaps(SnapshotName name) {
        return find(
                name,
                (volume, snapshot) ->
                        describe(volume, snapshot)
                                .comparableWith(bitmaps(volume, s -> s.id() != snapshot.id())));
    }

    /** Not by the map that is here: under the same name there may have been another snapshot. */
    private CompletableFuture<Optional<ExportDescription>> find(
            SnapshotName name, BiFunction<Volume, Snapshot, ExportDescription> view) {
        return client.lookUp(name.volume(), image -> findIn(image, name, view));
    }

    private <T> Optional<T> findIn(
            ClusterImage image, SnapshotName name, BiFunction<Volume, Snapshot, T> view) {
        return image.volumeNamed(name.volume())
                .filter(volume -> mayServe.test(image, volume))
                .flatMap(
                        volume ->
                                volume.snapshotNamed(name.name())
                                        .filter(s -> s.state() == Snapshot.State.READY)
                                        .map(snapshot -> view.apply(volume, snapshot)));
    }

    private static ExportDescription describe(Volume volume, Snapshot snapshot) {
        return new ExportDescription(
                new SnapshotName(volume.name(), snapshot.name()).toString(),
                snapshot.sizeBytes(),
                true,
                "snapshot of a Mirach volume",
                List.of(),
                NbdProtocol.MIN_BLOCK_BYTES);
    }

    /** The snapshots of a volume that clients can have the changes since, the oldest first. */
    static List<DirtyBitmap> bitmaps(Volume volume, Predicate<Snapshot> chosen) {
        return volume.snapshots().stream()
                .filter(snapshot -> snapshot.state() == Snapshot.State.READY)
                .filter(chosen)
                .sorted(Comparator.comparing(Snapshot::id))
                .map(snapshot -> new DirtyBitmap(snapshot.name(), snapshot.id()))
                .toList();
    }

    private record Offered(long id, ExportDescription description) {
        Offered(Volume volume, Snapshot snapshot) {
            this(snapshot.id(), describe(volume, snapshot));
        }
    }

    CompletableFuture<NbdExport> open(SnapshotName name) {
        return client.newestImage(MapScope.ofName(name.volume()))
                .thenApply(
                        image ->
                                findIn(image, name, Offered::new)
                                        .orElseThrow(
                                                () ->
                                                        new MirachException(
                                                                ErrorCode.NO_SUCH_SNAPSHOT,
                                                                "no export is named '"
                                                                        + name
                                                                        + "'")))
                .thenCompose(
                        offered ->
                                client.openSnapshot(name)
                                        .thenApply(snapshot -> export(offered, snapshot)));
    }

    private static NbdExport export(Offered offered, OpenSnapshot snapshot) {
        // Size, content and the right to serve it must all be of one snapshot.
        if (snapshot.id() != offered.id()) {
            snapshot.close();
            throw new MirachException(
                    ErrorCode.NO_SUCH_SNAPSHOT,
                    snapshot.name() + " was replaced while it was opened");
        }
        NbdExport hold = new NbdExport(offered.description(), snapshot, left -> snapshot.close());
        snapshot.closed()
                .whenComplete(
                        (closed, failure) -> {
                            if (failure != null) {
                                hold.end(FutureFailure.named(failure));
                            }
                        });
        return hold;
    }
}
