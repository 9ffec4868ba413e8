package org.apache.ratis.server.impl;

import io.netty.channel.EventLoop;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.LogWriter;

/**
 * Spares a follower a thread between the sync of its log and its answer. Ratis 3.3.0 hands what is
 * left to do then to a pool; here the event loop does it that sends the answer. In this package
 * because the pool is open to nobody else.
 */
public final class AppendAnswers {

    private AppendAnswers() {}

    /**
     * Has a replica's answers made by the loop that sends them. Whatever else the pool does, which
     * may block, it goes on to do by threads of its own.
     */
    public static void makeOn(EventLoop loop, RaftServer.Division division) {
        ThreadPoolExecutor pool =
                (ThreadPoolExecutor) ((RaftServerImpl) division).getServerExecutor();
        ThreadFactory threads = pool.getThreadFactory();
        // A thread that waited for more would take what is the loop's.
        pool.setKeepAliveTime(0, TimeUnit.SECONDS);
        // A pool rejects what it gets no thread for.
        pool.setThreadFactory(task -> isAnswering(loop) ? null : threads.newThread(task));
        pool.setRejectedExecutionHandler(
                (task, rejecting) -> {
                    if (rejecting.isShutdown()) {
                        throw new RejectedExecutionException("the replica is closed");
                    }
                    loop.execute(task);
                });
    }

    /** Whether the current thread has synced the log, or received what needs no sync. */
    private static boolean isAnswering(EventLoop loop) {
        return loop.inEventLoop() || LogWriter.isCurrentThread();
    }
}
