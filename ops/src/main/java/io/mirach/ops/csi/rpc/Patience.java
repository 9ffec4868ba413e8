package io.mirach.ops.csi.rpc;

import io.grpc.Context;
import io.mirach.cli.CliClock;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Waits within a call for what comes by itself. */
public record Patience(CliClock clock) {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(100);

    /** Empty if it has not come in time, or the caller has gone. */
    public <T> Optional<T> until(Supplier<Optional<T>> look) throws InterruptedException {
        long startNanos = clock.nanoTime();
        Optional<T> found = look.get();
        while (found.isEmpty()
                && !Context.current().isCancelled()
                && clock.nanoTime() - startNanos < LIMIT.toNanos()) {
            clock.pause(PAUSE);
            found = look.get();
        }
        return found;
    }
}
