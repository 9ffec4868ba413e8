package io.mirach.server.store.direct;

import io.mirach.protocol.scheduler.Scheduler;
import io.mirach.raft.Linux;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * The disk reads that end on one event loop. Their eventfd is in the loop's epoll, so no thread
 * waits for them. It ends with its loop. Any thread may give it to a {@link ReadBatch}.
 */
public final class LoopQueue implements EpollIoHandle {
    final ReadQueue queue;
    private final FileDescriptor signal;
    private boolean closed; // Confined to the loop.

    private LoopQueue(ReadQueue queue, int signal) {
        this.queue = queue;
        this.signal = new FileDescriptor(signal);
    }

    /** To be called on the loop. Null without epoll or asynchronous I/O. */
    public static @Nullable LoopQueue open(IoEventLoop loop) {
        int signal =
                ReadQueue.IS_AVAILABLE
                                && loop.isCompatible(LoopQueue.class)
                                && !loop.isShuttingDown()
                        ? Linux.openEventCounter()
                        : -1;
        if (signal < 0) {
            return null;
        }
        ReadQueue queue = ReadQueue.takeForLoop(signal);
        if (queue == null) {
            Linux.close(signal);
            return null;
        }
        LoopQueue opened = new LoopQueue(queue, signal);
        if (!opened.register(loop)) {
            opened.close();
            return null;
        }
        return opened;
    }

    private boolean register(IoEventLoop loop) {
        IoRegistration registration = loop.register(this).getNow();
        try {
            // Each signal is an edge, so the counter is never read.
            return registration != null
                    && registration.submit(EpollIoOps.EPOLLIN.with(EpollIoOps.EPOLLET)) != -1;
        } catch (UncheckedIOException e) {
            registration.cancel();
            return false;
        }
    }

    @Override
    public FileDescriptor fd() {
        return signal;
    }

    @Override
    public void handle(IoRegistration registration, IoEvent event) {
        if (!closed) {
            queue.collect(0);
        }
    }

    /** Called by the loop as it ends. Reads in flight end on another thread. */
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        queue.stop();
        if (queue.inFlight() == 0) {
            release();
        } else {
            Scheduler.start("last-reads", this::release);
        }
    }

    private void release() {
        queue.collectAll();
        Linux.close(signal.intValue());
        queue.giveBack();
    }
}
