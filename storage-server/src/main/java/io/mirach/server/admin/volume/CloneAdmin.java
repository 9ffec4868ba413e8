package io.mirach.server.admin.volume;

import io.mirach.admin.CloneRequest;
import io.mirach.admin.VolumeView;
import io.mirach.model.Block;
import io.mirach.model.BlockRange;
import io.mirach.model.ClusterImage;
import io.mirach.model.Snapshot;
import io.mirach.model.SnapshotName;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.protocol.data.BlockStatusReply;
import io.mirach.server.admin.http.IdempotencyKey;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.cluster.BlockQueries;
import io.mirach.server.metadata.CloneOnTwin;
import io.mirach.server.metadata.CloneSettings;
import io.mirach.server.metadata.MetaCommand;
import io.mirach.server.metadata.MetaReply;
import io.mirach.server.metadata.Receipt;
import io.mirach.server.metadata.VolumeCommand;
import io.mirach.server.metadata.VolumeCommand.CloneHead.Recent;
import java.time.Clock;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The admin API's part about clones, on the meta leader. Blocks. Thread-safe. */
public final class CloneAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(CloneAdmin.class);
    private static final long CHANGES_TIMEOUT_MS = 2_000;

    // A read may pass each of them, and each deleted one stays for its descendants.
    private static final int MAX_ANCESTORS = 8;

    private final MetaLeader leader;
    private final Creations creations;
    private final VolumeAdmin volumeAdmin;
    private final BlockQueries blockQueries;
    private final Clock clock;

    public CloneAdmin(
            MetaLeader leader,
            Creations creations,
            VolumeAdmin volumeAdmin,
            BlockQueries blockQueries,
            Clock clock) {
        this.leader = leader;
        this.creations = creations;
        this.volumeAdmin = volumeAdmin;
        this.blockQueries = blockQueries;
        this.clock = clock;
    }

    /** Returns the clone once it can be used; if that takes long, the answer says CREATING. */
    public VolumeView create(
            NamedVolume parent, CloneRequest request, Optional<IdempotencyKey> key) {
        Creations.Made made =
                creations.once(key, Receipt.Kind.VOLUME, log -> create(parent, request, log));
        return volumeAdmin
                .created(new VolumeId(made.id()))
                .orElseThrow(
                        () ->
                                request.snapshot().isPresent() || creations.isSpent(made)
                                        ? VolumeAdmin.deletedSince(request.name())
                                        : creations.aborted(
                                                " of volume " + parent.name(),
                                                "there is no clone '" + request.name() + "'"));
    }

    private long create(
            NamedVolume named, CloneRequest request, Function<MetaCommand, MetaReply> log) {
        ClusterImage image = leader.readyImage();
        Volume parent =
                request.snapshot().isPresent() ? named.withSnapshotsIn(image) : named.in(image);
        if (image.volumeNamed(request.name()).isPresent()) {
            throw new MirachException(
                    ErrorCode.VOLUME_EXISTS, "there is a volume '" + request.name() + "' already");
        }
        String pool = image.poolOf(parent);
        if (!request.pool().orElse(pool).equals(pool)) {
            throw new MirachException(
                    ErrorCode.INVALID_ARGUMENT,
                    "volume %s and its clones lie in pool %s, not in %s"
                            .formatted(parent.name(), pool, request.pool().orElseThrow()));
        }
        return request.snapshot()
                .map(name -> SnapshotAdmin.require(parent, new SnapshotName(parent.name(), name)))
                .map(
                        snapshot ->
                                log.apply(
                                                onTwin(
                                                        parent.id(),
                                                        Optional.of(snapshot),
                                                        cloning(parent, snapshot, request)))
                                        .id())
                .orElseGet(() -> createFromHead(parent, request, log));
    }

    private Optional<CloneSettings> settings(CloneRequest request) {
        volumeAdmin.requireRightTo(request.limits());
        return request.labels().isEmpty() && request.limits().isEmpty() && !request.flattenDeep()
                ? Optional.empty()
                : Optional.of(
                        new CloneSettings(
                                request.labels().map(volumeAdmin::inOwnProject),
                                request.limits(),
                                Optional.of(MAX_ANCESTORS).filter(most -> request.flattenDeep())));
    }

    /** A clone reads from a snapshot; one that nobody asked for leaves with the clone. */
    private long createFromHead(
            Volume parent, CloneRequest request, Function<MetaCommand, MetaReply> log) {
        return SealTurns.take(
                leader,
                List.of(parent.id()),
                afterRefusal -> {
                    MetaCommand plain =
                            new VolumeCommand.CloneHead(
                                    parent.id(),
                                    recent(parent.id(), afterRefusal),
                                    request.name(),
                                    request.sizeBytes(),
                                    clock.millis(),
                                    settings(request));
                    return log.apply(onTwin(parent.id(), Optional.empty(), plain)).id();
                });
    }

    /**
     * The snapshots taken while this request waited. The head at its arrival would not tell which
     * these are: a follower may have told the writer of a newer one. A refusal went through the
     * log, so the map after it has that head.
     */
    private static Optional<Recent> recent(VolumeId id, Optional<ClusterImage> afterRefusal) {
        return afterRefusal
                .flatMap(then -> then.volumes().find(id))
                .map(then -> new Recent(then.head().value(), Optional.empty()));
    }

    /**
     * Lets the clone share a layer, if the nearest cloned snapshot before or after its source has
     * the same content.
     *
     * @param source empty for the head
     */
    private MetaCommand onTwin(VolumeId id, Optional<Snapshot> source, MetaCommand plain) {
        ClusterImage image = leader.wholeImage();
        Volume parent = image.volumes().get(id);
        if (parent == null || !isSettled(parent, source)) {
            return plain;
        }
        long layer = source.map(Snapshot::id).orElse(parent.head().value());
        NavigableMap<Long, Snapshot> candidates = new TreeMap<>();
        CloneOnTwin.candidates(
                        image, parent, source.map(Snapshot::sizeBytes).orElse(parent.sizeBytes()))
                .forEach(each -> candidates.put(each.id(), each));
        if (candidates.containsKey(layer)) {
            return plain;
        }
        List<UUID> raftGroups =
                parent.slots().stream()
                        .distinct()
                        .map(
                                group ->
                                        Objects.requireNonNull(image.placementGroups().get(group))
                                                .raftGroupId())
                        .toList();
        return Stream.of(candidates.lowerEntry(layer), candidates.higherEntry(layer))
                .filter(Objects::nonNull)
                .filter(twin -> isUnchanged(parent, twin.getValue(), source))
                .findFirst()
                .<MetaCommand>map(twin -> new CloneOnTwin(plain, twin.getKey(), layer, raftGroups))
                .orElse(plain);
    }

    /**
     * Whether the placement groups have carried out all orders that decide the source's content.
     */
    private static boolean isSettled(Volume parent, Optional<Snapshot> source) {
        return parent.state() == Volume.State.AVAILABLE
                && source.map(snapshot -> snapshot.state() == Snapshot.State.READY)
                        .orElse(
                                parent.sealing().isEmpty()
                                        && parent.lifecycle().size().pendingBytes().isEmpty());
    }

    /** True only if all placement groups say so. Both versions have the same size. */
    private boolean isUnchanged(Volume parent, Snapshot since, Optional<Snapshot> until) {
        BlockRange all = new BlockRange(0, since.sizeBytes() / Block.BYTES);
        try {
            BlockStatusReply found =
                    MetaLeader.join(
                            blockQueries.changes(parent, since, until, all, 1), CHANGES_TIMEOUT_MS);
            return found.allocated().isEmpty() && found.coveredEndBlock() >= all.endBlock();
        } catch (MirachException e) {
            LOG.debug("{} may have changed since its last clone", parent.id(), e);
            return false;
        }
    }

    private MetaCommand cloning(Volume parent, Snapshot snapshot, CloneRequest request) {
        return new VolumeCommand.CloneVolume(
                parent.id(),
                snapshot.id(),
                false,
                request.name(),
                request.sizeBytes().orElse(snapshot.sizeBytes()),
                clock.millis(),
                settings(request));
    }

    /** Returns at once: the copying goes on by itself. */
    public VolumeView flatten(NamedVolume named) {
        VolumeId id = named.in(leader.readyImage()).id();
        leader.change(new VolumeCommand.FlattenVolume(id));
        return VolumeAdmin.view(leader, leader.image(), id);
    }
}
