package io.mirach.server.admin.pool;

import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.admin.move.SlotMovesView;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.model.ClusterImage;
import io.mirach.model.Origin;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.model.Volume;
import io.mirach.model.VolumeId;
import io.mirach.model.trust.Permission;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import io.mirach.server.admin.leader.DryRun;
import io.mirach.server.admin.leader.MetaLeader;
import io.mirach.server.admin.volume.NamedVolume;
import io.mirach.server.cluster.StoredBytesSurvey;
import io.mirach.server.metadata.MetaState;
import io.mirach.server.metadata.MoveCommand;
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
        MoveCommand.ChangePool order = checked(named, request);
        leader.change(order);
        return view(leader.state(), order.volume());
    }

    /** Answers or fails as {@link #move} would. */
    public VolumeMoveView preview(NamedVolume named, MoveVolumeRequest request)
            throws InterruptedException {
        MoveCommand.ChangePool order = checked(named, request);
        DryRun run = new DryRun();
        MetaLeader dry = leader.in(run);
        run.check(() -> dry.change(order));
        return view(dry.state(), order.volume());
    }

    /** Checks what the metadata group cannot know: stored bytes, free space and memory. */
    private MoveCommand.ChangePool checked(NamedVolume named, MoveVolumeRequest request)
            throws InterruptedException {
        Volume volume = named.in(leader.readyImage());
        PoolSpace space = pools.space();
        ClusterImage image = space.image();
        Pool to = pools.require(image, request.pool());
        List<Volume> family = SlotMoves.family(image, volume.id());
        // A new leader waits for its nodes before it knows the space.
        if (family.isEmpty()) {
            throw new MirachException(
                    ErrorCode.NO_SUCH_VOLUME, "volume " + named.name() + " was deleted meanwhile");
        }
        long bytes = 0;
        Optional<PoolChange> running = leader.state().moves().poolChangeOf(image, volume);
        if (running.isPresent()) {
            bytes = allBytes(running.get());
        } else if (!image.poolOf(volume).equals(to.name()) && mayMove(family, request)) {
            Pool from = pools.require(image, image.poolOf(volume));
            long inherited = Math.min(volume.sizeBytes(), stored(image, ancestors(image, volume)));
            requireSpace(space, from, inherited, "flattening volume " + volume.name());
            bytes = stored(image, family) + inherited;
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
        return new MoveCommand.ChangePool(
                volume.id(),
                to.name(),
                request.flatten(),
                request.withClones(),
                bytes,
                clock.millis());
    }

    /**
     * If not, the command's own refusal says more than one about space, and tells nothing of other
     * projects.
     */
    private boolean mayMove(List<Volume> family, MoveVolumeRequest request) {
        return (request.flatten() || family.get(0).origin().map(Origin::flattens).orElse(true))
                && (request.withClones()
                        || family.stream()
                                .skip(1)
                                .allMatch(clone -> clone.state() == Volume.State.DELETING))
                && family.stream()
                        .allMatch(
                                each ->
                                        leader.caller()
                                                .tenant()
                                                .map(each.project()::equals)
                                                .orElse(true));
    }

    private static long allBytes(PoolChange change) {
        return change.bytes() / Math.max(1, change.slots()) * Slot.COUNT;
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
                                    + mebibytes(bytes + (1 << 20) - 1)
                                    + " in pool "
                                    + pool.name()
                                    + ", which has "
                                    + (leader.caller().may(Permission.SEE_CAPACITY)
                                            ? mebibytes(free)
                                            : "less")
                                    + " free")
                    .withRemedy("free space there, or add disks; see 'mirach pool ls'");
        }
    }

    private static String mebibytes(long bytes) {
        return (bytes >> 20) + " MiB";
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
                        volume.id(), back, false, true, allBytes(change), clock.millis()));
        return view(leader.state(), volume.id());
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
        return view(leader.state(), volume.id());
    }

    public VolumeMoveView one(NamedVolume named) {
        Volume volume = named.in(leader.readyImage());
        return view(leader.state(), volume.id());
    }

    /** Those that the caller may see, by name. */
    public List<VolumeMoveView> all() {
        ClusterImage seen = leader.readyImage();
        MetaState state = leader.state();
        return state.moves().poolChanges().keySet().stream()
                .flatMap(id -> seen.volumes().find(id).stream())
                .filter(Volume::exists)
                .sorted(Comparator.comparing(Volume::name))
                .map(volume -> view(state, volume.id()))
                .toList();
    }

    public SlotMovesView slots() {
        leader.awaitReady();
        return new MoveReport(leader.state(), notes).slots();
    }

    private VolumeMoveView view(MetaState state, VolumeId id) {
        Volume volume =
                state.image()
                        .orElseThrow()
                        .volumes()
                        .find(id)
                        .orElseThrow(
                                () ->
                                        new MirachException(
                                                ErrorCode.NO_SUCH_VOLUME,
                                                "the volume was deleted"));
        return new MoveReport(state, notes).of(volume, leader.caller().tenant(), clock.millis());
    }
}
