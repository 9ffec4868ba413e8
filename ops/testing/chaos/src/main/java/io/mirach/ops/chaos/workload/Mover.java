package io.mirach.ops.chaos.workload;

import static io.mirach.ops.chaos.workload.ClientCalls.result;

import io.mirach.admin.VolumeView;
import io.mirach.admin.move.MoveClient;
import io.mirach.admin.move.MoveVolumeRequest;
import io.mirach.admin.move.VolumeMoveView;
import io.mirach.admin.pool.CreatePoolRequest;
import io.mirach.admin.pool.PoolClient;
import io.mirach.admin.pool.PoolSettings;
import io.mirach.admin.pool.PoolView;
import io.mirach.model.Pool;
import io.mirach.model.Slot;
import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.ZonedPool;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Moves all volumes between two pools all the time, with their clones. Its methods are called by
 * one thread.
 */
@NullMarked
public final class Mover implements AutoCloseable {
    /** This one measures the pauses of each group, so its slots must stay where they are. */
    public static final String STAYING_VOLUME = "pulse";

    private static final String SECOND = "second";
    private static final int GROUPS = 2;
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final Pattern DIFFERENCE = Pattern.compile(" ERROR .* differ in block ");

    private final Cluster cluster;
    private final MoveClient moves;
    private final String first;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    // These two are confined to the executor while that orders moves.
    private final Map<String, String> lastPools = new HashMap<>();
    private int finished;
    private Optional<Future<Integer>> ordering = Optional.empty();
    private volatile boolean ending;

    public Mover(Cluster cluster) {
        this.cluster = cluster;
        this.moves = new MoveClient(cluster.admin());
        this.first = cluster.isZoned() ? ZonedPool.NAME : Pool.DEFAULT;
    }

    /** Creates the second pool, and returns when a move is under way. */
    public void start() throws InterruptedException {
        PoolClient pools = new PoolClient(cluster.admin());
        PoolView like = pools.one(first);
        PoolSettings settings =
                new PoolSettings(
                        Optional.empty(),
                        Optional.of(like.domain()),
                        Optional.empty(),
                        Optional.of(GROUPS),
                        Optional.empty(),
                        Optional.empty());
        pools.create(
                new CreatePoolRequest(SECOND, like.replicas(), settings.withStripes(Slot.COUNT)));
        cluster.countGroups(GROUPS);
        cluster.awaitServing();
        cluster.await(
                "a move to be ordered",
                () -> {
                    look();
                    return !moves.all().isEmpty();
                });
        ordering = Optional.of(thread.submit(this::orderUntilTheEnd));
    }

    private int orderUntilTheEnd() throws InterruptedException {
        while (!ending) {
            cluster.clock().pause(PAUSE);
            try {
                look();
            } catch (MirachException e) {
                // A fault is under way, or a volume is gone. The next look repeats the order.
            }
        }
        return finished;
    }

    /** Counts the volumes that have arrived in a pool, and orders them to the other one. */
    private void look() {
        for (VolumeView volume : cluster.admin().volumes()) {
            if (volume.parent().isPresent() || volume.name().equals(STAYING_VOLUME)) {
                continue;
            }
            VolumeMoveView move = moves.status(volume.name());
            if (move.state() == VolumeMoveView.State.DONE) {
                String before = lastPools.put(volume.name(), move.to());
                finished += before == null || before.equals(move.to()) ? 0 : 1;
                if (!ending) {
                    moveIfItFits(volume.name(), move.to().equals(SECOND) ? first : SECOND);
                }
            }
        }
    }

    /** On full disks, the largest volume may have to stay. */
    private void moveIfItFits(String volume, String pool) {
        try {
            moves.move(volume, new MoveVolumeRequest(pool, false, true));
        } catch (MirachException e) {
            if (e.code() != ErrorCode.NO_SPACE) {
                throw e;
            }
        }
    }

    /**
     * Orders no more, and waits for the moves under way. Fails if a copy differed, if no slot moves
     * for {@link Cluster#LIMIT}, or if no volume has changed its pool.
     *
     * @return what was done, for people
     */
    public String conclude() throws InterruptedException {
        ending = true;
        int amidFaults = result(ordering.orElseThrow());
        List<VolumeMoveView> left = new ArrayList<>();
        do {
            requireEqualCopies();
            int before = slotsLeft(left);
            cluster.await(
                    "the moves to go on",
                    () -> {
                        List<VolumeMoveView> now = moves.all();
                        left.clear();
                        left.addAll(now);
                        look();
                        return left.isEmpty() || slotsLeft(left) != before;
                    },
                    left::toString);
        } while (!left.isEmpty());
        requireEqualCopies();
        if (finished == 0) {
            throw new ChaosException("no volume has changed its pool");
        }
        return "volumes changed their pool %d times, %d of them before the faults ended"
                .formatted(finished, amidFaults);
    }

    private static int slotsLeft(List<VolumeMoveView> all) {
        return all.stream().mapToInt(move -> move.slots() - move.movedSlots()).sum();
    }

    /** A difference before the cutover only cancels that move, so the logs alone show it. */
    private void requireEqualCopies() {
        for (ClusterNode node : cluster.nodes()) {
            try (Stream<String> lines = Files.lines(node.log(), StandardCharsets.ISO_8859_1)) {
                Optional<String> found = lines.filter(DIFFERENCE.asPredicate()).findFirst();
                if (found.isPresent()) {
                    throw new PromiseBrokenException(node.name() + " logged " + found.get());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
