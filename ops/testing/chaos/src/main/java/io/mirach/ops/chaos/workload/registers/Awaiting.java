package io.mirach.ops.chaos.workload.registers;

import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.protocol.ErrorCode;
import io.mirach.protocol.MirachException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for what a cluster does within three minutes, or fails with {@link ChaosException}. */
final class Awaiting {
    private static final int LIMIT_SECONDS = 180;

    private Awaiting() {}

    static <T> T result(CompletableFuture<T> future, String what) throws InterruptedException {
        try {
            return future.get(LIMIT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            ErrorCode code =
                    e.getCause() instanceof MirachException m ? m.code() : ErrorCode.INTERNAL;
            throw new ChaosException(
                    "waited for " + what + " and got " + code + ": " + e.getCause().getMessage(),
                    e.getCause());
        } catch (TimeoutException e) {
            throw new ChaosException("waited " + LIMIT_SECONDS + " s in vain for " + what, e);
        }
    }

    static void all(List<CompletableFuture<Void>> calls, String what) throws InterruptedException {
        result(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)), what);
    }
}
