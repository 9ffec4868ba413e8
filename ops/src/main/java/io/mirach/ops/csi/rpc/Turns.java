package io.mirach.ops.csi.rpc;

import io.grpc.Context;
import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * One call at a time for each volume or snapshot. A turn lasts until the work has ended, also if
 * its caller has long gone: so nothing finishes late on top of a newer call. Thread-safe.
 */
public final class Turns {
    private final Set<String> taken = ConcurrentHashMap.newKeySet();

    /** Ends by {@link #close}. */
    public interface Turn extends AutoCloseable {
        @Override
        void close();
    }

    /** Fails with ABORTED if another call has it, and with CANCELLED if the caller has gone. */
    public Turn take(String name) {
        if (!taken.add(name)) {
            throw Rpc.failure(Status.ABORTED, "another call for " + name + " is under way");
        }
        // Not before: a newer call could come and go between the two.
        if (Context.current().isCancelled()) {
            taken.remove(name);
            throw Rpc.failure(Status.CANCELLED, "the caller has gone");
        }
        return () -> taken.remove(name);
    }
}
