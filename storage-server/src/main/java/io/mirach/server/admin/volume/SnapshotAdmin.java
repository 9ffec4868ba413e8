package io.mirach.server.admin.volume;

import io.mirach.admin.ChangesView;
import io.mirach.admin.CreateSnapshotRequest;
import io.mirach.admin.CreateSnapshotSetRequest;
import io.mirach.admin.ProtectSnapshotRequest;
import io.mirach.admin.RecordDigestRequest;
import io.mirach.admin.RollbackRequest;
import io.mirach.admin.SnapshotView;
import io.mirach.admin.VolumeView;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.ClusterImage;
import io.mirach.model.Protection;
import io.mirach.model.RecoveredHead;
import io.mirach.model.Sealing;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.http.IfMatch;
import io.mirach.server.admin.http.Paging;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.cluster.ClusterService;
import io.mirach.server.metadata.AboutVolume;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.Receipt;
import io.mirach.server.metadata.SnapshotCommand;
import io.mirach.server.metadata.UnlessRecovered;
import io.mirach.server.time.AgreedTime;
import io.mirach.server.time.ClusterClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The admin API's part about snapshots, on the meta leader. Blocks. Thread-safe. */
public final class SnapshotAdmin {
    /** So that a slip of the pen does not fill the disks for a century. */
    private static final Duration MAX_LOCK = Duration.ofDays(3660);

    private static final int MAX_RANGES = 16 << 10;
    private static final long CHANGES_TIMEOUT_MS = 20_000;

    // A placement group that answers at all seals within less.
    private static final long LATE_AFTER_MS = 2_000;

    private final MetaLeader leader;
    private final Creations creations;
    private final BlockQueries blockQueries;
    private final ClusterClock clock;

    public SnapshotAdmin(
            MetaLeader leader, Creations creations, BlockQueries blockQueries, ClusterClock clock) {
        this.leader = leader;
        this.creations = creations;
        this.blockQueries = blockQueries;
        this.clock = clock;
    }

    /** With those that have outlived their volumes. */
    public Stream<SnapshotView> all(Paging paging, Predicate<Snapshot> wanted) {
        ClusterImage image = leader.readyImage();
        return page(
                paging,
                paging.volumes(image)
                        .filter(Volume::hasItsName)
                        .flatMap(volume -> views(image, volume, wanted)));
    }

    private static Volume holder(ClusterImage image, SnapshotName name) {
        return new NamedVolume(name.volume(), IfMatch.ANY).withSnapshotsIn(image);
    }

    public List<SnapshotView> of(NamedVolume named, Paging paging) {
        ClusterImage image = leader.readyImage();
        return page(paging, views(image, named.withSnapshotsIn(image), any -> true)).toList();
    }

    private static Stream<SnapshotView> page(Paging paging, Stream<SnapshotView> all) {
        return paging.of(all, view -> new Paging.Cursor(view.volume(), view.id()));
    }

    public SnapshotView one(SnapshotName name, IfMatch guard) {
        ClusterImage image = leader.readyImage();
        Volume volume = holder(image, name);
        return view(image, volume, require(volume, name, guard));
    }

    /** What changed since a snapshot, from an offset on, as much as fits one answer. */
    public ChangesView changes(
            SnapshotName from, IfMatch guard, Optional<String> to, long offsetBytes) {
        return MetaLeader.byNewestMap(() -> changesByMap(from, guard, to, offsetBytes));
    }

    private ChangesView changesByMap(
            SnapshotName from, IfMatch guard, Optional<String> to, long offsetBytes) {
        Volume volume = ClusterService.requireVolume(leader.readyImage(), from.volume());
        Snapshot base = requireReady(volume, from, guard);
        Optional<Snapshot> version =
                to.map(
                        name ->
                                requireReady(
                                        volume,
                                        new SnapshotName(from.volume(), name),
                                        IfMatch.ANY));
        long sizeBytes = version.map(Snapshot::sizeBytes).orElse(volume.sizeBytes());
        if (offsetBytes < 0 || offsetBytes >= sizeBytes) {
            throw new MirachException(
                    ErrorCode.OUT_OF_RANGE, "offset " + offsetBytes + " of " + sizeBytes);
        }
        long firstBlock = offsetBytes / Block.BYTES;
        BlockRange range = new BlockRange(firstBlock, sizeBytes / Block.BYTES - firstBlock);
        BlockStatusReply found =
                RecoveredHead.isAfter(volume, base.id())
                        ? new BlockStatusReply(range.endBlock(), List.of(range))
                        : MetaLeader.join(
                                blockQueries.changes(volume, base, version, range, MAX_RANGES),
                                CHANGES_TIMEOUT_MS);
        List<ChangesView.Range> ranges =
                found.allocated().stream()
                        .map(
                                run ->
                                        new ChangesView.Range(
                                                run.firstBlock() * Block.BYTES,
                                                run.blockCount() * Block.BYTES))
                        .toList();
        return new ChangesView(
                volume.name(),
                base.name(),
                to,
                sizeBytes,
                found.coveredEndBlock() * Block.BYTES,
                ranges.stream().mapToLong(ChangesView.Range::lengthBytes).sum(),
                ranges);
    }

    private static Snapshot requireReady(Volume volume, SnapshotName name, IfMatch guard) {
        Snapshot snapshot = require(volume, name, guard);
        if (snapshot.state() != Snapshot.State.READY) {
            throw new MirachException(
                    ErrorCode.SNAPSHOT_NOT_READY, "snapshot '" + name + "' is still being taken");
        }
        return snapshot;
    }

    private static Snapshot require(Volume volume, SnapshotName name, IfMatch guard) {
        Snapshot snapshot = require(volume, name);
        guard.require("snapshot " + name, snapshot.id());
        return snapshot;
    }

    /** The snapshot of that name; NO_SUCH_SNAPSHOT if the volume has none. */
    static Snapshot require(Volume volume, SnapshotName name) {
        return volume.snapshotNamed(name.name())
                .orElseThrow(
                        () ->
                                new MirachException(
                                                ErrorCode.NO_SUCH_SNAPSHOT,
                                                "there is no snapshot '" + name + "'")
                                        .withRemedy("mirach snapshot ls " + name.volume()));
    }

    private static Stream<SnapshotView> views(
            ClusterImage image, Volume volume, Predicate<Snapshot> wanted) {
        return volume.snapshots().stream()
                .filter(Snapshot::visible)
                .filter(wanted)
                .map(snapshot -> view(image, volume, snapshot));
    }

    private static SnapshotView view(ClusterImage image, Volume volume, Snapshot snapshot) {
        return new SnapshotView(
                volume.name(),
                snapshot.name(),
                snapshot.id(),
                snapshot.sizeBytes(),
                snapshot.state(),
                snapshot.createdAtMs(),
                snapshot.protection(),
                image.clonesOf(volume.id())
                        .filter(clone -> clone.origin().orElseThrow().source() == snapshot.id())
                        .filter(clone -> clone.state() != Volume.State.DELETING)
                        .map(Volume::name)
                        .sorted()
                        .toList(),
                snapshot.scheduled(),
                snapshot.digest(),
                snapshot.set(),
                snapshot.digestConfirmed().isPresent(),
                !volume.exists());
    }

    /**
     * @param raftGroups their fingerprint when the snapshot was read; a recovery may change it
     */
    public SnapshotView recordDigest(
            SnapshotName name,
            IfMatch guard,
            RecordDigestRequest request,
            Optional<String> raftGroups) {
        ClusterImage image = leader.readyImage();
        Volume volume = ClusterService.requireVolume(image, name.volume());
        Snapshot snapshot = requireReady(volume, name, guard);
        String digest = request.digest();
        boolean confirms = !guard.ids().isEmpty();
        MetaCommand command =
                confirms
                        ? new SnapshotCommand.ConfirmDigest(volume.id(), snapshot.id(), digest)
                        : new SnapshotCommand.RecordDigest(volume.id(), snapshot.id(), digest);
        leader.change(
                raftGroups.isPresent()
                        ? UnlessRecovered.since(raftGroups.get(), image, command)
                        : command);
        return view(
                image,
                volume,
                confirms ? snapshot.withConfirmedDigest(digest) : snapshot.withDigest(digest));
    }

    /** Returns once it can be read; if that takes long, the answer says SEALING. */
    public SnapshotView create(
            NamedVolume named, CreateSnapshotRequest request, Optional<IdempotencyKey> key) {
        String volumeName = named.name();
        Taken taken =
                take(
                        key,
                        image -> List.of(named.in(image).id()),
                        ids ->
                                new SnapshotCommand.CreateSnapshot(
                                        ids.get(0), request.name(), clock.millis(), false));
        long snapshot = taken.made().id();
        Supplier<MirachException> gone =
                () ->
                        creations.isSpent(taken.made())
                                ? goneSince(volumeName + "@" + request.name())
                                : creations.aborted(
                                        " of volume " + volumeName,
                                        "there is no snapshot '" + request.name() + "'");
        VolumeId id = taken.volumes().stream().findFirst().orElseThrow(gone);
        ClusterImage image = leader.settled(current -> !isBeingTaken(current, id, snapshot));
        Volume volume =
                image.volumes()
                        .find(id)
                        .filter(Volume::hasItsName)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "volume "
                                                        + volumeName
                                                        + " was deleted while its snapshot was"
                                                        + " being taken"));
        return volume.snapshot(snapshot)
                .filter(Snapshot::visible)
                .map(s -> view(image, volume, s))
                .orElseThrow(gone);
    }

    /** A snapshot or set, and those of its volumes that the caller may see. */
    private record Taken(Creations.Made made, List<VolumeId> volumes) {}

    /** A retry finds the volumes by the snapshot's id, because their names may have changed. */
    private Taken take(
            Optional<IdempotencyKey> key,
            Function<ClusterImage, List<VolumeId>> byName,
            Function<List<VolumeId>, MetaCommand> command) {
        List<VolumeId> ids = new ArrayList<>();
        Creations.Made made =
                creations.once(
                        key,
                        Receipt.Kind.SNAPSHOT,
                        log -> {
                            ids.addAll(byName.apply(leader.readyImage()));
                            return SealTurns.take(
                                    leader, ids, any -> log.apply(command.apply(ids)).id());
                        });
        if (made.repeatedKey().isPresent()) {
            for (Volume volume : leader.image().volumes().values()) {
                if (volume.hasItsName()
                        && volume.snapshots().stream()
                                .anyMatch(s -> s.set().orElse(s.id()) == made.id())) {
                    ids.add(volume.id());
                }
            }
        }
        return new Taken(made, ids);
    }

    private static MirachException goneSince(String names) {
        return new MirachException(
                        ErrorCode.NO_SUCH_SNAPSHOT,
                        "what the first request under this Idempotency-Key made is gone: " + names)
                .withRemedy("to take a snapshot again, use a new key");
    }

    /**
     * Of several volumes at one instant. Returns once they can be read; if that takes long, the
     * answers say SEALING.
     */
    public List<SnapshotView> createSet(
            CreateSnapshotSetRequest request, Optional<IdempotencyKey> key) {
        NamedSet named = new NamedSet(request.names());
        Taken begun = take(key, named::volumesIn, ids -> named.command(ids, clock.millis()));
        Creations.Made made = begun.made();
        long set = made.id();
        ClusterImage image =
                leader.settled(current -> current.volumesOfSetBeingTaken(set).isEmpty());
        List<SnapshotView> taken = new ArrayList<>();
        for (VolumeId id : begun.volumes()) {
            image.volumes()
                    .find(id)
                    .ifPresent(
                            volume ->
                                    ofSet(volume, set)
                                            .filter(Snapshot::visible)
                                            .map(snapshot -> view(image, volume, snapshot))
                                            .forEach(taken::add));
        }
        if (taken.isEmpty()) {
            throw creations.isSpent(made)
                    ? goneSince(String.join(", ", request.snapshots()))
                    : setAborted(request, late(set));
        }
        return made.repeatedKey().isPresent() ? named.inOrder(taken) : taken;
    }

    private static Stream<Snapshot> ofSet(Volume volume, long set) {
        return volume.snapshots().stream().filter(s -> s.set().filter(id -> id == set).isPresent());
    }

    /** The volumes that are still not sealed when others have long been. */
    private List<String> late(long set) {
        return unsealed(
                        leader.settled(
                                current -> unsealed(current, set).findAny().isEmpty(),
                                LATE_AFTER_MS),
                        set)
                .map(Volume::name)
                .sorted()
                .toList();
    }

    private static Stream<Volume> unsealed(ClusterImage image, long set) {
        return image.volumes()
                .beingSealed()
                .filter(
                        volume ->
                                ofSet(volume, set)
                                        .anyMatch(
                                                s ->
                                                        volume.sealing()
                                                                .filter(x -> x.snapshot() == s.id())
                                                                .isPresent()));
    }

    private MirachException setAborted(CreateSnapshotSetRequest request, List<String> late) {
        return creations.aborted(
                late.isEmpty() ? "" : " of volume " + String.join(" and volume ", late),
                "there is none of the snapshots " + String.join(", ", request.snapshots()));
    }

    /** Its name is free once this returns; the space comes back by and by. */
    public void delete(
            SnapshotName name, IfMatch guard, boolean deferred, Optional<IdempotencyKey> key) {
        creations.changeOnce(
                key,
                () -> {
                    Volume volume = holder(leader.readyImage(), name);
                    Snapshot snapshot = require(volume, name, guard);
                    long nowMs = clock.time().toUnlock(List.of(snapshot));
                    return new AboutVolume(
                            volume.id(),
                            deferred
                                    ? new SnapshotCommand.DeleteSnapshotDeferred(
                                            volume.id(), snapshot.id(), nowMs)
                                    : new SnapshotCommand.DeleteSnapshot(
                                            volume.id(), snapshot.id(), nowMs),
                            Optional.empty());
                });
    }

    public SnapshotView protect(SnapshotName name, IfMatch guard, ProtectSnapshotRequest request) {
        Volume volume = holder(leader.readyImage(), name);
        Snapshot snapshot = require(volume, name, guard);
        AgreedTime time = clock.time();
        if (request.forMs().isPresent()) {
            time.requireFitToLock();
        }
        Protection wanted = wanted(snapshot, request, time.nowMs());
        boolean shortens = wanted.lockedUntilMs() < snapshot.protection().lockedUntilMs();
        long now = shortens ? time.toUnlock(List.of(snapshot)) : time.nowMs();
        leader.change(new SnapshotCommand.ProtectSnapshot(volume.id(), snapshot.id(), wanted, now));
        // By ids: the names may be others' by now.
        ClusterImage image = leader.image();
        Volume after = image.volumes().find(volume.id()).orElse(volume);
        return view(image, after, after.snapshot(snapshot.id()).orElse(snapshot));
    }

    private static Protection wanted(
            Snapshot snapshot, ProtectSnapshotRequest request, long nowMs) {
        if (!request.on()) {
            return Protection.NONE;
        }
        Protection before = snapshot.protection();
        Optional<Long> untilMs =
                request.untilMs().or(() -> request.forMs().map(ms -> saturated(nowMs, ms)));
        if (untilMs.isEmpty()) {
            return new Protection(true, before.isLocked(nowMs) ? before.lockedUntilMs() : 0);
        }
        if (untilMs.get() <= nowMs) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "that moment has passed: it is " + Instant.ofEpochMilli(nowMs))
                    .withRemedy("name a later one");
        }
        if (untilMs.get() > nowMs + MAX_LOCK.toMillis()) {
            throw new MirachException(
                            ErrorCode.INVALID_ARGUMENT,
                            "a lock is for at most " + MAX_LOCK.toDays() + " days")
                    .withRemedy("lock it for less, and again later; or protect it without a date");
        }
        return new Protection(before.untilTakenAway(), untilMs.get());
    }

    private static long saturated(long nowMs, long ms) {
        return ms > Long.MAX_VALUE - nowMs ? Long.MAX_VALUE : nowMs + ms;
    }

    /** Returns once the placement groups have followed; if that takes long, they will. */
    public VolumeView rollBack(
            SnapshotName name,
            IfMatch guard,
            RollbackRequest request,
            Optional<String> revision,
            Optional<IdempotencyKey> key) {
        VolumeId id =
                creations.changeOnce(
                        key,
                        () -> {
                            Volume volume =
                                    ClusterService.requireVolume(
                                            leader.readyImage(), name.volume());
                            return new AboutVolume(
                                    volume.id(),
                                    new SnapshotCommand.RollBack(
                                            volume.id(),
                                            require(volume, name, guard).id(),
                                            request.keepAs(),
                                            clock.millis()),
                                    revision);
                        });
        // Only a rollback's new head has another base than the old head.
        ClusterImage image =
                leader.settled(
                        current ->
                                current.volumes()
                                        .find(id)
                                        .flatMap(Volume::sealing)
                                        .flatMap(Sealing::base)
                                        .isEmpty());
        return VolumeAdmin.view(leader, image, id);
    }

    private static boolean isBeingTaken(ClusterImage image, VolumeId id, long snapshot) {
        return Optional.ofNullable(image.volumes().get(id))
                .flatMap(volume -> volume.snapshot(snapshot))
                .filter(s -> s.state() == Snapshot.State.SEALING)
                .isPresent();
    }
}
