package io.mirach.server.keys;

import io.mirach.key.TransitKeys;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import io.mirach.server.metadata.key.MasterKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Tries the data keys under one master key. Never blocks.
 *
 * @param volumes the oldest first
 */
public record VolumeKeys(List<Volume> volumes) {
    public static VolumeKeys of(ClusterImage image, MasterKey key) {
        return new VolumeKeys(
                image.volumes().values().stream()
                        .filter(key::wraps)
                        .sorted(Comparator.comparing(Volume::id))
                        .toList());
    }

    static WrappedKey keyOf(Volume volume) {
        return VolumeKey.of(volume).orElseThrow().wrapped();
    }

    /** Fails unless the service has every version that the volumes need. */
    public CompletableFuture<?> unwrapVersions(KeyService service) {
        return unwrap(service, ofEachVersion(), failed -> {});
    }

    /** The oldest and the newest volume, since two keys may have had the same version number. */
    Stream<Volume> ofEachVersion() {
        Map<Integer, Volume> oldest = new TreeMap<>();
        Map<Integer, Volume> newest = new TreeMap<>();
        for (Volume volume : volumes) {
            int version = TransitKeys.versionIn(keyOf(volume)).rank();
            oldest.putIfAbsent(version, volume);
            newest.put(version, volume);
        }
        return Stream.concat(oldest.values().stream(), newest.values().stream());
    }

    /** Consecutive rounds reach all volumes. */
    Stream<Volume> share(long round, int count) {
        return IntStream.range(0, Math.min(count, volumes.size()))
                .mapToObj(i -> volumes.get((int) ((round * count + i) % volumes.size())));
    }

    /** One after the other, up to the first failure, which names its volume. */
    static CompletableFuture<?> unwrap(
            KeyService service, Stream<Volume> volumes, Consumer<WrappedKey> failed) {
        CompletableFuture<?> done = CompletableFuture.completedFuture(null);
        for (Volume volume : volumes.distinct().toList()) {
            done =
                    done.thenCompose(
                            before ->
                                    service.unwrap(keyOf(volume))
                                            .exceptionally(
                                                    failure -> {
                                                        failed.accept(keyOf(volume));
                                                        MirachException why =
                                                                FutureFailure.named(failure);
                                                        throw new MirachException(
                                                                        why.code(),
                                                                        "the key of volume "
                                                                                + volume.name()
                                                                                + " does not unwrap: "
                                                                                + why.getMessage(),
                                                                        why)
                                                                .withRemedy(why.remedy());
                                                    }));
        }
        return done;
    }
}
