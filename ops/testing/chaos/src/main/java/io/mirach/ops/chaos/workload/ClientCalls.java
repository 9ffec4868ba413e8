package io.mirach.ops.chaos.workload;

import io.mirach.ops.chaos.cluster.ChaosException;
import io.mirach.ops.chaos.cluster.Cluster;
import io.mirach.ops.chaos.history.PromiseBrokenException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for calls that no fault may fail. */
public final class ClientCalls {
    private ClientCalls() {}

    public static <T> T result(Future<T> call) throws InterruptedException {
        try {
            return call.get(Cluster.LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            if (e.getCause() instanceof PromiseBrokenException broken) {
                throw broken;
            }
            throw new ChaosException("a client got " + e, e);
        }
    }
}
