package io.mirach.server.simulation.world;

import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.FutureFailure;
import io.mirach.protocol.MirachException;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** One life of a node or client. Its threads freeze and end together. */
public final class SimulatedProcess {
    final World world;
    final Map<SimulatedThread, World.Wait> waits = new LinkedHashMap<>();
    private final String name;
    private final CompletableFuture<Void> crash = new CompletableFuture<>();
    private long frozenUntilNanos;
    private long suspendedAtNanos;
    private long resumedAtNanos;
    private boolean ended;

    public SimulatedProcess(World world, String name) {
        this.world = world;
        this.name = name;
    }

    public String name() {
        return name;
    }

    public SimulatedThread newThread() {
        return new SimulatedThread(this, new ArrayDeque<>());
    }

    /** Runs a task on a new thread. What it throws is a violation. */
    public CompletableFuture<Void> start(Runnable task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        newThread()
                .execute(
                        () -> {
                            task.run();
                            done.complete(null);
                        });
        return done;
    }

    /** Runs a task on a new thread, and waits for it or for a crash. */
    public <T> T call(Callable<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        crash.thenRun(
                () ->
                        result.completeExceptionally(
                                new MirachException(ErrorCode.UNREACHABLE, name + " crashed")));
        start(
                () -> {
                    try {
                        result.complete(task.call());
                    } catch (Exception e) {
                        result.completeExceptionally(e);
                    }
                });
        world.await(result, World.FOREVER);
        try {
            return result.join();
        } catch (CompletionException e) {
            throw FutureFailure.named(e);
        }
    }

    /** As SIGSTOP does, or a long garbage collection. */
    public void freeze(long nanos) {
        frozenUntilNanos = world.now() + nanos;
    }

    /** As a hypervisor does: the clock by which its leaders count stands still too. */
    public void suspend(long nanos) {
        freeze(nanos);
        suspendedAtNanos = world.now();
        resumedAtNanos = frozenUntilNanos;
    }

    /** How long ago a moment seems to this process. */
    long seemsSince(long nanos) {
        long missed = Math.min(world.now(), resumedAtNanos) - Math.max(nanos, suspendedAtNanos);
        return world.now() - nanos - Math.max(0, missed);
    }

    boolean isFrozen() {
        return frozenNanos() > 0 && !hasCrashed();
    }

    long frozenNanos() {
        return frozenUntilNanos - world.now();
    }

    /**
     * Cuts the process off at once. Then {@code cleanUp} frees its native memory, and all its
     * threads end. Blocks.
     */
    public void crash(Runnable cleanUp) {
        crash.complete(null);
        world.check(
                world.await(start(cleanUp), 120 * World.SECOND), () -> name + " cannot be closed");
        ended = true;
        waits.values().forEach(wait -> world.after(0, wait::end));
        world.pause(World.MS);
    }

    public boolean hasCrashed() {
        return crash.isDone();
    }

    boolean hasEnded() {
        return ended;
    }

    void requireAlive() {
        if (ended) {
            throw new World.Killed();
        }
    }
}
