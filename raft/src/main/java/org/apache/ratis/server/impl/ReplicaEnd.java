package org.apache.ratis.server.impl;

import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Waits until Ratis has closed a replica. In 3.3.0, whoever closes a replica that another thread is
 * closing returns at once, while its files are still in use. Nor does it wait for an election,
 * which writes votes. In this package because the end is open to nobody else.
 */
public final class ReplicaEnd {
    private ReplicaEnd() {}

    /** False if it takes longer. */
    public static boolean await(RaftServer.Division division, Duration limit)
            throws InterruptedException {
        RaftServerImpl server = (RaftServerImpl) division;
        long deadline = System.nanoTime() + limit.toNanos();
        if (server.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING
                && !RatisInternals.closed(server).await(limit.toNanos(), TimeUnit.NANOSECONDS)) {
            return false;
        }
        for (var next = electing(server); next.isPresent(); next = electing(server)) {
            Thread thread = next.get();
            thread.interrupt(); // It may wait for a silent peer.
            TimeUnit.NANOSECONDS.timedJoin(thread, deadline - System.nanoTime());
            if (thread.isAlive()) {
                return false;
            }
        }
        return true;
    }

    /** The thread of an election, or one on which that asks for a vote. */
    private static Optional<Thread> electing(RaftServerImpl server) {
        ThreadGroup group = server.getThreadGroup();
        Thread[] threads = new Thread[2 * group.activeCount()];
        return Arrays.stream(threads, 0, group.enumerate(threads))
                .filter(thread -> thread.getName().contains(LeaderElection.class.getSimpleName()))
                .findAny();
    }
}
