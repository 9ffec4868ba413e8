package io.mirach.client;

import io.mirach.client.cipher.SectorCipher;
import io.mirach.model.ClusterImage;
import io.mirach.model.Volume;
import io.mirach.model.VolumeAccess;
import io.mirach.model.VolumeId;
import io.mirach.model.VolumeKey;
import io.mirach.model.backup.WrappedKey;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.GetDataKey;
import io.mirach.protocol.scheduler.Scheduler;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * The data keys of the encrypted volumes that a client uses, in memory only. Thread-safe; never
 * blocks.
 */
@NullMarked
final class DataKeys {
    /** A data key that was compared with its volume's record. */
    record Held(long tag, SectorCipher cipher) {}

    private final Function<GetDataKey, CompletableFuture<GetDataKey.Reply>> leader;
    // Guarded by this.
    private final Map<VolumeId, CompletableFuture<Optional<Held>>> known = new HashMap<>();

    DataKeys(Function<GetDataKey, CompletableFuture<GetDataKey.Reply>> leader) {
        this.leader = leader;
    }

    /** Empty if the volume is not encrypted. After a failure, the next call asks again. */
    CompletableFuture<Optional<Held>> of(Volume volume) {
        return VolumeKey.of(volume)
                .map(key -> fetch(volume.id(), key).copy())
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private synchronized CompletableFuture<Optional<Held>> fetch(VolumeId volume, VolumeKey key) {
        CompletableFuture<Optional<Held>> fetched = known.get(volume);
        if (fetched == null || fetched.isCompletedExceptionally()) {
            fetched =
                    leader.apply(new GetDataKey(volume))
                            .thenApplyAsync(
                                    reply -> Optional.of(checked(key, reply)),
                                    task -> Scheduler.start("mirach-cipher", task));
            known.put(volume, fetched);
        }
        return fetched;
    }

    private static Held checked(VolumeKey key, GetDataKey.Reply reply) {
        if (!WrappedKey.checkOf(reply.hex()).equals(key.wrapped().check())) {
            throw new MirachException(
                    ErrorCode.CHECKSUM_MISMATCH,
                    "the cluster sent another data key than the volume's");
        }
        return new Held(
                VolumeKey.tag(Optional.of(key)),
                new SectorCipher(HexFormat.of().parseHex(reply.hex())));
    }

    /**
     * Keeps the keys of the volumes that are attached or assigned to this client. Sessions keep
     * their own reference.
     *
     * @param read the volumes whose snapshots it reads
     */
    synchronized void forgetUnused(ClusterImage image, String self, Set<VolumeId> read) {
        known.entrySet()
                .removeIf(
                        each ->
                                each.getValue().isDone()
                                        && !read.contains(each.getKey())
                                        && !isAssigned(image.accessTo(each.getKey()), self));
    }

    private static boolean isAssigned(VolumeAccess access, String self) {
        return access.heldBy(self).isPresent()
                || access.exportAt(self).isPresent()
                || access.hostsAt(self).findAny().isPresent();
    }
}
