package io.mirach.transfer;

import io.mirach.admin.AdminClient;
import io.mirach.admin.SnapshotView;
import io.mirach.client.AttachedVolume;
import io.mirach.client.MirachClient;
import io.mirach.client.MirachClientConfig;
import io.mirach.client.MirachClients;
import io.mirach.client.OpenSnapshot;
import io.mirach.client.VolumeIo;
import io.mirach.client.transport.EventLoops;
import io.mirach.model.Attachment;
import io.mirach.model.ClusterImage;
import io.mirach.model.PlacementGroup;
import io.mirach.model.SnapshotName;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.HttpEndpoint;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.cluster.ImageCopies;
import io.mirach.protocol.cluster.MapScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A volume that this command has attached, as a gateway of its own, or a snapshot that it reads.
 * Confined to one thread.
 */
public final class VolumeConnection implements AutoCloseable {
    private static final long LATE_SECONDS = 3;

    private final EventLoops loops = EventLoops.start("mirach-transfer", 1);
    private final ChosenVolume chosen;
    private final MirachClient client;
    private final VolumeIo volume;
    private final ClusterImage atStart;
    private final Supplier<CompletableFuture<Void>> giveBack;
    private final List<OpenSnapshot> beside = new ArrayList<>();
    // Also set by the map's thread, since the group may be gone again at the end.
    private volatile Optional<String> recovered = Optional.empty();
    // Likewise.
    private volatile Optional<Attachment> writer = Optional.empty();

    private interface Opening<V extends VolumeIo> {
        CompletableFuture<V> by(MirachClient client);
    }

    private <V extends VolumeIo> VolumeConnection(
            ChosenVolume chosen, Opening<V> opening, Function<V, CompletableFuture<Void>> closing)
            throws InterruptedException {
        this.chosen = chosen;
        CompletableFuture<MirachClient> connecting =
                MirachClients.connect(config(chosen.admin()), loops);
        CompletableFuture<V> coming = connecting.thenCompose(opening::by);
        try {
            V opened = get(coming);
            client = connecting.join();
            volume = opened;
            atStart = client.image();
            client.onImage(this::noteRecovery);
            client.onImage(this::noteWriter);
            giveBack = () -> closing.apply(opened);
        } catch (MirachException e) {
            close(connecting);
            throw e;
        } catch (InterruptedException e) {
            // What was asked for may yet be granted, though nobody waits for it any more.
            CompletableFuture<Void> givenBack =
                    coming.thenCompose(closing)
                            .exceptionally(failure -> null)
                            .thenRunAsync(() -> close(connecting));
            if (connecting.isDone()) {
                givenBack.completeOnTimeout(null, LATE_SECONDS, TimeUnit.SECONDS).join();
            }
            throw e;
        }
    }

    private void close(CompletableFuture<MirachClient> connecting) {
        if (!connecting.isCompletedExceptionally()) {
            connecting.join().close();
        }
        loops.close();
    }

    /** Attaches it, so that nobody else writes to it meanwhile; VOLUME_IN_USE says who does. */
    static VolumeConnection attached(ChosenVolume chosen, Attachment.Mode mode)
            throws InterruptedException {
        return new VolumeConnection(
                chosen, client -> client.attach(chosen.id(), mode), AttachedVolume::detach);
    }

    /** Opens a snapshot, which nobody needs to be kept from. */
    static VolumeConnection ofSnapshot(ChosenVolume chosen, SnapshotView which)
            throws InterruptedException {
        return new VolumeConnection(
                chosen,
                client -> open(client, chosen.id(), which),
                snapshot -> {
                    snapshot.close();
                    return CompletableFuture.completedFuture(null);
                });
    }

    private static CompletableFuture<OpenSnapshot> open(
            MirachClient client, VolumeId volume, SnapshotView which) {
        return open(client, volume, new SnapshotName(which.volume(), which.name()), which.id());
    }

    /** Snapshots are opened by name, so this finds the present one, and checks what it got. */
    public static CompletableFuture<OpenSnapshot> open(
            MirachClient client, VolumeId volume, SnapshotName which, long snapshotId) {
        return client.newestImage(MapScope.ofIds(Set.of(volume)))
                .thenApply(image -> image.volumes().find(volume).orElseThrow(() -> gone(which)))
                .thenCompose(now -> client.openSnapshot(new SnapshotName(now.name(), which.name())))
                .thenApply(
                        opened -> {
                            if (opened.id() != snapshotId) {
                                opened.close();
                                throw gone(which);
                            }
                            return opened;
                        });
    }

    private static MirachException gone(SnapshotName snapshot) {
        return new MirachException(
                ErrorCode.NO_SUCH_SNAPSHOT,
                "snapshot %s@%s was deleted or replaced meanwhile"
                        .formatted(snapshot.volume(), snapshot.name()));
    }

    private static MirachClientConfig config(AdminClient cluster) {
        return MirachClientConfig.of(
                        cluster.endpointsByPreference().stream()
                                .map(HttpEndpoint::toString)
                                .toList(),
                        // Its own name: another one beside it must not take the attachment over.
                        "transfer-" + UUID.randomUUID().toString().substring(0, 8),
                        ImageCopies.HOST,
                        UUID.randomUUID().toString())
                .with(cluster.credentials());
    }

    ChosenVolume chosen() {
        return chosen;
    }

    public VolumeIo volume() {
        return volume;
    }

    /**
     * Fails with VOLUME_IN_USE if a shared writer is there, or was seen since this attached. From
     * level 7 on, one that comes later also ends this attachment before it can write.
     */
    void requireNoWriter() throws InterruptedException {
        noteWriter(get(client.newestImage(MapScope.ofIds(Set.of(chosen.id())))));
        if (writer.isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_IN_USE,
                    "volume %s is attached shared at gateway %s on %s"
                            .formatted(chosen.name(), writer.get().gateway(), writer.get().host()));
        }
    }

    private void noteWriter(ClusterImage now) {
        now.accessTo(chosen.id()).attachments().stream()
                .filter(other -> other.mode().writes())
                .findFirst()
                .ifPresent(found -> writer = Optional.of(found));
    }

    /** Opens a snapshot beside it, until this is closed. */
    OpenSnapshot open(SnapshotView which) throws InterruptedException {
        OpenSnapshot snapshot = get(open(client, chosen.id(), which));
        beside.add(snapshot);
        return snapshot;
    }

    /**
     * Fails with CONFLICT if what was read may be partly from before a recovery, and partly from
     * after it. A recovery ends attachments, but a snapshot stays open. All groups count, since its
     * blocks may have moved meanwhile.
     */
    void requireNoRecovery() throws InterruptedException {
        imageWithoutRecovery();
    }

    /** Fails as {@link #requireNoRecovery} does, also if a recovery overtakes the request. */
    void recordDigest(SnapshotName snapshot, ContentDigest digest) throws InterruptedException {
        String raftGroups = imageWithoutRecovery().raftGroupsFingerprint();
        while (true) {
            try {
                chosen.admin().recordDigest(snapshot, digest.toString(), raftGroups);
                return;
            } catch (MirachException e) {
                if (e.code() != ErrorCode.CONFLICT) {
                    throw e;
                }
                // A group that was only added or removed changes no snapshot.
                String refused = raftGroups;
                raftGroups = imageWithoutRecovery().raftGroupsFingerprint();
                if (raftGroups.equals(refused)) {
                    throw e;
                }
            }
        }
    }

    private ClusterImage imageWithoutRecovery() throws InterruptedException {
        ClusterImage now = get(client.recentImage(MapScope.TOPOLOGY));
        noteRecovery(now);
        if (recovered.isPresent()) {
            throw new MirachException(
                            ErrorCode.CONFLICT,
                            recovered.get() + " was recovered while the snapshot was being read")
                    .withRemedy("export it again, in full");
        }
        return now;
    }

    private void noteRecovery(ClusterImage now) {
        if (!now.metaGroupId().equals(atStart.metaGroupId())) {
            recovered = Optional.of("the metadata group");
        }
        for (PlacementGroup group : now.placementGroups().values()) {
            PlacementGroup was = atStart.placementGroups().get(group.id());
            if (was == null
                    ? group.recovery().isPresent()
                    : !group.raftGroupId().equals(was.raftGroupId())) {
                recovered = Optional.of(group.id().toString());
            }
        }
    }

    public EventLoops loops() {
        return loops;
    }

    /** The value, or what it failed with as a MirachException. Blocks. */
    public static <T> T get(CompletableFuture<T> future) throws InterruptedException {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw FutureFailure.named(e);
        }
    }

    /** Gives the volume back. */
    @Override
    public void close() {
        beside.forEach(OpenSnapshot::close);
        try {
            giveBack.get().join();
        } catch (CompletionException e) {
            // Its term ends by itself; what was acknowledged stays.
        } finally {
            client.close();
            loops.close();
        }
    }
}
