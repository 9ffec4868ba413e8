package io.mirach.server.admin.pool;

import static java.util.Objects.requireNonNull;

import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.model.ClusterImage;
import io.mirach.model.ClusterLevel;
import io.mirach.model.Layout;
import io.mirach.model.Origin;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveChanges;
import io.mirach.server.metadata.MoveCommand;
import io.mirach.server.metadata.RecoveryHold;
import io.mirach.server.metadata.move.PoolChange;
import io.mirach.server.metadata.move.SlotMove;
import io.mirach.server.metadata.move.SlotMoves;
import io.mirach.server.move.MoveNotes;
import java.time.Clock;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Volumes that change their pool; for the meta leader. Blocks. Thread-safe. */
public record MoveAdmin(
        MetaLeader leader,
        PoolAdmin pools,
        StoredBytesSurvey survey,
        MoveNotes notes,
        Clock clock) {
    private static final long COUNT_TIMEOUT_MS = 10_000;

    /** Returns at once: the copying goes on by itself. */
    public VolumeMoveView move(NamedVolume named, MoveVolumeRequest request)
            throws InterruptedException {
        leader.requireLevel(ClusterLevel.MOVES, "moving a volume");
        Volume volume = named.in(leader.readyImage());
        PoolSpace space = pools.space();
        ClusterImage image = space.image();
        Pool to = pools.require(image, request.pool());
        long own = stored(image, SlotMoves.family(image, volume.id()));
        long inherited = Math.min(volume.sizeBytes(), stored(image, ancestors(image, volume)));
        // Else the order repeats or cancels a move, or is refused for another reason.
        if (!image.poolOf(volume).equals(to.name())
                && leader.state().moves().poolChangeOf(image, volume).isEmpty()
                && (volume.origin().isEmpty() || request.flatten())) {
            Pool from = pools.require(image, image.poolOf(volume));
            requireSpace(space, from, inherited, "flattening volume " + volume.name());
            long bytes = own + inherited;
            // Pools of one class share their disks, and each slot frees its old space.
            long freed =
                    from.deviceClass().equals(to.deviceClass())
                            ? (bytes - bytes / Slot.COUNT) / to.replicas() * from.replicas()
                            : 0;
            requireSpace(
                    space,
                    to,
                    Math.max(bytes / Slot.COUNT, bytes - freed),
                    "volume " + volume.name());
            requireMemory(image, to);
        }
        leader.change(
                new MoveCommand.ChangePool(
                        volume.id(),
                        to.name(),
                        request.flatten(),
                        request.withClones(),
                        own + inherited,
                        clock.millis()));
        return view(leader.state(), volume);
    }

    private static List<Volume> ancestors(ClusterImage image, Volume volume) {
        return Stream.iterate(
                        volume,
                        Objects::nonNull,
                        each ->
                                each.origin()
                                        .map(Origin::volume)
                                        .flatMap(image.volumes()::find)
                                        .orElse(null))
                .skip(1)
                .toList();
    }

    private long stored(ClusterImage image, List<Volume> volumes) {
        if (volumes.isEmpty()) {
            return 0;
        }
        Map<VolumeId, Long> counted =
                MetaLeader.join(survey.take(image, volumes, true), COUNT_TIMEOUT_MS);
        if (counted.size() < volumes.size()) {
            throw new MirachException(
                            ErrorCode.NOT_READY,
                            "not every placement group says what the volume stores")
                    .withRemedy("repeat the command; see 'mirach status'");
        }
        return counted.values().stream().mapToLong(Long::longValue).sum();
    }

    private void requireSpace(PoolSpace space, Pool pool, long bytes, String what) {
        ClusterImage image = space.image();
        long promised =
                leader.state().moves().poolChanges().values().stream()
                        .filter(
                                change ->
                                        change.to().equals(pool.name())
                                                && image.volumes().containsKey(change.volume()))
                        .mapToLong(
                                change ->
                                        change.bytes()
                                                / Math.max(1, change.slots())
                                                * Long.bitCount(change.bitsLeft(image)))
                        .sum();
        long free = Math.max(0, space.freeBytes(pool) - promised);
        if (bytes > free) {
            throw new MirachException(
                            ErrorCode.NO_SPACE,
                            what
                                    + " needs "
                                    + bytes
                                    + " bytes in pool "
                                    + pool.name()
                                    + ", which has "
                                    + (leader.caller().may(Permission.SEE_CAPACITY)
                                            ? free + " free"
                                            : "less free"))
                    .withRemedy("free space there, or add disks; see 'mirach pool ls'");
        }
    }

    private void requireMemory(ClusterImage image, Pool pool) {
        Set<String> full = pools.seen().disks().snapshotBudget(image).nodesFrom(100).keySet();
        if (PoolSpace.groups(image, pool).stream()
                .flatMap(group -> group.replicaSet().replicas().stream())
                .anyMatch(replica -> full.contains(replica.node()))) {
            throw new MirachException(
                            ErrorCode.TOO_MANY_SNAPSHOTS,
                            "a node of pool " + pool.name() + " has no memory for more snapshots")
                    .withRemedy(
                            "delete snapshots, or give the nodes more memory; see 'mirach status'");
        }
    }

    /** Moves back what has moved. */
    public VolumeMoveView cancel(NamedVolume named) {
        Volume volume = named.in(leader.readyImage());
        PoolChange change =
                leader.state()
                        .moves()
                        .poolChangeOf(leader.wholeImage(), volume)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.CONFLICT,
                                                "volume "
                                                        + volume.name()
                                                        + " is not moving to another pool"));
        String back = change.returns() ? change.to() : change.from();
        leader.change(
                new MoveCommand.ChangePool(
                        volume.id(),
                        back,
                        false,
                        true,
                        change.bytes() / Math.max(1, change.slots()) * Slot.COUNT,
                        clock.millis()));
        return view(leader.state(), volume);
    }

    /** Deletes the old copy that a move has kept because the two differed. */
    public VolumeMoveView discardOld(NamedVolume named) {
        Volume volume = named.in(leader.readyImage());
        SlotMove move =
                leader.state()
                        .moves()
                        .moveOf(leader.wholeImage(), volume)
                        .filter(found -> found.phase() == SlotMove.Phase.DIFFERS)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.CONFLICT,
                                                "no move has kept a copy of volume "
                                                        + volume.name()));
        leader.change(MoveCommand.AdvanceMove.of(move, SlotMove.Phase.ENDING));
        return view(leader.state(), volume);
    }

    public VolumeMoveView one(NamedVolume named) {
        Volume volume = named.in(leader.readyImage());
        return view(leader.state(), volume);
    }

    /** Those that the caller may see, the oldest order first. */
    public List<VolumeMoveView> all() {
        ClusterImage seen = leader.readyImage();
        MetaState state = leader.state();
        return state.moves().poolChanges().values().stream()
                .sorted(Comparator.comparingLong(PoolChange::orderedAtMs))
                .flatMap(change -> seen.volumes().find(change.volume()).stream())
                .map(volume -> view(state, volume))
                .toList();
    }

    private VolumeMoveView view(MetaState state, Volume known) {
        ClusterImage image = state.image().orElseThrow();
        Volume volume =
                image.volumes()
                        .find(known.id())
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "volume " + known.name() + " was deleted"));
        PoolChange change = state.moves().poolChangeOf(image, volume).orElse(null);
        if (change == null) {
            String pool = image.poolOf(volume);
            return new VolumeMoveView(
                    volume.id().value(),
                    volume.name(),
                    pool,
                    pool,
                    VolumeMoveView.State.DONE,
                    1,
                    0,
                    0,
                    0,
                    0,
                    Optional.of(0L),
                    Optional.empty());
        }
        int moved = Math.max(0, change.slots() - Long.bitCount(change.bitsLeft(image)));
        Optional<SlotMove> running =
                Optional.ofNullable(state.moves().underWay().get(change.volume()));
        double slots =
                moved
                        + running.filter(move -> move.phase().canBeCancelled())
                                .map(
                                        move ->
                                                (double) Long.bitCount(move.slotBits())
                                                        * notes.copiedBytes(move)
                                                        / Math.max(1, move.bytes()))
                                .orElse(0.0);
        double done = Math.min(1, slots / Math.max(1, change.slots()));
        Optional<String> waitsFor = waitsFor(state, change, running);
        return new VolumeMoveView(
                volume.id().value(),
                volume.name(),
                change.from(),
                change.to(),
                change.returns() ? VolumeMoveView.State.RETURNING : VolumeMoveView.State.MOVING,
                SlotMoves.family(image, change.volume()).size(),
                change.slots(),
                moved,
                change.bytes(),
                (long) (done * change.bytes()),
                done > 0 && waitsFor.isEmpty()
                        ? Optional.of(
                                (long)
                                        Math.ceil(
                                                Math.max(0, clock.millis() - change.orderedAtMs())
                                                        / 1000.0
                                                        * (1 - done)
                                                        / done))
                        : Optional.empty(),
                waitsFor);
    }

    private Optional<String> waitsFor(
            MetaState state, PoolChange change, Optional<SlotMove> running) {
        if (running.isPresent()) {
            return running.filter(move -> move.phase() == SlotMove.Phase.DIFFERS)
                    .map(move -> "a copy differed from its original; see 'mirach status'");
        }
        ClusterImage image = state.image().orElseThrow();
        if (Layout.of(image).levelling() != Layout.Levelling.ON) {
            return Optional.of("rebalancing is paused");
        }
        return notes.setback(change.volume())
                .or(
                        () ->
                                MoveChanges.obstacle(
                                        state,
                                        RecoveryHold.of(state),
                                        requireNonNull(image.volumes().get(change.volume()))))
                .or(
                        () ->
                                Optional.of(
                                        "its turn: it needs healthy placement groups, and disks with space that no other move uses"));
    }
}
