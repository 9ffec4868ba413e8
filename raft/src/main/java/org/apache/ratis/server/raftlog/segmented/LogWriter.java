package org.apache.ratis.server.raftlog.segmented;

import io.mirach.raft.ratis.disk.WriteQueue;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.internal.ThreadExecutorMap;
import java.io.File;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that writes the small entries of all logs of a data dir, in rounds. Whatever may take
 * longer goes to helper threads, so that one log holds up no other. Thread-safe.
 */
@NullMarked
public final class LogWriter {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriter.class);
    private static final long IDLE_SECONDS = 5;
    // By the directory of all replicas: Ratis tells a log nothing but its storage. Guarded by
    // itself.
    private static final Map<File, LogWriter> WRITERS = new HashMap<>();

    /** A log whose turn it is. Each method but {@link #beginRound} ends the turn. */
    interface Log {
        /** Null if its next task is not for a round. */
        WriteQueue.@Nullable Write beginRound();

        /** Does what is left of that write. */
        void endRound(WriteQueue.Write write);

        /** Runs its next tasks by blocking calls. */
        void runAlone();

        void fail(Throwable cause);
    }

    private static final class LogThread extends Thread {
        LogThread(Runnable task, String name) {
            super(task, name);
            setDaemon(true);
        }
    }

    private final File directory;
    private final Thread thread;
    private final ExecutorService helpers;
    private final Queue<Log> ready = new ConcurrentLinkedQueue<>();
    private final Runnable wake = this::wake;
    private int logs; // Guarded by WRITERS.
    private boolean toldOfNoHelper; // Confined to the thread.
    private volatile boolean running = true;

    private LogWriter(File directory, String name, ThreadFactory helperThreads) {
        this.directory = directory;
        this.thread = new LogThread(this::run, "mirach-log-" + name);
        this.helpers =
                new ThreadPoolExecutor(
                        0,
                        Integer.MAX_VALUE,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new SynchronousQueue<>(),
                        helperThreads);
    }

    /** Whether the current thread is one that syncs logs. */
    public static boolean isCurrentThread() {
        return Thread.currentThread() instanceof LogThread;
    }

    /** The writer of a data dir, which runs until each log has called {@link #leave}. */
    static LogWriter join(File directory, String name) {
        return join(directory, name, task -> new LogThread(task, "mirach-log-helper-" + name));
    }

    static LogWriter join(File directory, String name, ThreadFactory helperThreads) {
        synchronized (WRITERS) {
            LogWriter writer = WRITERS.get(directory);
            if (writer == null) {
                writer = new LogWriter(directory, name, helperThreads);
                writer.thread.start();
                WRITERS.put(directory, writer);
            }
            writer.logs++;
            return writer;
        }
    }

    void leave() {
        synchronized (WRITERS) {
            if (--logs == 0) {
                WRITERS.remove(directory);
                running = false;
                wake();
            }
        }
    }

    /**
     * Gives a log one turn. An event loop wakes the writer only at the end of its own turn, so that
     * all entries that it has received share a round.
     */
    void schedule(Log log) {
        ready.add(log);
        EventExecutor loop = ThreadExecutorMap.currentExecutor();
        if (loop == null || loop.isShuttingDown()) {
            wake();
        } else {
            loop.execute(wake);
        }
    }

    /** For whoever is about to wait for a log. */
    void wake() {
        LockSupport.unpark(thread);
    }

    private void run() {
        try (WriteQueue queue = WriteQueue.take()) {
            while (running) {
                if (ready.isEmpty()) {
                    LockSupport.park(this);
                } else {
                    round(queue != null && queue.works() ? queue : null);
                }
            }
        } finally {
            helpers.shutdown();
        }
    }

    private void round(@Nullable WriteQueue queue) {
        List<Log> members = new ArrayList<>();
        List<WriteQueue.Write> writes = new ArrayList<>();
        List<Log> unhelped = new ArrayList<>();
        for (int i = 0; i < WriteQueue.MAX_WRITES && !ready.isEmpty(); i++) {
            Log log = ready.remove();
            try {
                WriteQueue.Write write = queue == null ? null : log.beginRound();
                if (write != null) {
                    members.add(log);
                    writes.add(write);
                } else if (!handToHelper(log)) {
                    unhelped.add(log);
                }
            } catch (Throwable t) {
                log.fail(t);
            }
        }
        finish(queue, members, writes);
        // Only now: such a task may block, and whoever closes a member waits for its round.
        for (Log log : unhelped) {
            try {
                log.runAlone();
            } catch (Throwable t) {
                log.fail(t);
            }
        }
    }

    /** False if no thread can start, as at a limit of processes. */
    private boolean handToHelper(Log log) {
        try {
            helpers.execute(log::runAlone);
            return true;
        } catch (OutOfMemoryError noThread) {
            if (!toldOfNoHelper) {
                toldOfNoHelper = true;
                LOG.warn(
                        "The logs in {} wait for each other while no thread can start: {}",
                        directory,
                        noThread.toString());
            }
            return false;
        }
    }

    private static void finish(
            @Nullable WriteQueue queue, List<Log> members, List<WriteQueue.Write> writes) {
        try {
            // A single write is quicker by blocking calls.
            if (queue != null && writes.size() > 1) {
                queue.run(writes);
            }
        } catch (Throwable t) {
            members.forEach(log -> log.fail(t));
            return;
        }
        for (int i = 0; i < members.size(); i++) {
            members.get(i).endRound(writes.get(i));
        }
    }
}
