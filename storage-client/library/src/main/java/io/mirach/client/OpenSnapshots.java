package io.mirach.client;

import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** The snapshots that one client reads. Thread-safe; never blocks. */
@NullMarked
final class OpenSnapshots {
    private final Set<SnapshotLife> lives = ConcurrentHashMap.newKeySet();
    // By volume, how many are open or being opened.
    private final Map<VolumeId, Integer> counts = new ConcurrentHashMap<>();
    private final DataKeys keys;
    private final Supplier<CompletableFuture<ClusterImage>> newestImage;
    private final Function<SnapshotLife, OpenSnapshot> sessions;

    OpenSnapshots(
            DataKeys keys,
            Supplier<CompletableFuture<ClusterImage>> newestImage,
            Function<SnapshotLife, OpenSnapshot> sessions) {
        this.keys = keys;
        this.newestImage = newestImage;
        this.sessions = sessions;
    }

    /** Those that the map must follow. */
    Set<VolumeId> volumes() {
        return counts.keySet();
    }

    void forEach(Consumer<SnapshotLife> action) {
        lives.forEach(action);
    }

    /** Opens a snapshot, and has the map follow its volume until it is closed. */
    @SuppressWarnings("FutureReturnValueIgnored") // It only counts.
    CompletableFuture<OpenSnapshot> follow(Volume volume, SnapshotName name) {
        VolumeId id = volume.id();
        counts.merge(id, 1, Integer::sum);
        CompletableFuture<OpenSnapshot> opened =
                keys.of(volume)
                        .thenCompose(
                                key ->
                                        newestImage
                                                .get()
                                                .thenApply(
                                                        image ->
                                                                open(
                                                                        image,
                                                                        ClusterClient.existing(
                                                                                image, id),
                                                                        name,
                                                                        key)));
        opened.thenCompose(OpenSnapshot::closed)
                .whenComplete(
                        (over, failure) ->
                                counts.computeIfPresent(
                                        id, (same, count) -> count > 1 ? count - 1 : null));
        return opened;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // Likewise.
    private OpenSnapshot open(
            ClusterImage image, Volume volume, SnapshotName name, Optional<DataKeys.Held> key) {
        Snapshot snapshot =
                volume.snapshotNamed(name.name())
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_SNAPSHOT,
                                                "there is no snapshot '" + name + "'"));
        if (snapshot.state() != Snapshot.State.READY) {
            throw new MirachException(
                    ErrorCode.SNAPSHOT_NOT_READY, "snapshot '" + name + "' is still being taken");
        }
        SnapshotLife life = new SnapshotLife(volume, snapshot, image.version(), key);
        lives.add(life);
        life.explanation().thenRun(() -> lives.remove(life));
        return sessions.apply(life);
    }
}
