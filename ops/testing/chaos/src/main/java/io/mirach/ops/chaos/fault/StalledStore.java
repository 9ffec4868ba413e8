package io.mirach.ops.chaos.fault;

import io.mirach.admin.PgView;
import io.mirach.model.PlacementGroupId;
import io.mirach.ops.chaos.cluster.ClusterNode;
import io.mirach.ops.chaos.cluster.Footprint;
import io.mirach.ops.chaos.cluster.Gear;
import io.mirach.ops.chaos.cluster.ShellException;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import io.mirach.ops.chaos.history.Violation;
import io.mirach.ops.chaos.workload.Workload;
import io.mirach.ops.chaos.workload.registers.RegistersWorkload;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * A follower's store writes so slowly that it cannot keep up, while clients write as fast as the
 * others take it. The follower must not run out of memory, and catch up afterwards.
 */
final class StalledStore implements Fault {
    // More than its heap: whatever it keeps of what it has not applied shows.
    private static final long TOTAL_BYTES = 2L * ClusterNode.MAX_HEAP_MIB << 20;
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final Duration END_LIMIT = Duration.ofMinutes(1);
    private static final long STEP_BYTES = 8 << 20;
    private static final int SMALL_WRITE_BYTES = 16 << 10;
    private static final int LARGE_WRITE_BYTES = 64 << 10;

    @Override
    public String name() {
        return "stalled-store";
    }

    @Override
    public String description() {
        return "each write and fsync of a follower's store takes 5 to 10 s, under large writes";
    }

    @Override
    public Set<Gear> gear() {
        return Set.of(Gear.DISK_ERRORS);
    }

    @Override
    public Class<? extends Workload> needs() {
        return RegistersWorkload.class;
    }

    @Override
    public boolean touchesDisk() {
        return true;
    }

    @Override
    public String strike(Scene scene) throws InterruptedException {
        PgView group = scene.cluster().someGroup(scene.random());
        ClusterNode follower = follower(scene, group);
        int delayMs = 5_000 + scene.random().nextInt(5_000);
        int writeBytes = scene.random().nextBoolean() ? SMALL_WRITE_BYTES : LARGE_WRITE_BYTES;
        long written = 0;
        follower.breakDisk("D" + delayMs, "store");
        // The ballast is the load.
        scene.workload().setCalm(true);
        try {
            long begunNanos = scene.clock().nanoTime();
            while (written < TOTAL_BYTES
                    && scene.clock().nanoTime() - begunNanos < LIMIT.toNanos()) {
                scene.needed(RegistersWorkload.class)
                        .fill(new PlacementGroupId(group.id()), STEP_BYTES, writeBytes);
                written += STEP_BYTES;
            }
            requireBounded(follower);
        } finally {
            follower.healDisk();
        }
        return "delayed each write of %s's store by %d ms, while placement group %d took %d MiB by %d KiB"
                .formatted(follower.name(), delayMs, group.id(), written >> 20, writeBytes >> 10);
    }

    private static ClusterNode follower(Scene scene, PgView group) throws InterruptedException {
        ClusterNode leader = scene.cluster().awaitLeader(group.id());
        return scene.cluster().nodes().stream()
                .filter(node -> node != leader)
                .filter(
                        node ->
                                group.members().stream()
                                        .anyMatch(each -> each.node().equals(node.name())))
                .findFirst()
                .orElseThrow();
    }

    private static void requireBounded(ClusterNode follower) throws InterruptedException {
        try {
            List<Violation> found =
                    Footprint.of(follower)
                            .violations(follower, Footprint.MAX_DESCRIPTORS_OF_VOLUMES);
            if (!found.isEmpty()) {
                throw new PromiseBrokenException(found.get(0).what());
            }
        } catch (ShellException e) {
            // One that is out of memory only collects garbage, for minutes or until it ends.
            throw new PromiseBrokenException(
                    "its store stalled, and "
                            + (follower.awaitEnd(END_LIMIT).isPresent()
                                    ? follower.end()
                                    : follower.name() + " stands still: " + e.getMessage()));
        }
    }
}
